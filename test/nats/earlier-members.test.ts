import { readFileSync } from 'node:fs';
import { connect, type NatsConnection } from 'nats';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { NatsTransport } from '../../src/nats/transport.ts';
import type { PeerMessage, Presence } from '../../src/ports.ts';
import { type NatsServer, startNatsServer } from '../support/nats-server.ts';

/** What the service of n2 answered in each release, with the first of its endpoints. */
const STATISTICS: Readonly<Record<string, unknown>> = JSON.parse(
  readFileSync(new URL('../compatibility/recorded/statistics.json', import.meta.url), 'utf8'),
);
const EARLIER = ['38a8a40', '52e306d', '1f05689'];

let server: NatsServer;
let connection: NatsConnection;
beforeEach(async () => {
  server = await startNatsServer();
  connection = await connect({ servers: server.url });
});
afterEach(async () => {
  await connection.close();
  await server.stop();
});

const sender = {
  cluster: 'stele',
  member: 'n1',
  storeId: 's',
  epoch: 0,
  incarnation: 1,
  session: 'here',
  commits: 0,
};
const hello = { credentials: sender, members: ['n1', 'n2', 'n3'], enrolled: false, remembers: [] };
const joining: Presence = { type: 'presence', sender, hello, stage: 'joining' };

/** A service answers as a member of some release; another member announces itself. */
async function announceBeside(release: string, prefix = 'register') {
  let asked = 0;
  connection.subscribe('$SRV.STATS.register', {
    callback: (_, message) => {
      asked += 1;
      message.respond(JSON.stringify(STATISTICS[release]));
    },
  });
  const transport = new NatsTransport({
    connection,
    prefix,
    member: 'n1',
    members: hello.members,
    session: 'here',
  });
  transport.serve(() => undefined);
  const found: PeerMessage[] = [];
  transport.announce(joining, (answer) => found.push(answer));
  return { transport, found, asked: () => asked };
}

test.each(EARLIER)('a member of %s is found, though neither reads the messages of the other', async (release) => {
  const { found } = await announceBeside(release);
  await expect.poll(() => found).toHaveLength(1);
  expect(found[0]).toMatchObject({
    type: 'presence',
    sender: { cluster: 'stele', member: 'n2', incarnation: 1 },
    hello: {
      members: ['n1', 'n2', 'n3'],
      remembers: [{ member: 'n1' }, { member: 'n3' }],
    },
    stage: 'serving',
    isEarlier: true,
  });
});

test.each([
  ['one whose messages are read', '60744a5', 'register'],
  ['one on another prefix', '38a8a40', 'elsewhere'],
])('%s is not reported', async (_, release, prefix) => {
  const { found, asked } = await announceBeside(release, prefix);
  await expect.poll(asked).toBe(1);
  await connection.flush();
  expect(found).toEqual([]);
});

test('the question is asked again when a member of an earlier release says hello', async () => {
  const { found, asked } = await announceBeside('38a8a40');
  await expect.poll(() => found).toHaveLength(1);
  const greeting = setInterval(() => connection.publish('_register.n1.hello', 'as members of that release do'), 100);
  await expect.poll(asked).toBe(2);
  clearInterval(greeting);
  await expect.poll(() => found).toHaveLength(2);
});

test('a member of the first release is heard that has no member of the same name', async () => {
  const { found, asked } = await announceBeside('38a8a40');
  await expect.poll(() => found).toHaveLength(1);
  const greeting = setInterval(() => connection.publish('_register.m2.hello', 'as m1 does'), 100);
  await expect.poll(asked).toBe(2);
  clearInterval(greeting);
});

test('a member that may not ask says so once, and only if an earlier release is there', async () => {
  const permissions = JSON.stringify({ publish: ['_register.>'], subscribe: ['_register.>'] });
  const users = `{ user: n1, password: n1, permissions: ${permissions} }, { user: old, password: old }`;
  const secured = await startNatsServer({ config: `authorization { users = [${users}] }` });
  const own = await connect({ servers: secured.url, user: 'n1', pass: 'n1' });
  const other = await connect({ servers: secured.url, user: 'old', pass: 'old' });
  const reasons: (string | undefined)[] = [];
  const options = { member: 'n1', members: hello.members, session: 'here' };
  const transport = new NatsTransport({
    ...options,
    connection: own,
    onGarbage: ({ reason }) => reasons.push(reason),
  });
  transport.serve(() => undefined);
  transport.announce(joining, () => undefined);
  await own.flush();
  expect(reasons).toEqual([]);
  const greeting = setInterval(() => other.publish('_register.n1.hello'), 100);
  await expect.poll(() => reasons.length).toBeGreaterThan(2);
  clearInterval(greeting);
  expect(reasons.filter((reason) => reason !== undefined)).toEqual([expect.stringContaining('$SRV.STATS.register')]);
  await Promise.all([own.close(), other.close()]);
  await secured.stop();
});
