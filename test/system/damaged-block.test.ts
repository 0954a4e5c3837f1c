import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createRegisters } from '../../src/client/index.ts';
import { openStore } from '../../src/store/open.ts';
import { run } from '../cli/support.ts';
import { BALLAST, damageOldBlock, OLD_VALUE } from '../store/old-damage.ts';
import { type Cluster, exitOf, startCluster } from '../support/cluster.ts';

const AT_ONCE = 20;

async function fill(cluster: Cluster): Promise<void> {
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  await registers.write('old', OLD_VALUE.toString());
  const value = BALLAST.value.toString();
  for (let from = 0; from < BALLAST.registers; from += AT_ONCE) {
    await Promise.all(Array.from({ length: AT_ONCE }, (_, at) => registers.write(`ballast.${from + at}`, value)));
  }
  // The members have compared their journals once each has done so after the last write.
  const writtenMs = performance.now();
  const haveCompared = async () => {
    const sinceMs = performance.now() - writtenMs - 2_000;
    return (await cluster.ready()).every(({ behindMs }) => behindMs !== null && behindMs < sinceMs);
  };
  await expect.poll(haveCompared).toBe(true);
}

test('a member with an old damaged block keeps the majority up while a lost disk is replaced', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.stop());
  const stele = (...args: readonly string[]) => run(args, { env: { STELE_NATS: cluster.url } });
  await cluster.ready();
  await fill(cluster);

  cluster.process('n2').signal('SIGTERM');
  await exitOf(cluster.process('n2'));
  await damageOldBlock(cluster.dataDir('n2'));
  const damaged = cluster.start('n2');
  await cluster.ready();
  // The scan saves its position when it finds damage.
  await expect.poll(() => existsSync(join(cluster.dataDir('n2'), 'stele-scan.json'))).toBe(true);

  await cluster.kill('n1');
  await rm(cluster.dataDir('n1'), { recursive: true });
  const backup = stele('backup', `${cluster.dataDir('n2')}.backup`, '--member', 'n2');
  expect(await stele('init', '--learner', '--id', 'n1', '--data', cluster.dataDir('n1'))).toMatchObject({ code: 0 });
  cluster.start('n1');
  await expect.poll(async () => (await cluster.ready(['n3']))[0]?.learners).toHaveLength(1);
  // The learner cannot compare a majority of the journals, so the command waits for its timeout before it begins.
  const replaced = await stele('members', 'replace', 'n1', '--timeout', '10000');
  expect(replaced.code, replaced.stderr).toBe(0);
  await expect.poll(async () => (await cluster.ready()).map(({ epoch }) => epoch)).toEqual([1, 1, 1]);
  expect(await backup).toMatchObject({ code: 3, stderr: expect.stringContaining('did not send its journal') });

  await cluster.kill('n3');
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  expect(await registers.write('new', 1)).toMatchObject({ outcome: 'won' });
  damaged.signal('SIGTERM');
  expect(await exitOf(damaged), damaged.log()).toBe(0);
  cluster.start('n3');
  await cluster.ready(['n1', 'n3']);
  expect((await registers.read('old')) === OLD_VALUE.toString()).toBe(true);

  const store = await openStore({ dataDir: cluster.dataDir('n2') });
  const states = await store.load(['ballast.500', 'new']).finally(() => store.close());
  expect([...states.keys()]).toEqual(['ballast.500', 'new']);
}, 360_000);
