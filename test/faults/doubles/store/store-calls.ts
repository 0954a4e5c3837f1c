import { expect } from 'vitest';
import type { Store } from '../../../../src/common/ports.ts';
import { Dice } from '../../simulation/dice.ts';
import type { Bench } from './benches.ts';
import { Membership } from './membership.ts';
import { Notes } from './notes.ts';
import { READINGS } from './readings.ts';
import { drawChanges, isSavedIn, save, saveAmongReads, saveEntry, saveRetired } from './saves.ts';
import { type Ending, Trial } from './trial.ts';

const STEPS = 100;

type Step = readonly [weight: number, name: string, run: () => Promise<unknown>];

/**
 * Makes the random calls of a seed to a store, and fails for an answer that the port does not allow.
 * @param liberties collects the answers that the port allows and does not demand.
 */
export async function callStore(bench: Bench, seed: number, liberties: Set<string>): Promise<void> {
  const trial = new Trial(bench, await bench.open(), new Dice(seed), liberties);
  const [notes, membership] = [new Notes(trial), new Membership(trial)];
  const restart = async (ending: Ending, run: (trial: Trial) => Promise<void>) => {
    await notes.across(ending, () => run(trial));
    membership.onRestarted(ending);
    for (const read of READINGS) await read(trial);
  };
  const steps: readonly Step[] = [
    [10, 'save', async () => save(trial, await drawChanges(trial))],
    [4, 'save among reads', () => saveAmongReads(trial)],
    [seed % 2, 'retire', () => saveEntry(trial)],
    [seed % 2, 'retire and erase', () => saveEntry(trial).then(() => saveRetired(trial))],
    [6, 'mark', () => notes.mark()],
    [4, 'follow', () => notes.follow()],
    [2, 'save a peer', () => membership.savePeer()],
    [4, 'note a peer', () => membership.notePeer()],
    [1, 'enrol', () => membership.enrol()],
    [1, 'seal', () => membership.seal()],
    [1, 'enter', () => membership.enter()],
    [2, 'wait', () => bench.pass(500)],
    [2, 'close', () => restart('an orderly restart', close)],
    [3, 'crash', () => restart('a crash', crash)],
    ...READINGS.map((read): Step => [2, read.name, () => read(trial)]),
  ];
  const weighted = steps.flatMap((step) => Array.from({ length: step[0] }, () => step));
  // Its own dice give every store the same steps, whatever a crash has kept.
  const order = new Dice(seed).fork();
  const taken: string[] = [];
  try {
    while (taken.length < STEPS) {
      const [, name, run] = order.pick(weighted);
      taken.push(name);
      await run();
      membership.check();
    }
  } catch (error) {
    throw Object.assign(Object(error), { message: `${Object(error).message}\nSeed ${seed}: ${taken.join(', ')}` });
  } finally {
    await bench.settle(trial.store.close());
  }
}

/** Closes the store while a save is under way, which must last. */
async function close(trial: Trial): Promise<void> {
  const { store, bench } = trial;
  const changes = await drawChanges(trial);
  await bench.settle(Promise.all([store.save(changes), store.close()]));
  trial.onSaved(changes);
  trial.note('a closed store answers', await answersAny(store, bench, [...trial.saved.keys()]));
  trial.store = await bench.open();
  expect(trial.store.commits, 'commits after a close').toBe(store.commits);
}

async function answersAny(store: Store, bench: Bench, names: readonly string[]): Promise<boolean> {
  const range = { pattern: '>', after: '', count: 1 };
  const reads = [store.load(names), store.savedAfter(0), store.namesAfter(range), store.listUndecided()];
  const outcomes = await bench.settle(Promise.allSettled([...reads, store.save([]), store.flushPeers()]));
  const isKnown = store.find(['never']) !== undefined || names.some((name) => store.recall(name) !== undefined);
  return isKnown || outcomes.some(({ status }) => status === 'fulfilled');
}

/** Crashes while a save may be under way. */
async function crash(trial: Trial): Promise<void> {
  const { store, bench, dice } = trial;
  const [changes, commits] = [await drawChanges(trial), store.commits];
  let isTold = false;
  void store.save(changes).then(() => {
    isTold = true;
  });
  // Some of these crashes come as soon as the commit is on disk.
  const steps = changes.length === 0 ? 0 : dice.pick([0, 1, 1_000]);
  for (let step = 0; step < steps && store.commits === commits; step += 1) await bench.pass(0.02);
  const wasTold = isTold;
  await bench.crash(dice.chance(0.3));
  trial.store = await bench.open();
  const isKept = isSavedIn(await trial.load(changes.map(({ name }) => name)), changes);
  if (isKept) trial.onSaved(changes);
  expect(isKept || !wasTold, 'a save that has resolved').toBe(true);
  expect(trial.store.commits > commits, 'commits after a crash').toBe(isKept && changes.length > 0);
  trial.note('a crash loses a save under way', !isKept);
  trial.note('a crash keeps a save that has not resolved', isKept && changes.length > 0 && !wasTold);
}
