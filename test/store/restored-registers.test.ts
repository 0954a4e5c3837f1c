import { expect, test, vi } from 'vitest';
import { retirementEntryOf, UNTOUCHED } from '../../src/protocol/register.ts';
import { encodeEntry } from '../../src/protocol/retirement-log.ts';
import { fillStore, type SavedContents, type SavedRegister } from '../../src/store/restored-registers.ts';
import { MemoryStore } from '../../src/testing/memory-store.ts';
import { ballotOf } from '../support/paxos.ts';

interface Vote {
  readonly round?: number;
  readonly epoch?: number;
  readonly decided?: boolean;
}

function saved(name: string, opId: string, { round = 1, epoch = 0, decided = false }: Vote = {}): SavedRegister {
  return { name, epoch, decided, accepted: { ballot: ballotOf(round), proposal: { opId, value: new Uint8Array(1) } } };
}

/** An entry of the log that retires one name. */
function entry(number: number, name: string, vote?: Vote): SavedRegister {
  const { accepted, ...rest } = saved(retirementEntryOf(number), name, vote);
  return { ...rest, accepted: { ...accepted, proposal: { opId: name, value: encodeEntry([{ kind: 'name', name }]) } } };
}

async function filled(
  pages: readonly (readonly SavedRegister[])[],
  entries?: readonly SavedRegister[],
  onConflict?: SavedContents['onConflict'],
) {
  const store = new MemoryStore('n1', ['n1']);
  const { calls } = vi.spyOn(store, 'save').mock;
  async function* registers() {
    yield* pages;
  }
  await fillStore(store, { ...(entries && { entries }), ...(onConflict && { onConflict }), registers: registers() });
  return Object.assign(store, { batches: calls.map(([changes]) => changes) });
}

test.each<[string, Vote, Vote]>([
  ['a decision and a later vote', { decided: true }, { round: 9, epoch: 9 }],
  ['a vote of a later epoch and a higher ballot', { epoch: 2 }, { round: 9, epoch: 1 }],
  ['a higher and a lower ballot of one epoch', { round: 2, epoch: 1 }, { epoch: 1 }],
])('of %s the first is kept, in any order and on any pages', async (_, kept, dropped) => {
  const [one, other] = [saved('a', 'kept', kept), saved('a', 'dropped', dropped)];
  for (const pages of [[[one, other]], [[other, one]], [[one], [other]], [[other], [one]]]) {
    const { accepted, decided } = one;
    expect((await filled(pages)).registersHeld).toEqual(
      new Map([['a', { promised: accepted.ballot, accepted, decided }]]),
    );
  }
});

test.each([false, true])('a state that comes again takes no commit (decided: %s)', async (decided) => {
  const register = saved('a', 'op', { decided });
  expect((await filled([[register], [register]])).commits).toBe(1);
});

test('two decisions of one register are refused', async () => {
  const pages = [[saved('a', 'one', { decided: true })], [saved('a', 'other', { decided: true })]];
  await expect(filled(pages)).rejects.toThrow('register a has two values');
});

test('the best vote on each entry takes effect, beyond a missing entry too, and no retired register is saved', async () => {
  const entries = [entry(300, 'late'), entry(1, 'a'), entry(1, 'b', { round: 3 }), entry(1, 'c', { round: 2 })];
  const store = await filled([['a', 'b', 'c', 'late'].map((name) => saved(name, 'op'))], entries);
  expect(store.retired.entries).toBe(300);
  expect([...store.registersHeld.keys()].filter((name) => !name.startsWith('_'))).toEqual(['a', 'c']);
});

test('a listener gets only the decisions that contradict the first, which stays', async () => {
  const [first, other] = [saved('a', 'one', { decided: true }), saved('a', 'other', { decided: true })];
  const onConflict = vi.fn();
  const store = await filled([[saved('a', 'vote'), first, first, other, saved('a', 'later vote')]], [], onConflict);
  expect(onConflict.mock.calls).toEqual([[other, first.accepted.proposal]]);
  expect(store.registersHeld.get('a')?.accepted).toEqual(first.accepted);
});

test('a change starts from the saved state, however often a page has its register', async () => {
  const { batches } = await filled([[saved('a', 'one'), saved('a', 'other', { round: 2 })]]);
  expect(batches.flat().map(({ before }) => before)).toEqual([UNTOUCHED]);
});

test('the log is saved in bounded batches, and a page of retired registers does not reach the store', async () => {
  const { batches } = await filled([[saved('late', 'op')]], [entry(300, 'late')]);
  expect(batches.map(({ length }) => length)).toEqual([256, 44]);
});
