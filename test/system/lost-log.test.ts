import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { startCluster } from '../support/cluster.ts';
import { longTest } from '../support/long.ts';
import { undo } from '../support/undo.ts';

/** Starts three members, wins some registers, and deletes every log. */
async function clusterWithoutLogs() {
  const cluster = await startCluster();
  undo.add(() => cluster.stop());
  await cluster.ready();
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const names = Array.from({ length: 20 }, (_, at) => `before.${at}`);
  for (const name of names) await registers.write(name, 'first');
  for (const dataDir of cluster.members.map(cluster.dataDir)) {
    for (const name of readdirSync(dataDir)) if (name.endsWith('-wal')) rmSync(join(dataDir, name));
  }
  const restartAndWriteAgain = async () => {
    for (const member of cluster.members) cluster.start(member);
    await cluster.ready();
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

longTest('no register is won again if all members are killed at the first write without their logs', async () => {
  const { cluster, restartAndWriteAgain } = await clusterWithoutLogs();
  const hasty = createRegisters(cluster.connection, { timeoutMs: 3_000 });
  await hasty.write('after', 'first').catch(() => undefined);
  await Promise.all(cluster.members.map(cluster.kill));
  expect(new Set(await restartAndWriteAgain())).toEqual(new Set(['lost: first']));
});
