import { mkdtempSync } from 'node:fs';
import { copyFile, cp, mkdir, open, rm, stat, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { matcherOf } from '../../src/common/contract/patterns.ts';
import type { Store } from '../../src/common/ports.ts';
import { Pace } from '../../src/store/background/pace.ts';
import { initStore } from '../../src/store/init.ts';
import { Indexer } from '../../src/store/names/indexer.ts';
import { merge } from '../../src/store/names/merge.ts';
import { NameFile } from '../../src/store/names/name-file.ts';
import { END, entryOf, MemoryRun, nameOf, type Run } from '../../src/store/names/run.ts';
import { Runs } from '../../src/store/names/runs.ts';
import {
  accepted,
  change,
  edit,
  freshDirectory,
  freshStore,
  MEMBERS,
  openWithParts,
  peek,
  withStore,
} from './world.ts';

const DECIDED = { ...accepted(''), decided: true };
const namesFile = (dataDir: string) => join(dataDir, 'stele-names.sqlite');

/** Returns names that are far from sorted. */
function namesFrom(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `t${((first + at) * 7_919) % 1_000}.${first + at}`);
}

function save(store: Store, names: readonly string[]): Promise<unknown> {
  const parts = Array.from({ length: Math.ceil(names.length / 8_192) }, (_, at) => at * 8_192);
  return Promise.all(parts.map((at) => store.save(names.slice(at, at + 8_192).map((name) => change(name, DECIDED)))));
}

/** Lists a store. The names are joined, because a failed comparison of long arrays takes minutes. */
async function list(store: Store, pattern = '>'): Promise<string> {
  const found: string[] = [];
  for (let after: string | undefined = ''; after !== undefined;) {
    const { names, next, problem } = await store.namesAfter({ pattern, after, count: 10_000 });
    if (problem !== undefined) throw new Error(problem);
    found.push(...names.map(({ name }) => name));
    after = next;
  }
  return found.join();
}

const isListOf = (listed: string, names: readonly string[]) => listed === names.toSorted().join();

