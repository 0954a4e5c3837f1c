import { expect, test } from 'vitest';
import type { ListRequest } from '../../../../src/common/contract/outcomes.ts';
import type { Follows } from '../../../../src/common/ports.ts';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { Lifetime } from '../../../../src/common/timing/lifetime.ts';
import type { QuorumRead } from '../../../../src/node/follow/copy.ts';
import { JournalPages } from '../../../../src/node/follow/journal-pages.ts';
import { ListBarrier } from '../../../../src/node/follow/lists/list-barrier.ts';
import { Lister } from '../../../../src/node/follow/lists/lister.ts';
import { ReadWindow } from '../../../../src/node/follow/read-window.ts';
import { GoneError, type Source } from '../../../../src/node/follow/source.ts';
import type { Decide } from '../../../../src/protocol/messages.ts';
import { type RegisterState, UNTOUCHED } from '../../../../src/protocol/register.ts';
import { RULES } from '../../../../src/protocol/rules.ts';
import { MemoryStore } from '../../../../src/testing/memory-store.ts';
import { ManualClock } from '../../../support/member/manual-clock.ts';
import { processOf } from '../../../support/member/process.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const BALLOT = { round: 1, member: 'n1', incarnation: 1 };
const DECISION = { ballot: BALLOT, proposal: { opId: 'op', value: new Uint8Array(30) } };
const VOTED = { promised: BALLOT, accepted: DECISION, decided: false };
const DECIDED = { ...VOTED, decided: true };

async function save(store: MemoryStore, state: RegisterState, ...names: string[]): Promise<void> {
  for (const name of names) await store.save([{ name, before: UNTOUCHED, after: state }]);
}

/** Member n1, which lists, and n2. The third member is down. */
function startWorld(rules = RULES) {
  const [own, peer] = [new MemoryStore('n1', MEMBERS), new MemoryStore('n2', MEMBERS)];
  const clock = new ManualClock();
  const state = {
    /** The registers that a read finds decided. */
    chosen: new Set<string>(),
    follows: [] as Follows[],
    peerEpoch: 0,
    isPeerUp: true,
    pullMs: 0,
    /** The pulls of pages of the peer's journal, by the commit before each. */
    pulled: [] as number[],
    reads: [] as string[],
    /** Reads fail if more than this many are made at once. */
    readsAtOnceMax: Number.POSITIVE_INFINITY,
  };
  const credentials = () => ({ ...processOf('n2'), epoch: state.peerEpoch, commits: peer.commits });
  const source: Source = async (pull) => {
    if (state.pullMs > 0) await new Promise((resolve) => clock.setTimeout(() => resolve(0), state.pullMs));
    if (!state.isPeerUp) throw new GoneError('n2');
    if (pull.names === undefined) state.pulled.push(pull.after.commit);
    const context = { store: peer, transport: { payloadBytesMax: 1_048_576 }, credentials, fail: () => undefined };
    const journalEnd = { commit: peer.commits, openingsAfter: 0, incarnation: 0, opening: 0 };
    return await new JournalPages(context, { journalEnd }).read(pull);
  };
  const batch: ((isLost: boolean) => void)[] = [];
  const read: QuorumRead = (name, done) => {
    state.reads.push(name);
    const isDecided = state.chosen.has(name) || own.recall(name) !== undefined;
    const result = isDecided ? ({ outcome: 'decided', decision: DECISION } as const) : ({ outcome: 'empty' } as const);
    if (batch.push((isLost) => done(isLost ? { outcome: 'unavailable' } : result)) > 1) return;
    queueMicrotask(() => {
      const isLost = batch.length > state.readsAtOnceMax;
      for (const answer of batch.splice(0)) answer(isLost);
    });
  };
  const window = new ReadWindow({ clock, timeouts: { phaseMs: DEFAULT_SETTINGS.phaseTimeoutMs } });
  const lifetime = new Lifetime(clock, (cause) => expect.unreachable(String(cause)));
  const barrier = new ListBarrier(
    { store: own, clock, rules, settings: DEFAULT_SETTINGS, lifetime },
    {
      epoch: () => 0,
      up: () => new Map([['n2', { ...credentials(), enrolled: true }]]),
      sourceOf: () => source,
      take: (decides: readonly Decide[]) => save(own, DECIDED, ...decides.map(({ name }) => name)),
      read,
      window,
      follows: () => state.follows,
    },
  );
  const lister = new Lister({ store: own, clock, barrier, read, window });
  const page = async (request: Partial<ListRequest> = {}) => {
    const result = await lister.list({ pattern: '>', withValues: false, bytesMax: 100_000, ...request });
    if (result.outcome === 'refused') return { code: result.code };
    return { names: result.registers.map(({ name }) => name), after: result.after };
  };
  return { own, peer, clock, state, page };
}

