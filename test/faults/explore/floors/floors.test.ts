import { describe, expect, it } from 'vitest';
import { CONTROLS, SMALL_CONFIGS } from './configs.ts';
import { search } from './search.ts';

/** More than any of these needs: a search that meets a limit is a failure here. */
const LIMITS = { statesMax: 1_000_000, budgetMs: Number.POSITIVE_INFINITY, now: () => performance.now() };

describe('every interleaving with floors', () => {
  it.each(SMALL_CONFIGS)('keeps its promises: $title', (config) => {
    const report = search(config, LIMITS);
    expect(report.story).toEqual([]);
    expect(report.complete).toBe(true);
    expect(report.states).toBeGreaterThan(500);
  });
});

describe('a search of floors that can fail', () => {
  it.each(CONTROLS)('catches $title', ({ config, rules }) => {
    expect(search(config, LIMITS, rules).story.length).toBeGreaterThan(1);
  });
});
