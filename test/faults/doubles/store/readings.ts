import { expect } from 'vitest';
import { matcherOf } from '../../../../src/common/contract/patterns.ts';
import { type Accepted, isOfSystem, type RegisterState } from '../../../../src/protocol/register.ts';
import type { Trial } from './trial.ts';

/* Each function reads from a store, and holds the answers to the bounds of the port. */

/** Returns a state without its mark, in a form that is equal for a Buffer and a Uint8Array of the same bytes. */
export function voteOf(state: RegisterState | undefined) {
  return state && { promised: state.promised, accepted: state.accepted && acceptedOf(state.accepted) };
}

function acceptedOf({ ballot, proposal }: Accepted) {
  return { ballot, opId: proposal.opId, value: Buffer.from(proposal.value).toString('latin1') };
}

export async function readStates(trial: Trial): Promise<void> {
  const { saved, retired } = trial;
  const states = await trial.load([...saved.keys(), 'never']);
  const kept = [...saved].filter(([name]) => states.has(name) || !trial.mayLack(name));
  const shown = (all: Iterable<[string, RegisterState]>) => new Map([...all].map(([name, one]) => [name, voteOf(one)]));
  expect(shown(states), 'load').toEqual(shown(kept));
  const lasting = [...saved].filter(([name]) => !trial.mayLack(name));
  const copied = await trial.bench.settle(trial.store.loadForCopy([...lasting.map(([name]) => name), 'never']));
  expect(shown(copied), 'loadForCopy').toEqual(shown(lasting));
  for (const [name, state] of saved) {
    const loaded = states.get(name);
    if (loaded === undefined) trial.note('a carryover is gone once the store has rules', isOfSystem(name));
    else expect([state.decided, trial.mayBeDecided(name)], `whether ${name} is decided`).toContain(loaded.decided);
    trial.note('a retired register is still loaded', loaded !== undefined && retired.covers(name));
  }
}

export async function readAtOnce(trial: Trial): Promise<void> {
  const { store, saved } = trial;
  expect(store.find(['never'])?.size ?? 0, 'find').toBe(0);
  trial.note('find has no answer for an untouched register', store.find(['never']) === undefined);
  for (const [name, { accepted, decided }] of saved) {
    if (trial.mayLack(name)) continue;
    expect(store.find(['never', name]), `find ${name}`).toBeUndefined();
    const recalled = store.recall(name);
    trial.note('recall misses a decision', decided && recalled === undefined);
    if (recalled === undefined) continue;
    expect(trial.mayBeDecided(name), `recall ${name}`).toBe(true);
    expect(acceptedOf(recalled), `recall ${name}`).toEqual(accepted && acceptedOf(accepted));
  }
}

/** Reads the journal in two parts, which meet at a random commit. */
export async function readJournal(trial: Trial): Promise<void> {
  const { store, bench, dice } = trial;
  const listed: string[] = [];
  let commit = 0;
  for (const last of [dice.below(store.commits + 1), undefined]) {
    const end = last ?? store.commits;
    while (commit < end) {
      const { upTo, names } = await bench.settle(store.savedAfter(commit, last));
      expect(upTo, 'savedAfter').toBeGreaterThan(commit);
      expect(upTo, 'savedAfter').toBeLessThanOrEqual(end);
      trial.note('a page of the journal ends early', upTo < end);
      listed.push(...names);
      commit = upTo;
    }
  }
  const isKept = (name: string) => !trial.mayLack(name);
  expect(listed.filter(isKept), 'savedAfter').toEqual(trial.journal.filter(isKept));
  for (const upTo of [commit, commit + 3]) {
    expect(await bench.settle(store.savedAfter(upTo)), 'savedAfter the end').toEqual({ upTo, names: [] });
  }
}

export async function readNames(trial: Trial): Promise<void> {
  const { store, bench, dice, saved } = trial;
  const pattern = dice.pick(['>', 'a.*', 'a.>', '*.1', 'b.1.x', 'c.>']);
  const [from, count] = [dice.pick(['', '', 'a.10', 'b']), dice.pick([3, 50])];
  const listed: string[] = [];
  for (let after: string | undefined = from; after !== undefined;) {
    const { names, next }: Awaited<ReturnType<typeof store.namesAfter>> = await bench.settle(
      store.namesAfter({ pattern, after, count }),
    );
    expect(names.length, 'namesAfter').toBeLessThanOrEqual(count);
    expect(
      names.filter(({ name, isDecided }) => isDecided && !trial.mayBeDecided(name)),
      'namesAfter',
    ).toEqual([]);
    trial.note('a page of names is empty before the end', names.length === 0 && next !== undefined);
    listed.push(...names.map(({ name }) => name));
    after = next;
  }
  const matches = matcherOf(pattern);
  const all = [...saved.keys()].filter((name) => name > from && matches(name) && !isOfSystem(name));
  const kept = all.filter((name) => listed.includes(name) || !trial.mayLack(name));
  expect(listed, `namesAfter ${pattern}`).toEqual(kept.sort());
}

/** Checks a list of undecided registers against the states that the store loads. */
export async function readUndecided(trial: Trial, listing = trial.store.listUndecided()): Promise<void> {
  const listed = await trial.bench.settle(listing);
  const states = await trial.load([...trial.saved.keys()].filter((name) => !trial.retired.covers(name)));
  const undecided = [...states].flatMap(([name, { accepted, decided }]) => (accepted && !decided ? [name] : []));
  expect(listed.toSorted(), 'listUndecided').toEqual(undecided.sort());
}

export async function readCounts({ store, saved, retired }: Trial): Promise<void> {
  const names = [...saved.keys()].filter((name) => !isOfSystem(name));
  expect(store.retired.entries, 'the entries of retirement').toBe(retired.entries);
  for (const name of names) expect(store.retired.covers(name), `whether ${name} is retired`).toBe(retired.covers(name));
  const { erasedEntries, erasedRegisters } = store.erasure;
  const covered = names.filter((name) => retired.covers(name)).length;
  expect(store.registers + erasedRegisters, 'registers').toBe(names.length);
  expect(erasedEntries, 'erasure').toBeLessThanOrEqual(retired.entries);
  expect(erasedRegisters, 'erasure').toBeLessThanOrEqual(covered);
  if (erasedEntries === retired.entries) expect(erasedRegisters, 'erasure').toBe(covered);
}

export const READINGS = [readStates, readAtOnce, readJournal, readNames, readUndecided, readCounts] as const;
