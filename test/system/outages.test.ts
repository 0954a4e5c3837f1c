import { afterAll, beforeAll, expect, test } from 'vitest';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { type Cluster, exitOf, startCluster } from '../support/cluster.ts';
import { rawRead, rawWrite, settleRead, settleWrite } from '../support/raw.ts';

let cluster: Cluster;

beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
});

afterAll(() => cluster?.stop());

test('two of three down: unknown and unavailable, settled by the same operation id when they return', {
  timeout: 60_000,
}, async () => {
  await cluster.kill('n2');
  await cluster.kill('n3');
  const write = await rawWrite(cluster.connection, 'outage.1', 'first', 'op-1');
  expect(write).toMatchObject({ outcome: 'unknown', code: '504', value: '' });
  expect(await rawRead(cluster.connection, 'outage.1')).toMatchObject({ outcome: 'unavailable', code: '504' });
  cluster.start('n2');
  cluster.start('n3');
  await cluster.ready();
  expect(await settleWrite(cluster.connection, 'outage.1', 'first', 'op-1')).toMatchObject({ outcome: 'won' });
  expect(await settleWrite(cluster.connection, 'outage.1', 'second', 'op-2')).toMatchObject({
    outcome: 'lost',
    value: 'first',
    code: '409',
  });
  expect(await settleRead(cluster.connection, 'outage.1')).toMatchObject({ outcome: 'decided', value: 'first' });
});

test('a restart of the NATS server: members reconnect by themselves, and nothing is lost', {
  timeout: 60_000,
}, async () => {
  await settleWrite(cluster.connection, 'nats.1', 'before', 'op-before');
  await cluster.restartNats();
  await cluster.ready();
  expect(await settleRead(cluster.connection, 'nats.1')).toMatchObject({ outcome: 'decided', value: 'before' });
  expect(await settleWrite(cluster.connection, 'nats.2', 'after', 'op-after')).toMatchObject({ outcome: 'won' });
  expect(cluster.process('n1').log()).toContain('lost the connection to NATS');
});

test('SIGTERM under load: the member finishes what is under way and leaves with exit code 0', async () => {
  const settings = ['operationTimeoutMs', 'drainTimeoutMs', 'peerSilentMs'].map((name) => `${name}=60000`);
  await cluster.kill('n1');
  const leaving = cluster.start('n1', undefined, ['--setting', settings.join()]);
  const leadership = async () =>
    (await cluster.ready()).flatMap(({ member, takesWrites }) => (takesWrites ? member : []));
  await expect.poll(leadership).toEqual(['n1']);
  const statusOfN1 = async () => (await gatherStatus(cluster.connection, 300)).find(({ member }) => member === 'n1');

  // While the others are frozen, no write can end. Each is sent once, so only n1 can answer it.
  const others = ['n2', 'n3'].map(cluster.process);
  for (const other of others) other.signal('SIGSTOP');
  const writes = Array.from({ length: 200 }, (_, index) =>
    cluster.connection
      .request(`register.write.drain.${index}`, 'v', { timeout: 60_000 })
      .then(({ headers }) => headers?.get('Register-Outcome'), String),
  );
  await expect.poll(async () => (await statusOfN1())?.pending).toBeGreaterThanOrEqual(writes.length);
  leaving.signal('SIGTERM');
  // Its service takes no more requests.
  await expect.poll(statusOfN1).toBeUndefined();
  for (const other of others) other.signal('SIGCONT');

  expect(await Promise.all(writes)).toEqual(writes.map(() => 'won'));
  expect(await exitOf(leaving)).toBe(0);
  cluster.start('n1');
  await cluster.ready();
});
