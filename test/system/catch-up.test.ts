import { afterAll, beforeAll, expect, test } from 'vitest';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { reportOf } from '../../src/cli/status/report.ts';
import { createRegisters } from '../../src/client/index.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { fill } from '../support/fill.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
});
afterAll(() => cluster?.stop());

test('a member that was down for ten thousand writes holds them all soon after its start, without a client', {
  timeout: 240_000,
}, async () => {
  const registers = createRegisters(cluster.connection, { timeoutMs: 30_000 });
  const names = Array.from({ length: 10_000 }, (_, at) => `missed.${at}`);
  await cluster.kill('n3');
  await fill(registers, names);

  cluster.start('n3');
  await cluster.ready();
  const lag = async () =>
    reportOf(await gatherStatus(cluster.connection, 1_000)).members.find(({ member }) => member === 'n3')?.lag;
  await expect.poll(lag, { timeout: 120_000, interval: 200 }).toBe(0);

  await cluster.kill('n1');
  for await (const { name, value } of registers.readMany(names)) expect(value).toBe(name);
});
