import { describe, expect, it } from 'vitest';
import { OPENING_CONTROLS, searchOpenings } from './openings.ts';
import { search } from './search.ts';
import { CONTROLS, SMALL_WORLDS } from './worlds.ts';

/** More than any of these needs: a search that meets a limit is a failure here. */
const LIMITS = { statesMax: 200_000, budgetMs: Number.POSITIVE_INFINITY, now: () => performance.now() };

describe('every interleaving of following, comparing and copying', () => {
  it.each(SMALL_WORLDS)('keeps its promises: $title', async (world) => {
    const report = await search(world, LIMITS);
    expect(report.story).toEqual([]);
    expect(report.complete).toBe(true);
    expect(report.states).toBeGreaterThan(250);
  });

  it.each(CONTROLS)('catches $title', async ({ world, rules }) => {
    expect((await search(world, LIMITS, rules)).story.length).toBeGreaterThan(1);
  });
});

describe('a member that passes over openings', () => {
  it('misses no vote of its peer', async () => {
    const { story, passed } = await searchOpenings();
    expect(story).toEqual([]);
    expect(passed).toBeGreaterThan(100);
  });

  it.each(OPENING_CONTROLS)('misses one with $title', async ({ rules }) => {
    expect((await searchOpenings(rules)).story).not.toEqual([]);
  });
});
