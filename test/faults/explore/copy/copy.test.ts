import { describe, expect, it } from 'vitest';
import { CONTROLS, SMALL_CONFIGS } from './configs.ts';
import { FAST_ACCEPT_CONTROLS, searchFastAccepts } from './fast-accepts.ts';
import { search } from './search.ts';

/** More than any of these needs: a search that meets a limit is a failure here. */
const LIMITS = { statesMax: 200_000, budgetMs: Number.POSITIVE_INFINITY, now: () => performance.now() };

describe('every interleaving of following, comparing and copying', () => {
  it.each(SMALL_CONFIGS)('keeps its promises: $title', async (config) => {
    const report = await search(config, LIMITS);
    expect(report.story).toEqual([]);
    expect(report.complete).toBe(true);
    expect(report.states).toBeGreaterThan(250);
  });

  it.each(CONTROLS)('catches $title', async ({ config, rules }) => {
    expect((await search(config, LIMITS, rules)).story.length).toBeGreaterThan(1);
  });
});

describe('a member that passes over fast accepts', () => {
  it('misses no vote of its peer', async () => {
    const { story, passed } = await searchFastAccepts();
    expect(story).toEqual([]);
    expect(passed).toBeGreaterThan(100);
  });

  it.each(FAST_ACCEPT_CONTROLS)('misses one with $title', async ({ rules }) => {
    expect((await searchFastAccepts(rules)).story).not.toEqual([]);
  });
});
