import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import * as allRules from '../../../../src/node/follow/all-rules.ts';
import { Announcer } from '../../../../src/node/roles/announcer/announcer.ts';
import { longTest, sample } from '../../../support/long.ts';
import { formatCall } from '../history/history.ts';
import { explainService } from './command.ts';
import { HISTORY_SCENES, NO_HISTORY, NOT_RETIRED } from './history-scenes.ts';
import { MemberHost } from './member-host.ts';
import { IS_WATCHED } from './operations/operation-checker.ts';
import { simulateService } from './run.ts';
import { SCENES } from './scenes.ts';
import { SERVICE_SEEDED_BUGS } from './seeded-bugs.ts';

describe('the library and the service tell applications the truth', () => {
  // With 40,006 a reader without a name loses the last decision on the way.
  test.each([...sample([1, 2, 3], 1), 40_006])('under random faults, seed %i', async (seed) => {
    const run = await simulateService(seed);
    expect([...explainService(run)]).toEqual([]);
    expect(run.world.recorder.calls.length).toBeGreaterThan(100);
  });

  test.each(sample([1, 2], 1))('in regions, under random faults, seed %i', async (seed) => {
    const run = await simulateService(seed, { hasRegions: true });
    expect([...explainService(run)]).toEqual([]);
    expect(run.world.recorder.calls.length).toBeGreaterThan(100);
  });

  test.each(Object.entries(SCENES))('in the scene %s', async (_, scene) => {
    const run = await simulateService(1, { scene });
    expect([...explainService(run)]).toEqual([]);
    expect(run.world.recorder.calls.some(({ outcome }) => outcome === 'won')).toBe(true);
  });
});

describe('members publish no history and no retired value', () => {
  afterEach(() => void vi.restoreAllMocks());

  test.each([
    {
      mistake: 'a member that announces all that it finds',
      scene: HISTORY_SCENES.storeReplaced,
      plant: () => vi.spyOn(Announcer.prototype, 'onFound').mockImplementation(Announcer.prototype.onChosen),
      property: NO_HISTORY,
    },
    {
      mistake: 'a member that takes its old votes for news',
      scene: HISTORY_SCENES.readAfterCrash,
      plant: () => vi.spyOn(MemberHost.prototype, 'isOldVote').mockReturnValue(false),
      property: NO_HISTORY,
    },
    {
      mistake: 'a member that trusts its own rules of retirement',
      scene: HISTORY_SCENES.retiredBehindCut,
      plant: () => vi.spyOn(allRules, 'hasAllRules').mockResolvedValue(true),
      property: NOT_RETIRED,
    },
  ])('in regions, and the checker finds $mistake', async ({ scene, plant, property }) => {
    expect([...explainService(await simulateService(1, { scene, hasRegions: true }))]).toEqual([]);
    plant();
    const { violations } = await simulateService(1, { scene, hasRegions: true });
    expect(violations.map((violation) => violation.property)).toContain(property);
  });
});

longTest('behind a cut link, only a region that catches up may miss a write without a gap', async () => {
  onTestFinished(() => void vi.restoreAllMocks());
  const violations = async () => (await simulateService(596, { hasRegions: true })).violations;
  expect(await violations()).toEqual([]);
  vi.spyOn(Announcer.prototype, 'onFound').mockReturnValue();
  expect((await violations()).map(({ property }) => property)).toContain(IS_WATCHED);
});

test.each(sample(SERVICE_SEEDED_BUGS, 3))('the checker finds $name', async (mistake) => {
  const { violations } = await simulateService(1, { scene: SCENES[mistake.scene], tampering: mistake });
  expect(violations.map(({ property }) => property)).toContain(mistake.property);
});

longTest('the same seed gives the same run', async () => {
  const everything = async () => {
    const { world } = await simulateService(2);
    return [world.timeline.moments, ...world.log, ...world.recorder.calls.map(formatCall)];
  };
  expect(await everything()).toEqual(await everything());
});