test('a page has the decided registers of both journals in order, and reads only those that it cannot know', async () => {
  const { own, peer, state, page } = startWorld();
  await save(own, DECIDED, 'd', 'a');
  await save(own, VOTED, 'c', 'lost');
  await save(peer, DECIDED, 'b', 'a');
  state.chosen.add('c');
  expect(await page()).toEqual({ names: ['a', 'b', 'c', 'd'], after: undefined });
  expect(state.reads).toEqual(['c', 'lost']);
  expect(await page({ after: 'a', limit: 2 })).toEqual({ names: ['b', 'c'], after: 'c' });
});

test.each(['own', 'peer'] as const)(
  'repeated pages make fewer reads at once, until the votes in the %s journal get through',
  async (voter) => {
    const world = startWorld();
    const names = Array.from({ length: 20 }, (_, at) => `r${10 + at}`);
    await save(world[voter], VOTED, ...names);
    for (const name of names) world.state.chosen.add(name);
    world.state.readsAtOnceMax = 3;
    const listed: string[] = [];
    for (let pages = 0; pages < 20 && listed.length < names.length; pages += 1) {
      listed.push(...((await world.page({ after: listed.at(-1) })).names ?? []));
    }
    expect(listed).toEqual(names);
  },
);

test('a member that did not begin a list passes the barrier too', async () => {
  const continued = async (rules: typeof RULES) => {
    const { peer, page } = startWorld(rules);
    await save(peer, DECIDED, 'a', 'b');
    return (await page({ after: 'a' })).names;
  };
  expect(await continued(RULES)).toEqual(['b']);
  // The seeded bug: the member's own journal is enough.
  expect(await continued({ ...RULES, journalsToList: () => 1 })).toEqual([]);
});

test('votes that are dropped between two pages hide no decided register', async () => {
  const { own, peer, state, page } = startWorld();
  await save(own, VOTED, 'a', 'b', 'c', 'd', 'e');
  await save(peer, VOTED, 'd');
  for (const name of ['b', 'c', 'd', 'e']) state.chosen.add(name);
  const first = await page({ bytesMax: 40 });
  await save(own, { ...VOTED, accepted: null }, 'a', 'd');
  expect([first.names, (await page({ after: first.after })).names]).toEqual([['b'], ['c', 'd', 'e']]);
});

test('an abandoned write makes no list read a journal again, and is listed once it is decided', async () => {
  const { own, peer, state, page } = startWorld();
  await save(peer, VOTED, 'b');
  for (const store of [own, peer]) await save(store, DECIDED, 'a', 'c', 'd');
  expect((await page()).names).toEqual(['a', 'c', 'd']);
  state.pulled.length = 0;
  // The third member accepts it too, which takes no commit in either journal.
  state.chosen.add('b');
  expect(await page({ limit: 2 })).toEqual({ names: ['a', 'b'], after: 'b' });
  expect((await page({ after: 'b' })).names).toEqual(['c', 'd']);
  expect((await page({ pattern: 'c' })).names).toEqual(['c']);
  expect(state.pulled).toEqual([]);
});

