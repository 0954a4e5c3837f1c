import { expect, onTestFinished, test, vi } from 'vitest';
import { Scanner } from '../../src/store/journal/scanner.ts';
import { Indexer } from '../../src/store/names/indexer.ts';
import type { Connection } from '../../src/store/sqlite/connection.ts';
import type { Database } from '../../src/store/sqlite/database.ts';
import { sqliteDriver } from '../../src/store/sqlite/driver.ts';
import { accepted, change, freshStore, openWithParts } from './world.ts';

// `npm run test:node-sqlite` runs these on the other driver.

interface Disk {
  readonly syncMs: number;
  readonly readMs: number;
}

/** Counts the statements on the journal that the real driver has finished. Only they move the clock. */
async function countStatements(disk: Disk) {
  const done = { reads: 0, commits: 0 };
  let nowMs = 0;
  const count = (kind: keyof typeof done, tookMs: number) => {
    done[kind] += 1;
    nowMs += tookMs;
  };
  const connection = await sqliteDriver().open({ file: ':memory:' });
  await connection.close();
  const driver: Connection = Object.getPrototypeOf(connection);
  const { prepare } = driver;
  const spies = [
    vi.spyOn(Scanner.prototype, 'hasWork', 'get').mockReturnValue(false),
    vi.spyOn(Indexer.prototype, 'wake').mockReturnValue(),
    vi.spyOn(performance, 'now').mockImplementation(() => nowMs),
    vi.spyOn(driver, 'prepare').mockImplementation(async function (this: Connection, sql) {
      const statement = await prepare.call(this, sql);
      if (!sql.includes('journal')) return statement;
      return {
        all: (parameters) => statement.all(parameters).finally(() => count('reads', disk.readMs)),
        run: (parameters) => statement.run(parameters).finally(() => count('commits', disk.syncMs)),
      };
    }),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
  return done;
}

/** Opens a store without a cache, and saves each register in a block of its own. */
async function world(disk: Disk, blocks: number, blockBytes: number) {
  const done = await countStatements(disk);
  const { store, parts } = await openWithParts(await freshStore(), { cacheBytesMax: 1 });
  const names = Array.from({ length: blocks }, (_, at) => `old.${at}`);
  for (const name of names) await store.save([change(name, accepted(Buffer.alloc(blockBytes, name)))]);
  const load = async () => expect((await store.load(names)).size).toBe(blocks);
  await load();
  const commit = () => store.save([change(`new.${store.commits}`, accepted('v'))]);
  /** Counts the statements that end during `work`, while each of some loops repeats a call up to 20 times. */
  const during = async (work: () => Promise<unknown>, calls: readonly (() => Promise<unknown>)[] = []) => {
    const before = { ...done };
    let isOver = false;
    const loops = calls.map(async (call) => {
      for (let times = 0; times < 20 && !isOver; times += 1) await call();
    });
    await work().finally(() => {
      isOver = true;
    });
    const counted = { reads: done.reads - before.reads, commits: done.commits - before.commits };
    await Promise.all(loops);
    return counted;
  };
  return { database: parts.database, load, commit, during };
}

const SLOW_SYNCS = { syncMs: 20, readMs: 0.25 };
const SLOW_READS = { syncMs: 1, readMs: 100 };

test.each([
  [100, 100],
  [40, 72_000],
  [16, 270_000],
  [4, 1_100_000],
])('a load of %i blocks of %i bytes waits only for the commit in progress', async (blocks, bytes) => {
  const { load, commit, during } = await world(SLOW_SYNCS, blocks, bytes);
  expect((await during(load, [commit])).commits).toBe(1);
});

test('large blocks share a statement: fewer of them for a while after a slow read', async () => {
  const disk = { syncMs: 6_000, readMs: 100 };
  const { load, commit, during } = await world(disk, 28, 72_000);
  disk.readMs = 1;
  expect((await during(load)).reads).toBe(14);
  await commit();
  expect((await during(load)).reads).toBe(2);
});

test.each([
  ['one slow read', SLOW_READS, 1],
  ['reads that take an eighth of a commit', { syncMs: 160, readMs: 5 }, 4],
  ['no more reads if syncs are very slow', { syncMs: 2_000, readMs: 20 }, 5],
])('beside many loads, a commit waits for %s', async (_, disk, reads) => {
  const { load, commit, during } = await world(disk, 40, 100);
  expect(await during(commit, Array(8).fill(load))).toEqual({ reads, commits: 1 });
});

test('a commit does not wait for loads that began after it', async () => {
  const { load, commit, during } = await world(SLOW_SYNCS, 1, 100);
  expect((await during(commit, [load, load])).reads).toBeLessThanOrEqual(3);
});

test('slow reads and commits alternate', async () => {
  const { load, commit, during } = await world(SLOW_READS, 40, 100);
  expect(await during(load, [commit])).toEqual({ reads: 3, commits: 3 });
});

test.each<[string, (database: Database) => Promise<unknown>]>([
  ['a checkpoint', (database) => database.all('PRAGMA wal_checkpoint(FULL)')],
  ['a write that is not prepared yet', (database) => database.write('DELETE FROM peers WHERE 0', 0, [])],
  ['a transaction', (database) => database.transaction(() => database.pragma('user_version'))],
])('after an exec, %s waits for one slow read', async (_, call) => {
  const { database, load, during } = await world(SLOW_READS, 40, 100);
  await database.exec('PRAGMA shrink_memory');
  const amidReads = async () => {
    await load();
    expect((await during(() => call(database))).reads).toBe(1);
  };
  await during(amidReads, Array(4).fill(load));
});

test('a database closes after the loads that have begun', async () => {
  const { database, load, during } = await world(SLOW_READS, 40, 100);
  expect((await during(() => Promise.all([load(), database.close()]))).reads).toBe(3);
});
