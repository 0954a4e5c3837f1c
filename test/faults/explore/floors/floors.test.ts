import { describe, expect, it } from 'vitest';
import { search } from './search.ts';
import { CONTROLS, SMALL_WORLDS } from './worlds.ts';

/** More than any of these needs: a search that meets a limit is a failure here. */
const LIMITS = { statesMax: 1_000_000, budgetMs: Number.POSITIVE_INFINITY, now: () => performance.now() };

describe('every interleaving with floors', () => {
  it.each(SMALL_WORLDS)('keeps its promises: $title', (world) => {
    const report = search(world, LIMITS);
    expect(report.story).toEqual([]);
    expect(report.complete).toBe(true);
    expect(report.states).toBeGreaterThan(500);
  });
});

describe('a search of floors that can fail', () => {
  it.each(CONTROLS)('catches $title', ({ world, rules }) => {
    expect(search(world, LIMITS, rules).story.length).toBeGreaterThan(1);
  });
});
