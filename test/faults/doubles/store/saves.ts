import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { type Change, type RegisterState, retirementEntryOf, UNTOUCHED } from '../../../../src/protocol/register.ts';
import { below, entryOf, whole } from '../../../store/retiring.ts';
import { accepted } from '../../../store/world.ts';
import { readCounts, readUndecided, voteOf } from './readings.ts';
import type { Trial } from './trial.ts';

const NAMES = [
  ...Array.from({ length: 14 }, (_, at) => `a.${at}`),
  ...['a', 'b.1', 'b.1.x', 'b.2', 'B.1', 'b-c.1'],
  ...['_epoch.1', '_epoch.0.floor', '_epoch.1.0', '_epoch.9.0'],
];

/** Draws the changes that an acceptor could make to some registers, after it has loaded them. */
export async function drawChanges(trial: Trial, names = drawNames(trial)): Promise<Change[]> {
  const states = await trial.load(names.filter((name) => !trial.mayLack(name)));
  return names.flatMap((name) => {
    const before = states.get(name) ?? UNTOUCHED;
    return before.decided || trial.mayLack(name) ? [] : [{ name, before, after: drawState(trial, name, before) }];
  });
}

function drawNames({ dice }: Trial): string[] {
  if (dice.chance(0.03)) return Array.from({ length: 70 }, (_, at) => `many.${at}`);
  return dice.shuffle(NAMES).slice(0, 1 + dice.below(4));
}

function drawState({ dice, marked }: Trial, name: string, before: RegisterState): RegisterState {
  const value = name.startsWith('b') && dice.chance(0.3) ? 'large'.repeat(13_000) : `${dice.below(1_000)}`;
  const vote = accepted(value, `op-${dice.below(9)}`, before.promised.round + 2);
  const promise = { ...before, promised: vote.promised };
  // A chosen proposal stays, also if the store has lost its mark.
  if (marked.has(name)) return dice.pick([promise, { ...promise, decided: true }]);
  return dice.pick([promise, promise, vote, vote, vote, { ...vote, accepted: null }, { ...vote, decided: true }]);
}

export async function save(trial: Trial, changes: readonly Change[]): Promise<void> {
  const { store, bench } = trial;
  const before = store.commits;
  await bench.settle(store.save(changes));
  trial.onSaved(changes);
  expect(store.commits > before, 'whether a save takes a commit').toBe(changes.length > 0);
  trial.note('a save takes several commits', store.commits > before + 1);
}

/** Reads just before and after the call of a save, which is then under way. */
export async function saveAmongReads(trial: Trial): Promise<void> {
  const { store, bench } = trial;
  const changes = await drawChanges(trial);
  const names = changes.map(({ name }) => name);
  const [earlier, saving, later] = [store.load(names), store.save(changes), store.load(names)];
  const [found, listing] = [store.find(names), store.listUndecided()];
  trial.note('find misses a save under way', names.length > 0 && found !== undefined);
  await bench.settle(Promise.all([earlier, saving, later]));
  trial.onSaved(changes);
  trial.note('a load sees a save that was called after it', names.length > 0 && isSavedIn(await earlier, changes));
  trial.note('a load misses a save under way', !isSavedIn(await later, changes));
  await readUndecided(trial, listing);
}

/** Returns whether some states are those after a save. Otherwise they must all be those before it. */
export function isSavedIn(states: ReadonlyMap<string, RegisterState>, changes: readonly Change[]): boolean {
  const votes = changes.map(({ name }) => voteOf(states.get(name) ?? UNTOUCHED));
  if (
    isDeepStrictEqual(
      votes,
      changes.map(({ after }) => voteOf(after)),
    )
  )
    return true;
  expect(votes, 'all of a save or none').toEqual(changes.map(({ before }) => voteOf(before)));
  return false;
}

/** Saves an entry of the log of retirement: as decided or as a vote, and perhaps after a gap. */
export async function saveEntry(trial: Trial): Promise<void> {
  const { dice, saved, store } = trial;
  const number = trial.retired.entries + dice.pick([1, 1, 1, 2]);
  const known = saved.get(retirementEntryOf(number));
  if (known?.decided) return;
  const { name, after } = entryOf(number, dice.pick([whole('b.1'), whole('many'), below('a', 1 + dice.below(6))]));
  const state = known ? { ...known, decided: true } : { ...after, decided: dice.chance(0.7) };
  await save(trial, [{ name, before: known ?? UNTOUCHED, after: state }]);
  trial.note('erasing takes time', store.erasure.erasedEntries < store.retired.entries);
  // No rule may rest on a mark, so a store ignores it.
  store.markDecided([name]);
  expect((await trial.load([name])).get(name)?.decided, 'the mark of an entry').toBe(state.decided);
}

/** Waits until all is erased, and then saves a retired register, which changes nothing. */
export async function saveRetired(trial: Trial): Promise<void> {
  const { store, bench, retired } = trial;
  while (store.erasure.erasedEntries < retired.entries) await bench.pass(100);
  const names = NAMES.filter((name) => retired.covers(name));
  await bench.settle(store.save(names.map((name) => ({ name, before: UNTOUCHED, after: accepted('late') }))));
  store.markDecided(names);
  expect([...(await trial.load(names)).keys()], 'erased registers').toEqual([]);
  await readCounts(trial);
}
