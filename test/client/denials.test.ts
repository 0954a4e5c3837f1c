import { connect } from 'nats';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { startServiceWorld } from '../support/service-world.ts';
import { undo } from '../support/undo.ts';

const user = (publish: string) =>
  `no_auth_user: all
  authorization: { users: [
    { user: all, password: p }
    { user: client, password: p, permissions: { publish: { ${publish} } } }
  ] }`;

/** A service, and registers of a client that may publish so. */
async function worldWith(publish: string, tryTimeoutMs = 180_000) {
  const world = await startServiceWorld({ config: user(publish) });
  undo.add(() => world.close());
  const connection = await connect({ servers: world.server.url, user: 'client', pass: 'p' });
  undo.add(() => connection.close());
  return { world, connection, registers: createRegisters(connection, { timeoutMs: 4 * tryTimeoutMs, tryTimeoutMs }) };
}

const outcomeOf = (write: Promise<{ outcome: string }>) =>
  write.then(
    ({ outcome }) => outcome,
    (error: { code: string; status?: number }) => `${error.code} ${error.status}`,
  );

test.each([['orders.1', 'orders.2'], ['solo']])(
  'a write that was under way when NATS denied another one on its subject (%s) is not told that it was not written',
  async (...names) => {
    const { world, connection, registers } = await worldWith('deny: ["other"]', 500);
    const writeAll = () => names.map((name) => outcomeOf(registers.write(name, 1)));
    world.member.writeMs = 300;
    // A busy machine may repeat an operation.
    const operations = () => new Set(world.member.writes.map(({ opId }) => opId)).size;
    const before = writeAll();
    await expect.poll(operations).toBe(names.length);
    await world.server.reload(user('deny: ["register.write.>", "register.batch.>", "probe"]'));
    const isDenied = () => connection.request('probe').catch(({ code }) => code);
    await expect.poll(isDenied).toBe('PERMISSIONS_VIOLATION');
    const after = writeAll();
    const outcomes = await Promise.all([...before, ...after]);
    // The members have the first ones; whether the client hears of it is up to who was denied.
    for (const outcome of outcomes.slice(0, names.length))
      expect(['won', 'STELE_UNKNOWN undefined']).toContain(outcome);
    expect(operations()).toBe(names.length);
  },
);

test('writes that are all denied are all refused, however many are out together', async () => {
  const { registers } = await worldWith('deny: ["register.write.>", "register.batch.>"]');
  const again = Array(5).fill('solo');
  const many = Array.from({ length: 2_500 }, (_, index) => `orders.${index}`);
  const outcomes = await Promise.all([...again, ...many].map((name) => outcomeOf(registers.write(name, 1))));
  expect(new Set(outcomes)).toEqual(new Set(['STELE_REFUSED 403']));
});

test('writes whose batches alone are denied are written one by one', async () => {
  const { registers } = await worldWith('deny: ["register.batch.>"]');
  const many = Array.from({ length: 2_500 }, (_, index) => `orders.${index}`);
  const outcomes = await Promise.all(many.map((name) => outcomeOf(registers.write(name, 1))));
  expect(new Set(outcomes)).toEqual(new Set(['won']));
});
