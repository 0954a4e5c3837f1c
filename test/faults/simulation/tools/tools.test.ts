import { afterEach, expect, test, vi } from 'vitest';
import * as kinship from '../../../../src/cli/admin/recovery/kinship.ts';
import * as verdicts from '../../../../src/cli/admin/verify/verdict.ts';
import { CatchUp } from '../../../../src/node/follow/catch-up.ts';
import { ServingPeers } from '../../../../src/node/follow/lists/serving-peers.ts';
import { longTest, sample } from '../../../support/long.ts';
import { DAMAGE_NAMES, type DamageName, simulateTools } from './run.ts';

afterEach(() => vi.restoreAllMocks());

const SEEDED_DAMAGES = DAMAGE_NAMES.map((damage, at) => [damage, at + 1] as const);

test.each(sample(SEEDED_DAMAGES, 3))('the tools tell the truth: %s', async (damage, seed) => {
  expect((await simulateTools(seed, damage)).violations).toEqual([]);
});

test('a member that is cut off fails no read of an export', async () => {
  expect((await simulateTools(851_994)).violations).toEqual([]);
});

test('a foreign store of a later epoch makes a comparison incomplete, and no register lost', async () => {
  const { violations, log } = await simulateTools(678_325);
  expect(violations).toEqual([]);
  expect(log.join('\n')).toMatch(/n3 is joining on b3-of-n3, epoch 2\n.*verify: incomplete/);
});

const { hear } = ServingPeers.prototype;
const { isKept } = verdicts;
const SEEDS_MAX = 40;

const SEEDED_BUGS: [string, DamageName, string, () => unknown, firstSeed?: number][] = [
  [
    'a recovery that trusts the name of a cluster',
    'decision lost',
    'two clusters are not merged',
    () => vi.spyOn(kinship, 'areOfOneCluster').mockReturnValue({ answer: 'yes' }),
  ],
  [
    'a comparison that takes a lost decision for lag',
    'members set back together',
    'verify names each lost or changed decision',
    () => vi.spyOn(verdicts, 'isKept').mockReturnValue('yes'),
  ],
  [
    'a comparison that takes lag for a lost decision',
    'behind',
    'verify names no intact register',
    () =>
      vi.spyOn(verdicts, 'isKept').mockImplementation((decision, answers) =>
        isKept(
          decision,
          answers.filter(({ held }) => !held),
          1,
        ),
      ),
  ],
  [
    'an observer that counts a store which nobody has admitted',
    'one store set back',
    "an observer's list is complete, or fails",
    () =>
      vi.spyOn(ServingPeers.prototype, 'hear').mockImplementation(function (this: ServingPeers, presence) {
        hear.call(this, { ...presence, stage: 'serving' });
      }),
  ],
  [
    'an observer that keeps its position in a journal that was set back',
    'members set back together',
    "an observer's list is complete, or fails",
    () => vi.spyOn(CatchUp.prototype, 'rewind').mockReturnValue(),
    // Few seeds show it.
    77,
  ],
];

test.each(sample(SEEDED_BUGS, 1))('the checker finds %s', async (_, damage, property, plant, firstSeed = 1) => {
  plant();
  const isFound = async (seed: number) =>
    (await simulateTools(seed, damage)).violations.some((one) => one.property === property);
  let seed = firstSeed;
  while (seed < firstSeed + SEEDS_MAX && !(await isFound(seed))) seed += 1;
  expect(seed).toBeLessThan(firstSeed + SEEDS_MAX);
  vi.restoreAllMocks();
  expect((await simulateTools(seed, damage)).violations).toEqual([]);
});

longTest('the same seed gives the same run', async () => {
  const [one, other] = [await simulateTools(2), await simulateTools(2)];
  expect(one.violations).toEqual([]);
  expect(other.log).toEqual(one.log);
});
