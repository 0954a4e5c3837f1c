import { cp, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { salvageMembers } from '../../../src/admin/recovery/salvage.ts';
import { Dice } from '../../faults/simulation/dice.ts';
import { snapshotOf } from '../../support/snapshot.ts';
import { damageOf } from './damage.ts';
import { judge, MEMBERS, type Truth } from './judge.ts';

/** The directory with the stores of three stopped members, and what they were told. */
export interface Stopped {
  readonly directory: string;
  readonly truth: Truth;
}

/** Damages copies of some of the stores as a seed says, salvages them, and returns the violations. */
export async function trial({ directory, truth }: Stopped, seed: number, salvage: typeof salvageMembers) {
  const dice = new Dice(seed);
  const copies = await mkdtemp(join(directory, 'trial-'));
  const members = dice.shuffle(MEMBERS).slice(0, dice.pick([1, 2, 3, 3, 3]));
  const from = members.map((member) => join(copies, member));
  for (const member of members) await cp(join(directory, member), join(copies, member), { recursive: true });
  const damaged = new Set<string>();
  for (let count = dice.pick([1, 1, 2, 3]); count > 0; count -= 1) {
    const damage = damageOf(dice, truth);
    for (const dataDir of from.filter(() => dice.chance(0.7))) {
      damage(dataDir);
      damaged.add(dataDir);
    }
  }
  const before = await Promise.all(from.map(snapshotOf));
  const made = await salvage({ from, to: [join(copies, 'a1')], cluster: 'new', onProgress: () => undefined }).catch(
    (error: Error) => {
      if (!/Nothing of a store can be read|a later version of stele/.test(error.message)) throw error;
    },
  );
  const violations = made === undefined ? [] : await judge(made, truth, members.length > 1);
  if (!isDeepStrictEqual(await Promise.all(from.map(snapshotOf)), before)) violations.push('it changed the old files');
  if (made?.loss.isNone === false && from.length - damaged.size > 1) violations.push('it doubts an intact majority');
  await rm(copies, { recursive: true });
  return violations;
}
