import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { startCluster } from '../support/cluster.ts';
import { rawRead, rawWrite, settleWrite } from '../support/raw.ts';
import { undo } from '../support/undo.ts';

test('a home that wakes to more writes than it has room for refuses none that takes effect', async () => {
  const cluster = await startCluster();
  undo.add(() => cluster.stop());
  await cluster.ready();
  await cluster.kill('n1');
  const home = cluster.start('n1', undefined, ['--setting', 'pendingOperationsMax=2']);
  await expect
    .poll(async () => (await cluster.ready()).filter((one) => one.takesWrites))
    .toMatchObject([{ member: 'n1' }]);
  const { connection } = cluster;
  home.signal('SIGSTOP');
  // NATS shares the writes between the frozen home and its acting leader, and the library repeats those without an answer.
  const registers = createRegisters(connection, { timeoutMs: 20_000, tryTimeoutMs: 300 });
  expect(await registers.write('meanwhile', 'v')).toMatchObject({ outcome: 'won' });
  const names = Array.from({ length: 100 }, (_, index) => `burst.${index}`);
  const writes = names.map((name) => rawWrite(connection, name, 'v', 'op'));
  await Promise.race(writes);
  home.signal('SIGCONT');
  const answers = await Promise.all(writes);
  const refused = names.filter((_, index) => answers[index]?.outcome === 'refused');
  expect(refused.length).toBeGreaterThan(0);
  const patient = createRegisters(connection, { timeoutMs: 60_000 });
  for (const name of refused) expect(await patient.find(name)).toBeUndefined();
});

test('without a majority, writes are unknown and reads unavailable for as long as it lasts', async () => {
  const cluster = await startCluster();
  undo.add(() => cluster.stop());
  await cluster.ready();
  const { connection } = cluster;
  await settleWrite(connection, 'before', 'v', 'op');
  await Promise.all([cluster.kill('n2'), cluster.kill('n3')]);
  await expect.poll(async () => (await cluster.ready(['n1']))[0]?.peers.map(({ up }) => up)).toEqual([false, false]);
  const registers = createRegisters(connection);
  const [failure, ...plain] = await Promise.all([
    registers.write('seats.1A', 'alice', { opId: 'op' }).catch((error: unknown) => error),
    rawWrite(connection, 'seats.1B', 'bob', 'op'),
    rawRead(connection, 'seats.1C'),
    rawWrite(connection, 'before', 'other', 'late'),
  ]);
  expect(failure).toMatchObject({
    code: 'STELE_UNKNOWN',
    message: expect.stringMatching(/no majority/i),
  });
  expect(plain.map(({ outcome }) => outcome)).toEqual(['unknown', 'unavailable', 'lost']);
  cluster.start('n2');
  expect(await registers.write('seats.1A', 'alice', { opId: 'op', timeoutMs: 20_000 })).toMatchObject({
    outcome: 'won',
  });
});