test('the barrier begins where the member has followed in the background, with the registers that were open', async () => {
  const { own, peer, state, page } = startWorld();
  await save(peer, VOTED, 'open');
  await save(peer, DECIDED, 'followed', 'later');
  await save(own, DECIDED, 'followed');
  state.follows = [{ storeId: processOf('n2').storeId, commit: 2, undecided: ['open'] }];
  state.chosen.add('open');
  expect((await page()).names).toEqual(['followed', 'later', 'open']);
  expect(state.pulled).toEqual([2]);
});

test('a member that is far behind answers with empty pages, and reads each page of the journal once', async () => {
  const { peer, clock, state, page } = startWorld();
  const names = Array.from({ length: 60 }, (_, at) => `r.${at}`);
  await save(peer, DECIDED, ...names);
  state.pullMs = 100;
  const answers: Awaited<ReturnType<typeof page>>[] = [];
  const listing = (async () => {
    do answers.push(await page({ after: answers.at(-1)?.after }));
    while (answers.at(-1)?.after !== undefined);
  })();
  for (let step = 0; step < 200; step += 1) await clock.pass(100);
  await listing;
  expect(answers.length).toBeGreaterThan(5);
  expect(answers.flatMap((answer) => answer.names ?? 'refused')).toEqual(names.toSorted());
  expect(state.pulled).toEqual(names.map((_, commit) => commit));
});

test('the barrier keeps its progress when the peer stops answering', async () => {
  const { peer, clock, state, page } = startWorld();
  await save(peer, DECIDED, 'a', 'b', 'c', 'd', 'e', 'f');
  state.pullMs = 100;
  const failing = page();
  for (let step = 0; step < 10; step += 1) {
    state.isPeerUp = step < 7;
    await clock.pass(100);
  }
  expect(await failing).toEqual({ code: 503 });
  Object.assign(state, { isPeerUp: true, pullMs: 0, pulled: [] });
  expect((await page()).names).toHaveLength(6);
  expect(state.pulled[0]).toBeGreaterThan(0);
});

test.each([
  { what: 'nobody has voted on the next members', voted: [], peerEpoch: 0, code: undefined },
  { what: 'this member has', voted: ['n1'], peerEpoch: 0, code: 503 },
  { what: 'the peer has', voted: ['n2'], peerEpoch: 0, code: 503 },
  { what: 'the peer is in another epoch', voted: [], peerEpoch: 1, code: 503 },
])('two of three journals are enough only while their epoch lasts: $what', async ({ voted, peerEpoch, code }) => {
  const codeWith = async (rules: typeof RULES) => {
    const { own, peer, state, page } = startWorld(rules);
    state.peerEpoch = peerEpoch;
    for (const member of voted) await save(member === 'n1' ? own : peer, VOTED, '_epoch.1');
    return (await page()).code;
  };
  expect(await codeWith(RULES)).toBe(code);
  // The seeded bug: every journal counts.
  expect(await codeWith({ ...RULES, countsForList: () => true })).toBeUndefined();
});

test('a list continues after a plain name of any shape, and after a wrapped one', async () => {
  const { own, page } = startWorld();
  await save(own, DECIDED, 'a', 'n2/x/1/2/3/4', 'z');
  expect((await page({ after: 'n2/x/1/2/3/4' })).names).toEqual(['z']);
  expect((await page({ after: 'after/~n2/x/1/2/3/4/0/0/0/0' })).names).toEqual(['z']);
  expect((await page({ after: 'after/~a/0/0/0/0' })).names).toEqual(['n2/x/1/2/3/4', 'z']);
  for (const after of ['', 'after/~/0/0/0/0']) expect((await page({ after })).names).toHaveLength(3);
  expect(await page({ after: 'a..b' })).toEqual({ code: 400 });
});

test('a reply has a plain name in "after", unless a member of 0.10.0 could refuse it', async () => {
  const { own, page } = startWorld();
  await save(own, DECIDED, 'a', 'n2/x/1/2/3/4', 'z');
  expect(await page({ bytesMax: 1 })).toMatchObject({ names: ['a'], after: 'a' });
  expect((await page({ limit: 2 })).after).toBe('after/~n2/x/1/2/3/4/0/0/0/0');
});
