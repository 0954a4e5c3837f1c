import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { startCluster } from '../support/cluster.ts';
import { longTest } from '../support/long.ts';
import { undo } from '../support/undo.ts';

const SERVING = '"state":"serving"';
const LOST_VOTES = 'stele.sqlite-wal is missing';

/** Starts three members, wins some registers, and deletes every log. */
async function clusterWithoutLogs(frozen?: string) {
  const cluster = await startCluster();
  undo.add(() => cluster.stop());
  await cluster.ready();
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const names = Array.from({ length: 20 }, (_, at) => `before.${at}`);
  for (const name of names) await registers.write(name, 'first');
  if (frozen !== undefined) cluster.process(frozen).signal('SIGSTOP');
  for (const dataDir of cluster.members.map(cluster.dataDir)) {
    for (const name of readdirSync(dataDir)) if (name.endsWith('-wal')) rmSync(join(dataDir, name));
  }
  const restartAndWriteAgain = async (refusedMax = 0) => {
    const started = cluster.members.map((member) => cluster.start(member));
    const logged = (text: string) => started.filter(({ log }) => log().includes(text)).length;
    await expect.poll(() => logged(SERVING) + logged(LOST_VOTES)).toBe(started.length);
    expect(logged(LOST_VOTES)).toBeLessThanOrEqual(refusedMax);
    const results = await Promise.all(names.map((name) => registers.write(name, 'second')));
    return results.map(({ outcome, value }) => `${outcome}: ${value}`);
  };
  return { cluster, restartAndWriteAgain };
}

test('members whose logs are deleted stop, and no register is won again', async () => {
  const { cluster, restartAndWriteAgain } = await clusterWithoutLogs();
  for (const { log, exit } of cluster.members.map(cluster.process)) {
    await expect.poll(log, { timeout: 30_000 }).toContain('stele.sqlite-wal was deleted or moved');
    expect(await exit).toBe(1);
  }
  expect(new Set(await restartAndWriteAgain())).toEqual(new Set(['lost: first']));
});

/** A write waits only for a majority. The third member may be killed before it can notice, and is then refused. */
async function killAtFirstWrite(frozen?: string) {
  const { cluster, restartAndWriteAgain } = await clusterWithoutLogs(frozen);
  const hasty = createRegisters(cluster.connection, { timeoutMs: 3_000 });
  await hasty.write('after', 'first').catch(() => undefined);
  await Promise.all(cluster.members.map(cluster.kill));
  return { cluster, outcomes: new Set(await restartAndWriteAgain(1)) };
}

longTest('no register is won again if all members are killed at the first write without their logs', async () => {
  expect((await killAtFirstWrite()).outcomes).toEqual(new Set(['lost: first']));
});

longTest('a member that is killed before it can notice its lost log is refused, and the others serve', async () => {
  const { cluster, outcomes } = await killAtFirstWrite('n2');
  expect(outcomes).toEqual(new Set(['lost: first']));
  expect(cluster.process('n2').log()).toContain(LOST_VOTES);
});

test('a killed member whose log is deleted does not help a member that was away to a second value', async () => {
  const cluster = await startCluster();
  undo.add(() => cluster.stop());
  await cluster.ready();
  await cluster.kill('n3');
  // A stop copies the log into the file, so n1 will lack nothing that n3 knows of.
  cluster.process('n1').signal('SIGTERM');
  await cluster.process('n1').exit;
  cluster.start('n1');
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  await registers.write('owner', 'first');
  await Promise.all(['n1', 'n2'].map(cluster.kill));
  for (const name of ['stele.sqlite-wal', 'stele-index.sqlite-wal']) rmSync(join(cluster.dataDir('n1'), name));
  const [n1] = ['n1', 'n3'].map((member) => cluster.start(member));
  await expect.poll(() => n1?.log()).toMatch(new RegExp(`${SERVING}|RUNBOOK.md#a--wal-file-is-deleted`));
  const second = registers.write('owner', 'second');
  if (!n1?.log().includes(SERVING)) cluster.start('n2');
  expect(await second).toMatchObject({ outcome: 'lost', value: 'first' });
  expect(await n1?.exit).toBe(4);
});
