import { createInbox, headers } from 'nats';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { startCluster } from '../support/cluster.ts';
import { rawRead, rawWrite, settleWrite } from '../support/raw.ts';
import { undo } from '../support/undo.ts';

const WAIT = { timeout: 20_000 };

test('the home is frozen: whoever takes its writes gets those too that NATS still gives to it', async () => {
  const cluster = await startCluster();
  undo.add(() => cluster.stop());
  await cluster.ready();
  await settleWrite(cluster.connection, 'before', 'v', 'op');
  cluster.process('n1').signal('SIGSTOP');
  await settleWrite(cluster.connection, 'handover', 'v', 'op');
  // The connection of n1 stays open. Of those that have an operation id none may be left to it, though sent once.
  await expect
    .poll(async () => {
      const writes = Array.from({ length: 20 }, () => crypto.randomUUID());
      const answers = await Promise.all(writes.map((id) => rawWrite(cluster.connection, `once.${id}`, 'v', id)));
      return new Set(answers.map(({ outcome }) => outcome));
    }, WAIT)
    .toEqual(new Set(['won']));
  // Nor is any read.
  await expect
    .poll(async () => {
      const answers = await Promise.all(Array.from({ length: 20 }, () => rawRead(cluster.connection, 'before')));
      return new Set(answers.map(({ outcome }) => outcome));
    }, WAIT)
    .toEqual(new Set(['decided']));
  const registers = createRegisters(cluster.connection, { timeoutMs: 1_000 });
  const together = Array.from({ length: 50 }, (_, index) => registers.write(`together.${index}`, index));
  for (const { outcome } of await Promise.all(together)) expect(outcome).toBe('won');
  // Once it is back it finds what it was sent meanwhile, and changes nothing.
  cluster.process('n1').signal('SIGCONT');
  await cluster.ready();
  expect(await settleWrite(cluster.connection, 'together.7', 'other', 'late')).toMatchObject({
    outcome: 'lost',
    value: '7',
  });
});

test('a home that wakes to more writes than it has room for refuses none that its stand-in has written', async () => {
  const cluster = await startCluster();
  undo.add(() => cluster.stop());
  await cluster.ready();
  await cluster.kill('n1');
  const home = cluster.start('n1', undefined, ['--setting', 'pendingOperationsMax=2']);
  await expect
    .poll(async () => (await cluster.ready()).filter((one) => one.takesWrites), WAIT)
    .toMatchObject([{ member: 'n1' }]);
  const { connection } = cluster;
  const outcomesOfBurst = async () => {
    const ids = Array.from({ length: 20 }, () => crypto.randomUUID());
    const answers = await Promise.all(ids.map((id) => rawWrite(connection, `burst.${id}`, 'v', id)));
    return new Set(answers.map(({ outcome }) => outcome));
  };
  home.signal('SIGSTOP');
  await expect.poll(outcomesOfBurst, WAIT).toEqual(new Set(['won']));
  // Each write is answered twice: by the stand-in, and by the member that NATS chose for it.
  const outcomes: unknown[] = [];
  const reply = createInbox();
  connection.subscribe(reply, { callback: (_, answer) => outcomes.push(answer.headers?.get('Register-Outcome')) });
  const id = headers();
  id.set('Register-Op-Id', 'op');
  for (let at = 0; at < 100; at += 1) connection.publish(`register.write.covered.${at}`, 'v', { reply, headers: id });
  await expect.poll(() => outcomes.length, WAIT).toBeGreaterThanOrEqual(100);
  home.signal('SIGCONT');
  await expect.poll(() => outcomes.length, WAIT).toBe(200);
  expect(outcomes.filter((outcome) => outcome !== 'won' && outcome !== 'unknown')).toEqual([]);
  // Alone in charge again, it refuses as before.
  await expect.poll(outcomesOfBurst, WAIT).toContain('refused');
});
