import type { NatsConnection } from 'nats';
import { expect, onTestFinished, test } from 'vitest';
import { permissionsOf } from '../../../src/node/nats/denials.ts';
import { run } from '../../cli/support.ts';
import { Embedding, LASTING, troublesIn } from '../../support/embedding.ts';
import { settleRead, settleWrite } from '../../support/raw.ts';

const ALL = '$RETIRE.register.@.>';
const CLIENTS = { earlier: ['register.>', '_register.>', '$SRV.>'], scoped: ['$RETIRE.register.@.orders.>'] };

/** Starts a member with some permissions, and writes `orders.1` and `users.1`. The user `admin` may do everything. */
async function begin(permissions: object = permissionsOf('n1')) {
  const clients = Object.entries(CLIENTS).map(([user, publish]) => ({ user, permissions: { publish } }));
  const users = [{ user: 'admin' }, { user: 'n1', permissions }, ...clients].map((one) => ({ ...one, password: 'p' }));
  const embedding = await Embedding.begin({ config: `authorization { users = ${JSON.stringify(users)} }` });
  onTestFinished(() => embedding.end());
  const connect = (user: string) => embedding.connect({ ...LASTING, user, pass: 'p' });
  const [admin, host] = [await connect('admin'), await connect('n1')];
  const { node, events } = await embedding.node(host);
  for (const name of ['orders.1', 'users.1']) await settleWrite(admin, name, '{}', 'op');
  await host.flush();
  const stele = (user: string, ...args: string[]) =>
    run([...args, '--user', user, '--nats', embedding.server.url], { env: { STELE_NATS_PASSWORD: 'p' } });
  return { connect, stele, admin, host, node, events };
}

/** Returns the outcome of a request to retire a name, or the code of the error of NATS. */
function retire(connection: NatsConnection, name: string): Promise<string> {
  return connection.request(`$RETIRE.register.@.${name}`, '{}', { timeout: 30_000 }).then(
    (reply) => reply.json<{ outcome: string }>().outcome,
    ({ code }: { code: string }) => code,
  );
}

test('the permissions for a prefix do not include retiring, and it can be permitted for one scope', async () => {
  const { connect, stele, admin } = await begin();
  const [earlier, scoped] = [await connect('earlier'), await connect('scoped')];
  expect(await retire(earlier, 'users.1')).toBe('PERMISSIONS_VIOLATION');
  for (const name of ['users.1', 'orders']) expect(await retire(scoped, name)).toBe('PERMISSIONS_VIOLATION');
  await expect.poll(() => retire(scoped, 'orders.1')).toBe('retired');
  const uncounted = await stele('scoped', 'retire', 'orders.2', '--yes', '--timeout', '30000');
  expect(uncounted).toMatchObject({ code: 0, stderr: expect.stringContaining('they are not counted') });
  expect(await settleRead(admin, 'users.1')).toMatchObject({ value: '{}' });
});

test('a user that may only retire can set a mark and stop it', async () => {
  const { stele } = await begin();
  for (const keep of ['7d', 'forever']) {
    const result = await stele('scoped', 'retire', 'orders.pay', '--keep', keep, '--yes', '--timeout', '30000');
    expect(result).toMatchObject({ code: 0 });
  }
});

test('an answer cannot pass for a request to retire', async () => {
  const { connect, admin, node } = await begin({});
  const seen: string[] = [];
  admin.subscribe(ALL, { callback: (_, { subject }) => void seen.push(subject) });
  await admin.flush();
  const earlier = await connect('earlier');
  const reply = '$RETIRE.register.@.users';
  earlier.publish('register.read.users.1', '', { reply });
  earlier.publish('register.write.users.1', 'x', { reply });
  earlier.publish('_register.n1.pull', '{"commit":0,"retirements":true}', { reply });
  earlier.publish('_register.n1.members.change', '', { reply });
  await settleRead(earlier, 'users.1');
  // The answer of another service has no reply subject, and a delivery of JetStream has one for its acknowledgement.
  admin.publish('$RETIRE.register.@.users.1', '{}');
  admin.publish('$RETIRE.register.@.users.1', '{}', { reply: '$JS.ACK.stream.consumer.1' });
  await expect.poll(() => retire(admin, 'orders')).toBe('retired');
  expect(seen).not.toContain(reply);
  expect(node.status().retirement).toMatchObject({ rules: 1 });
  expect(await settleRead(admin, 'users.1')).toMatchObject({ value: '{}' });
});

test('a member with the permissions of 0.1.4 serves, reports nothing, and leaves its connection open', async () => {
  const { publish, subscribe } = permissionsOf('n1');
  const { stele, admin, host, node, events } = await begin({
    publish,
    subscribe: subscribe.filter((one) => one !== ALL),
  });
  expect(await retire(admin, 'orders')).toBe('503');
  const stderr = expect.stringContaining(`permission to subscribe to ${ALL}`);
  await expect
    .poll(() => stele('admin', 'retire', 'orders', '--yes', '--timeout', '500'))
    .toMatchObject({ code: 3, stderr });
  expect(await settleWrite(admin, 'orders.2', 'v', 'op')).toMatchObject({ outcome: 'won' });
  expect(troublesIn(events)).toEqual([]);
  await node.drain();
  expect(host.isClosed()).toBe(false);
});
