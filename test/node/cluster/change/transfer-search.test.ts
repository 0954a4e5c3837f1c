import { describe, expect, test } from 'vitest';
import type { Follows } from '../../../../src/common/ports.ts';
import type { Sealed } from '../../../../src/node/cluster/change/seals.ts';
import type { Step } from '../../../../src/node/cluster/change/step.ts';
import { TransferSearch } from '../../../../src/node/cluster/change/transfer-search.ts';
import { UNTOUCHED } from '../../../../src/protocol/register.ts';
import { RULES } from '../../../../src/protocol/rules.ts';
import { settled } from '../../../support/member/manual-clock.ts';
import { DECIDED, DECISION, decidedWith, TestStore, VOTED } from '../../../support/member/test-store.ts';
import { accepted, state } from '../../../support/paxos.ts';

const STEP: Step = { signal: new AbortController().signal, waitsFor: () => undefined, pause: settled };

/** Three sealed stores, which n1 compares. */
function sealedStores() {
  const stores = [new TestStore('n1'), new TestStore('n2'), new TestStore('n3')] as const;
  const follows: Record<string, Follows[]> = {};
  const comparisonOf = (some: readonly TestStore[], room = Number.POSITIVE_INFINITY) => {
    const sealOf = ({ replica, commits }: TestStore): Sealed => ({
      ...replica,
      commit: commits,
      follows: follows[replica.member] ?? [],
    });
    const sourceOf = ({ member }: { member: string }) =>
      (some.find((one) => one.replica.member === member) ?? stores[0]).source;
    return new TransferSearch({ rules: RULES, store: stores[0] }, some.map(sealOf), sourceOf, () => room);
  };
  const compare = async (some: readonly TestStore[] = stores, room?: number) => {
    const comparison = comparisonOf(some, room);
    expect(await comparison.run(STEP, () => true)).toBe(true);
    return { ...comparison, names: comparison.registers.map(({ name }) => name).sort() };
  };
  return { stores, follows, comparisonOf, compare };
}

describe('the transferred state', () => {
  test('has each register once that not all stores know to be decided, with the proposal of the highest ballot', async () => {
    const { stores, compare } = sealedStores();
    const higher = accepted('2/n3/1', 'w');
    for (const store of stores) await store.put(DECIDED, 'everywhere');
    await stores[0].put(VOTED, 'contested', '_epoch.1');
    await stores[1].put(DECIDED, 'at-one');
    await stores[2].put(state('2/n3/1', higher), 'contested');
    expect((await compare()).registers.toSorted((a, b) => a.name.localeCompare(b.name))).toEqual([
      { name: 'at-one', accepted: DECISION, decided: true },
      { name: 'contested', accepted: higher, decided: true },
    ]);
    const fetched = stores[0].pulls.flatMap(({ withProposals, names = [] }) => (withProposals ? names : []));
    expect(fetched).not.toContain('everywhere');
  });

  test('has what any other store has not followed, or has found undecided', async () => {
    const { stores, follows, compare } = sealedStores();
    await stores[0].put(VOTED, 'followed', 'found-undecided', 'followed-by-one', 'not-followed');
    follows.n2 = [{ storeId: 'disk-of-n1', commit: 3, undecided: [] }];
    follows.n3 = [
      { storeId: 'disk-of-n2', commit: 0, undecided: [] },
      { storeId: 'disk-of-n1', commit: 2, undecided: ['found-undecided', 'dropped'] },
    ];
    expect((await compare()).names).toEqual(['followed-by-one', 'found-undecided', 'not-followed']);
  });

  test('has what was found undecided in this journal, among those that a store has followed', async () => {
    const { stores, follows, compare } = sealedStores();
    await stores[0].put(VOTED, 'a');
    follows.n2 = [
      { storeId: 'disk-of-n3', commit: 0, undecided: [] },
      { storeId: 'disk-of-n1', commit: 1, undecided: ['a'] },
    ];
    expect((await compare(stores.slice(0, 2))).names).toEqual(['a']);
  });

  test('leaves out a name that this member has retired, although another store has a vote for it', async () => {
    const { stores, compare } = sealedStores();
    await stores[0].retire('gone');
    await stores[1].put(VOTED, 'gone');
    expect((await compare()).names).toEqual(['_retired.1']);
  });

  test('of a lone member is empty', async () => {
    const { stores, compare } = sealedStores();
    await stores[0].put(VOTED, 'a');
    expect([(await compare([stores[0]])).names, stores[0].pulls]).toEqual([[], []]);
  });
});

describe('a comparison', () => {
  test('names the store that lacks more decisions than it may, and counts no mere votes for that', async () => {
    const { stores, compare } = sealedStores();
    const large = decidedWith(new Uint8Array(1_000));
    await stores[0].put({ ...large, decided: false }, 'voted.1', 'voted.2');
    for (const store of stores.slice(0, 2)) await store.put(large, 'decided.1');
    expect((await compare(stores, 1_500)).laggard).toBeUndefined();
    for (const store of stores.slice(0, 2)) await store.put(large, 'decided.2', 'decided.3', 'decided.4');
    const { laggard, names } = await compare(stores, 1_500);
    expect(laggard?.member).toBe('n3');
    expect(names).not.toContain('decided.4');
    expect(stores[0].pulls.flatMap((pull) => pull.names ?? [])).not.toContain('decided.4');
  });

  test('counts a decision once, however many stores have it, and not at all if its name is retired', async () => {
    const { stores, compare } = sealedStores();
    const large = decidedWith(new Uint8Array(1_000));
    await stores[0].retire('gone');
    await stores[1].put(large, 'gone');
    for (const store of stores.slice(0, 2)) await store.put(large, 'decided');
    expect((await compare(stores, 1_500)).laggard).toBeUndefined();
  });

  test('fetches no further value of a page once a store lacks too many', async () => {
    const { stores, compare } = sealedStores();
    const after = decidedWith(new Uint8Array(1_000));
    await stores[1].save(['a', 'b', 'c', 'd'].map((name) => ({ name, before: UNTOUCHED, after })));
    // The names fit into one page, and each value takes an answer.
    stores[1].onPull = ({ withProposals }) => {
      stores[1].payloadBytesMax = withProposals ? 1_000 : 1_048_576;
    };
    const { laggard, names } = await compare(stores.slice(0, 2), 1_500);
    expect([laggard?.member, names]).toEqual(['n1', []]);
    expect(stores[1].pulls.filter(({ withProposals }) => withProposals)).toHaveLength(2);
  });

  test.each([
    ['its step is cancelled', { ...STEP, signal: AbortSignal.abort() }, true],
    ['it is no longer wanted', STEP, false],
  ])('is incomplete if %s, and pulls no further page', async (_, step, isWanted) => {
    const { stores, comparisonOf } = sealedStores();
    await stores[1].put(VOTED, 'a');
    const answer = new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
    stores[1].onPull = () => answer;
    expect(await comparisonOf(stores).run(step, () => isWanted)).toBe(false);
    await answer;
    await settled();
    expect(stores[1].pulls).toHaveLength(1);
  });

  test('waits for a slow store', async () => {
    const { stores, compare } = sealedStores();
    await stores[1].put(VOTED, 'a');
    stores[1].onPull = settled;
    expect((await compare()).names).toEqual(['a']);
  });
});
