import { expect, test } from 'vitest';
import { Lister, Survey } from '../../src/follow/lister.ts';
import { JournalPages, type Source } from '../../src/follow/source.ts';
import type { FindInStream } from '../../src/ports.ts';
import { RULES } from '../../src/protocol/rules.ts';
import { DEFAULT_SETTINGS } from '../../src/settings.ts';
import { ManualClock } from '../node/manual-clock.ts';
import { MemoryStore } from '../node/memory-store.ts';
import { processOf } from '../node/process.ts';

const BALLOT = { round: 1, member: 'n1', incarnation: 1 };
const DECIDED = {
  promised: BALLOT,
  accepted: { ballot: BALLOT, proposal: { opId: 'op', value: new Uint8Array() } },
  decided: true,
};
const NAMES = Array.from({ length: 200 }, (_, at) => `r.${at}`);

/** Returns a function that lists a journal with one commit for each name, in small pages. */
async function listing(findInStream: FindInStream, clock = new ManualClock()) {
  const store = new MemoryStore('n1', ['n1']);
  for (const name of NAMES) await store.save([{ name, before: undefined, after: DECIDED } as never]);
  const pages = new JournalPages(
    {
      store,
      transport: { payloadBytesMax: 1_048_576 },
      credentials: () => ({ ...processOf('n1'), commits: store.commits }),
      fail: () => undefined,
    },
    { journalEnd: { commit: store.commits, openingsAfter: 0, incarnation: 0, opening: 0 } },
  );
  const lister = new Lister(
    { store, clock, rules: RULES, settings: DEFAULT_SETTINGS, findInStream },
    { sourceOf: () => pages.read.bind(pages), survey: async () => true, read: (_, done) => done({ outcome: 'empty' }) },
  );
  const list = async (pattern: string, after?: string): Promise<string[]> => {
    const page = await lister.list({ pattern, after, withValues: false, bytesMax: 1_000 });
    if (page.outcome !== 'listed') throw new Error(page.error);
    return [...page.registers.map(({ name }) => name), ...(page.after ? await list(pattern, page.after) : [])];
  };
  return list;
}

test('the journal is read from the commit that the stream covers, and names that are not decided are left out', async () => {
  const list = await listing(async () => ({ names: ['r.7', 'r.stranger'], commit: 198 }));
  expect(await list('r.*')).toEqual(['r.7', 'r.198', 'r.199']);
});

test('more names than fit into a page come from the journal', async () => {
  const list = await listing(async () => ({ names: NAMES.toReversed(), commit: 200 }));
  expect(await list('r.*')).toEqual(NAMES);
});

test('JetStream is worth asking for a narrow pattern, and not for a wide one', async () => {
  const answers: boolean[] = [];
  const list = await listing(async (_pattern, _namesMax, isWorthIt) => void answers.push(await isWorthIt()));
  await list('*.0');
  await list('>');
  expect(answers).toEqual([true, false]);
});

test('a stream that does not answer holds up one list for a moment, and the next one not at all', async () => {
  const clock = new ManualClock();
  const list = await listing(() => new Promise(() => undefined), clock);
  const first = list('*.7');
  await clock.pass(0);
  await clock.pass(1_000);
  expect([await first, await list('*.8')]).toEqual([['r.7'], ['r.8']]);
});

test.each([
  { what: 'nobody has voted on the next members', voted: [], peerEpoch: 0, isWhole: true },
  { what: 'this member has', voted: ['n1'], peerEpoch: 0, isWhole: false },
  { what: 'the peer has', voted: ['n2'], peerEpoch: 0, isWhole: false },
  { what: 'the peer is in another epoch', voted: [], peerEpoch: 1, isWhole: false },
])('two of three journals are enough only while their epoch lasts: $what', async ({ voted, peerEpoch, isWhole }) => {
  const [store, peer] = [new MemoryStore('n1', ['n1', 'n2', 'n3']), new MemoryStore('n2', ['n1', 'n2', 'n3'])];
  const vote = { name: '_epoch.1', before: undefined, after: { ...DECIDED, decided: false } };
  for (const member of voted) await (member === 'n1' ? store : peer).save([vote as never]);
  const sender = { ...processOf('n2'), epoch: peerEpoch, commits: peer.commits };
  const source: Source = (pull) =>
    new JournalPages(
      { store: peer, transport: { payloadBytesMax: 1_048_576 }, credentials: () => sender, fail: () => undefined },
      { journalEnd: { commit: peer.commits, openingsAfter: 0, incarnation: 0, opening: 0 } },
    ).read(pull);
  const up = () => new Map([['n2', { ...sender, enrolled: true }]]);
  const survey = (rules: typeof RULES) =>
    new Survey(
      { store, clock: new ManualClock(), rules, settings: DEFAULT_SETTINGS },
      { epoch: () => 0, up, sourceOf: () => source, take: () => undefined, read: () => undefined },
    ).run();
  expect(await survey(RULES)).toBe(isWhole);
  // The planted mistake: every journal counts.
  expect(await survey({ ...RULES, countsForList: () => true })).toBe(true);
});
