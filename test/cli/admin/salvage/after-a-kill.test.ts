import { truncateSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { rewriteMembers } from '../../../../src/cli/admin/recovery/rewrite.ts';
import { salvageMembers } from '../../../../src/cli/admin/recovery/salvage.ts';
import { describeRewrite } from '../../../../src/cli/members/loss-report.ts';
import { describeSalvage } from '../../../../src/cli/members/salvage-report.ts';
import type { RegisterState } from '../../../../src/protocol/register.ts';
import { fastAcceptBallot } from '../../../../src/protocol/round-zero.ts';
import { openStore } from '../../../../src/store/open.ts';
import type { SqliteStore } from '../../../../src/store/sqlite-store.ts';
import { verifyStore } from '../../../../src/store/verify.ts';
import { retire, whole } from '../../../store/retiring.ts';
import { accepted, change, edit, killedCopyOf, withStore } from '../../../store/world.ts';
import { damageText, without, withoutWatermark } from './damage.ts';
import { LOG, NAMES, onlyStore, openCluster, opIdIn, optionsFor, salvage, saveEach } from './world.ts';

const LOCK = 'stele.lock';
const INDEX_LOG = 'stele-index.sqlite-wal';

/** Makes a store whose file has ten registers, and whose log has the others. */
async function killedStore(): Promise<string> {
  const dataDir = await onlyStore((store) => saveEach(store, NAMES.slice(0, 10)));
  return await withStore(dataDir, async (store) => {
    await saveEach(store, NAMES.slice(10));
    store.noteFollowed('n2', { storeId: 'other', commit: 1 });
    await store.reusableBytes();
    return await killedCopyOf(dataDir);
  });
}

/** Copies the log of a killed store into its file, as SQLite does from time to time. */
const checkpoint = (dataDir: string) => edit(dataDir, 'PRAGMA wal_checkpoint');

function withoutLogAndWatermark(dataDir: string): void {
  withoutWatermark(dataDir);
  without([LOG, INDEX_LOG])(dataDir);
}

function asClosed(dataDir: string): void {
  truncateSync(join(dataDir, LOCK));
  without([INDEX_LOG])(dataDir);
}

async function warningsOf(rewrite: typeof rewriteMembers | typeof salvageMembers, dataDir: string) {
  const warnings: string[] = [];
  const made = await rewrite({ ...(await optionsFor([dataDir])), warn: (line) => warnings.push(line) });
  return { made, warnings };
}

describe('a store that was not closed and has no log', () => {
  test.each<[string, (dataDir: string) => unknown]>([
    ['its lock file', withoutLogAndWatermark],
    ['the log of its index', without([LOG, LOCK])],
    ['its journal', (dataDir) => checkpoint(dataDir).then(() => without([LOCK, INDEX_LOG])(dataDir))],
  ])('is in doubt, if only %s shows that', async (_, copyBadly) => {
    const dataDir = await killedStore();
    await copyBadly(dataDir);
    const log = join(dataDir, LOG);
    const made = await salvage(dataDir);
    expect(made).toMatchObject({ missingLogs: [log], loss: { isNone: false, doubt: { mayBeMore: true, rules: [] } } });
    expect(describeSalvage(made)).toContain(log);
    expect((await verifyStore(dataDir)).missingLog).toBe(log);
    expect(await withStore(dataDir, async ({ missingLog }) => missingLog)).toBe(log);
  });

  test('is only salvaged if it is below its watermark, which changes nothing in it', async () => {
    const dataDir = await killedStore();
    without([LOG])(dataDir);
    await expect(rewriteMembers(await optionsFor([dataDir]))).rejects.toThrow(/-wal is missing.*--salvage/);
    expect(await salvage(dataDir)).toMatchObject({ registers: 10, loss: { isNone: false } });
    await expect(verifyStore(dataDir)).rejects.toThrow('-wal is missing');
  });

  test('is otherwise rewritten with a warning, and stays in doubt for the next command', async () => {
    const dataDir = await killedStore();
    withoutLogAndWatermark(dataDir);
    const { made, warnings } = await warningsOf(rewriteMembers, dataDir);
    expect(made).toMatchObject({ registers: 10, loss: { isNone: false } });
    for (const text of [...warnings, describeRewrite(made)]) expect(text).toContain(join(dataDir, LOG));
    expect(warnings).toHaveLength(1);
    expect((await salvage(dataDir)).loss.isNone).toBe(false);
  });

  test('is not made up for by a copy of what its file has', async () => {
    const dataDir = await killedStore();
    withoutLogAndWatermark(dataDir);
    const copy = await killedCopyOf(dataDir);
    asClosed(copy);
    expect((await rewriteMembers(await optionsFor([dataDir, copy]))).loss.isNone).toBe(false);
  });

  test('casts no doubt on an intact majority', async () => {
    const { from, stores, close } = await openCluster();
    for (const store of stores) await saveEach(store, NAMES.slice(0, 3));
    const killed = await Promise.all(from.map(killedCopyOf));
    await close();
    withoutLogAndWatermark(killed[0] ?? '');
    expect((await salvage(...killed)).loss.isNone).toBe(true);
    expect((await rewriteMembers(await optionsFor(killed))).loss.isNone).toBe(true);
  });

  test.each([rewriteMembers, salvageMembers])('gets a warning if no file shows it: %o', async (rewrite) => {
    const dataDir = await killedStore();
    without([LOG, INDEX_LOG, LOCK])(dataDir);
    for (const _ of ['first', 'again']) {
      expect((await warningsOf(rewrite, dataDir)).warnings).toEqual([expect.stringContaining(LOG)]);
    }
  });
});

test('an empty log is in doubt, unless the store erases and so empties it itself', async () => {
  const emptied = await killedStore();
  truncateSync(join(emptied, LOG));
  const erasing = await onlyStore((store, dataDir) => retire(store, whole('a')).then(() => killedCopyOf(dataDir)));
  await checkpoint(erasing);
  await writeFile(join(erasing, LOG), '');
  expect([(await salvage(emptied)).loss.isNone, (await salvage(erasing)).loss.isNone]).toEqual([false, true]);
});

test('an emptied log of a store that erases is in doubt if it had a vote', async () => {
  const dataDir = await onlyStore((store) => retire(store, whole('a')));
  const killed = await withStore(dataDir, (store) => saveEach(store, ['b']).then(() => killedCopyOf(dataDir)));
  truncateSync(join(killed, LOG));
  expect((await salvage(killed)).loss.isNone).toBe(false);
});

test('a store that was closed after a failure lacks no log, although its identity is behind', async () => {
  const dataDir = await killedStore();
  await checkpoint(dataDir);
  asClosed(dataDir);
  expect(await salvage(dataDir)).toMatchObject({ registers: NAMES.length, missingLogs: [], loss: { isNone: true } });
});

describe('killed stores, each with a damaged block', () => {
  const fastAccepted = (opId: string, incarnation: number): RegisterState => {
    const ballot = fastAcceptBallot('n1', incarnation);
    return {
      promised: ballot,
      accepted: { ballot, proposal: { opId, value: Buffer.from(`<${opId}>`) } },
      decided: false,
    };
  };

  /** Kills all members, and damages the blocks with a text in each. */
  async function salvageKilled({ from, close }: Awaited<ReturnType<typeof openCluster>>, texts: readonly string[]) {
    const killed = await Promise.all(from.map(killedCopyOf));
    await close();
    for (const [at, dataDir] of killed.entries()) {
      // Damage in the log would put everything in doubt. This leaves the files of a member that closed after a failure.
      await checkpoint(dataDir);
      asClosed(dataDir);
      damageText(dataDir, texts[at] ?? '');
    }
    return await salvage(...killed);
  }

  test.each([0, 1])('leave no name in doubt that a majority has voted for, in epoch %i', async (epoch) => {
    const cluster = await openCluster();
    if (epoch > 0) await cluster.enter(epoch);
    const { incarnation } = (cluster.stores[0] as SqliteStore).identity;
    for (const store of cluster.stores) {
      for (const name of NAMES) await store.save([change(name, fastAccepted(name, incarnation))]);
    }
    const made = await salvageKilled(cluster, ['<a.20x>', '<a.25x>', '<a.30x>']);
    expect(made).toMatchObject({ registers: NAMES.length, loss: { doubt: { names: [], unnamed: 3 } } });
    expect(describeSalvage(made)).toContain('probably saved from other stores: no store had more than 40.');
  });

  test('do not settle a name by votes that they may have dropped in a change of members', async () => {
    const cluster = await openCluster(['n1', 'n2', 'n3', 'n4', 'n5']);
    const [stores, minority] = [cluster.stores.slice(0, 3), accepted('<first>', 'first', 9)];
    for (const store of stores.slice(0, 2)) await store.save([change('a', minority)]);
    const dropped = { ...minority, accepted: null };
    for (const store of stores.slice(0, 2))
      await store.save([change('a', dropped, minority), change('b', accepted('<lost>'))]);
    for (const store of stores) await store.enter({ number: 1, replicas: cluster.replicas.slice(0, 3) });
    for (const store of stores) await saveEach(store, ['last']);
    const made = await salvageKilled({ ...cluster, from: cluster.from.slice(0, 3) }, ['<lost>', '<lost>', 'nothing']);
    expect(made.loss.doubt).toMatchObject({ names: ['a'], agreed: ['a'] });
    expect(describeSalvage(made)).toMatch(/probably safe.*:\n {2}a\n/);
  });

  test('do not settle a name by a fast accept that the home has lost, and repeated with another value', async () => {
    const cluster = await openCluster();
    const [n1, n2, n3] = cluster.stores as [SqliteStore, SqliteStore, SqliteStore];
    const earlier = fastAccepted('earlier', n1.identity.incarnation);
    await n1.close();
    const restarted = await openStore({ dataDir: cluster.from[0] ?? '' });
    cluster.stores[0] = restarted;
    const chosen = fastAccepted('chosen', restarted.identity.incarnation);
    for (const store of [n2, n3]) await store.save([change('a', earlier)]);
    await restarted.save([change('a', chosen)]);
    await n2.save([change('a', chosen, earlier)]);
    for (const store of cluster.stores) await saveEach(store, ['last']);
    expect((await salvageKilled(cluster, ['<chosen>', '<chosen>', 'nothing'])).loss.doubt.names).toEqual(['a']);
  });

  test('keep a settled value, although a dropped vote of an earlier epoch has a higher ballot', async () => {
    const cluster = await openCluster();
    const [n1, dropped] = [cluster.stores[0] as SqliteStore, accepted('dropped', 'first', 9)];
    await n1.save([change('a', dropped)]);
    await n1.save([change('a', { ...dropped, accepted: null }, dropped), change('b', accepted('<lost>'))]);
    await cluster.enter(1);
    for (const store of cluster.stores.slice(1)) await store.save([change('a', accepted('chosen', 'second', 1))]);
    for (const store of cluster.stores) await saveEach(store, ['c', 'd', 'last']);
    const made = await salvageKilled(cluster, ['<lost>', '<c>', '<d>']);
    expect([made.loss.doubt.names, await opIdIn(made, 'a')]).toEqual([[], 'second']);
  });
});
