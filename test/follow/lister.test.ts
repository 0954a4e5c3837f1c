import { expect, test } from 'vitest';
import { Lister } from '../../src/follow/lister.ts';
import { JournalPages } from '../../src/follow/source.ts';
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
