import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { salvageMembers } from '../../../../src/cli/admin/recovery/salvage.ts';
import { compiled } from '../../../support/compiled.ts';
import { editedSource } from '../../../support/edited-source.ts';
import { temporaryDirectory } from '../../../support/host.ts';
import { IS_LONG, sample } from '../../../support/long.ts';
import { makeHistory, SEEDS_PER_HISTORY } from './history.ts';
import { SEEDED_BUGS } from './seeded-bugs.ts';
import { type Stopped, trial } from './trial.ts';

const HISTORIES = Array.from({ length: 20 }, (_, at) => at + 1);
const TRIALS = IS_LONG ? 100 : 20;

const histories = new Map<number, Stopped>();

async function historyOf(seed: number): Promise<Stopped> {
  const known = histories.get(seed);
  if (known !== undefined) return known;
  const stopped = await makeHistory(await temporaryDirectory(), seed);
  histories.set(seed, stopped);
  return stopped;
}

test.each(sample(HISTORIES, 1))(
  'a salvage of damaged stores tells the truth: history %i',
  async (history) => {
    const stopped = await historyOf(history);
    for (let number = 1; number <= TRIALS; number += 1) {
      const { violations } = await trial(stopped, SEEDS_PER_HISTORY * history + number, salvageMembers);
      expect(violations, `trial ${number}`).toEqual([]);
    }
  },
  600_000,
);

test.each(sample(SEEDED_BUGS, 4))('the checker finds the mistake: $name', async (mistake) => {
  const folder = editedSource(mistake.name, [mistake]);
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  // Vitest loads what is below `node_modules` as it is.
  const built = compiled(join(folder, 'src/cli/admin/recovery/salvage.ts'), join(folder, 'built/node_modules'));
  const mistaken: { salvageMembers: typeof salvageMembers } = await import(built);
  const [history, first] = mistake.found;
  const stopped = await historyOf(history);
  const isFound = async (number: number, salvage: typeof salvageMembers) =>
    (await trial(stopped, SEEDS_PER_HISTORY * history + number, salvage)).violations.length > 0;
  // Background work can move the pages of a store, so that only a later trial hits the same place.
  let number = first;
  while (number < SEEDS_PER_HISTORY && !(await isFound(number, mistaken.salvageMembers))) number += 1;
  expect(number).toBeLessThan(SEEDS_PER_HISTORY);
  expect(await isFound(number, salvageMembers)).toBe(false);
});