test('a merge of runs has exactly the matching names after a position, in order, wherever slices end', async () => {
  const token = fc.stringMatching(/^[ab/-]{1,2}$/);
  const name = fc.array(token, { minLength: 1, maxLength: 3 }).map((tokens) => tokens.join('.'));
  const pattern = fc
    .tuple(fc.array(fc.oneof(token, fc.constant('*')), { maxLength: 3 }), fc.boolean())
    .map(([tokens, hasTail]) => [...tokens, ...(hasTail || tokens.length === 0 ? ['>'] : [])].join('.'));
  const runs = fc.array(fc.array(fc.tuple(name, fc.boolean()), { maxLength: 150, size: 'max' }), { maxLength: 4 });
  const inSlices = ({ entries }: MemoryRun): Run => ({
    read: (from, chunks) => {
      const rest = entries.filter((entry) => entry >= from);
      return { entries: rest.slice(0, chunks), last: rest.length > chunks ? nameOf(rest[chunks - 1] ?? '') : END };
    },
  });
  const property = fc.property(runs, pattern, fc.oneof(name, fc.constant('')), async (saved, wanted, after) => {
    const all = saved.map((run) => inSlices(new MemoryRun(run.map((entry) => entryOf(...entry)))));
    const steps = [];
    for await (const step of merge(all, wanted, after)) steps.push(step);
    const names = [...new Set(saved.flat().map(([one]) => one))].filter((one) => one > after && matcherOf(wanted)(one));
    const decided = new Set(saved.flat().flatMap(([one, isDecided]) => (isDecided ? one : [])));
    expect(steps.flatMap(({ entries }) => entries)).toEqual(names.sort().map((one) => entryOf(one, decided.has(one))));
    expect(steps.findIndex(({ last }) => last === END)).toBe(steps.length - 1);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

test.each(['t5.*', 'none.>', '*.7', 't2.x.>'])('the pattern %s skips most names that cannot match', async (pattern) => {
  const names = Array.from({ length: 60_000 }, (_, at) => `t${at % 2 === 0 ? 2 : 5}.deep.${at}`);
  let scanned = 0;
  for await (const step of merge([new MemoryRun(names)], pattern)) scanned += step.scanned;
  expect(scanned).toBeLessThan(15_000);
});

test('a store that nobody lists indexes its names, so that its first page has some', async () => {
  const passes = vi.spyOn(Pace.prototype, 'run');
  onTestFinished(() => passes.mockRestore());
  await withStore(await freshStore(), async (store) => {
    // More than one page builds by itself.
    await save(store, namesFrom(0, 40_000));
    const { calls, settledResults } = passes.mock;
    const isIndexing = () =>
      calls.some(([job], at) => job instanceof Indexer && settledResults[at]?.type !== 'fulfilled');
    await expect.poll(isIndexing).toBe(false);
    expect((await store.namesAfter({ pattern: '>', after: '', count: 10 })).names).toHaveLength(10);
  });
});

describe('a store with runs on disk', () => {
  const NAMES = namesFrom(0, 40_000);
  const built = mkdtempSync(join(tmpdir(), 'stele-names-'));
  beforeAll(async () => {
    await initStore({ dataDir: built, member: 'n1', members: MEMBERS });
    await withStore(built, async (store) => {
      await save(store, NAMES);
      await list(store, 'none');
    });
  });
  afterAll(() => rm(built, { recursive: true }));

  async function copy(): Promise<string> {
    const dataDir = await freshDirectory();
    await cp(built, dataDir, { recursive: true });
    return dataDir;
  }
  const sql = (statement: string) => (dataDir: string) => edit(dataDir, statement, namesFile(dataDir));
  const runsIn = (dataDir: string) => peek(dataDir, 'SELECT DISTINCT run FROM chunks', namesFile(dataDir));

  test('keeps its runs, and adds what was saved while nobody indexed', async () => {
    const dataDir = await copy();
    const more = namesFrom(40_000, 100);
    await withStore(dataDir, (store) => save(store, more));
    expect(isListOf(await withStore(dataDir, list), [...NAMES, ...more])).toBe(true);
    expect(await runsIn(dataDir)).toEqual(await runsIn(built));
    expect((await stat(namesFile(dataDir))).mode & 0o777).toBe(0o600);
  });

  test.each([
    ['is deleted', (dataDir: string) => rm(namesFile(dataDir))],
    ['is cut off', (dataDir: string) => truncate(namesFile(dataDir), 100_000)],
    ['lacks its first chunk', sql("DELETE FROM chunks WHERE previous = ''")],
    ['lacks a chunk in the middle', sql('DELETE FROM chunks WHERE rowid = 50')],
    ['lacks its last chunk', sql("DELETE FROM chunks WHERE last = '~'")],
    ['lacks a name', sql("UPDATE chunks SET entries = substr(entries, instr(entries, ' ') + 1) WHERE rowid = 9")],
    ['lacks a run in its manifest', sql("UPDATE manifest SET manifest = json_remove(manifest, '$.runs[0]')")],
    [
      'has zeros in it',
      async (dataDir: string) => {
        const file = await open(namesFile(dataDir), 'r+');
        await file.write(Buffer.alloc(20_000), 0, 20_000, 200_000).finally(() => file.close());
      },
    ],
  ])('lists everything if the file %s, and rebuilds it', async (_, damage) => {
    const dataDir = await copy();
    await damage(dataDir);
    expect(isListOf(await withStore(dataDir, list), NAMES)).toBe(true);
    expect(await runsIn(dataDir)).toHaveLength(1);
    expect(await runsIn(dataDir)).not.toEqual(await runsIn(built));
  });

  test('does not use the file of another store', async () => {
    const dataDir = await freshStore();
    await copyFile(namesFile(built), namesFile(dataDir));
    await withStore(dataDir, (store) => save(store, ['own']));
    expect(await withStore(dataDir, list)).toBe('own');
  });

  test('does not use a file from another history of its journal', async () => {
    const [one, other] = [await copy(), await copy()];
    const [first, second] = [namesFrom(100_000, 30_000), namesFrom(200_000, 30_000)];
    await withStore(one, (store) => save(store, first).then(() => list(store, 'none')));
    await copyFile(namesFile(one), namesFile(other));
    await withStore(other, async (store) => {
      expect(isListOf(await list(store), NAMES)).toBe(true);
      await save(store, second);
    });
    await copyFile(namesFile(one), namesFile(other));
    expect(isListOf(await withStore(other, list), [...NAMES, ...second])).toBe(true);
  });

  test('says why it cannot list if the file cannot be written, and still saves', async () => {
    const dataDir = await copy();
    await rm(namesFile(dataDir));
    await mkdir(namesFile(dataDir));
    await withStore(dataDir, async (store) => {
      await expect(list(store)).rejects.toThrow(/SQLITE_CANTOPEN|unable to open/);
      await save(store, ['later']);
      expect((await store.load(['later'])).size).toBe(1);
    });
  });

  test('merges eight runs into one, is whole after a crash in the middle of that, and frees the rest', async () => {
    const dataDir = await copy();
    const more = namesFrom(40_000, 230_000);
    const { store, parts } = await openWithParts(dataDir);
    await save(store, more);
    // Runs of their own, so that the test decides when a step is taken.
    const path = join(await freshDirectory(), 'stele-names.sqlite');
    const file = new NameFile(path, store.identity.storeId);
    const interrupted = await Runs.open(file, parts.journal, store.commits);
    while (await interrupted.add(store.commits));
    for (let step = 0; step < 5; step += 1) expect(await interrupted.compact()).toBe(true);
    await file.close();
    const runs = await Runs.open(file, parts.journal, store.commits);
    expect(runs.all).toHaveLength(8);
    while (await runs.compact());
    expect(runs.all).toHaveLength(1);
    while (await runs.add(store.commits));
    const found: string[] = [];
    for await (const { entries } of merge(runs.all)) found.push(...entries.map(nameOf));
    await file.close();
    expect(isListOf(found.join(), [...NAMES, ...more])).toBe(true);
    expect(await peek(dataDir, 'SELECT DISTINCT run FROM chunks', path)).toHaveLength(1);
  });
});
