import { afterEach, expect, test } from 'vitest';
import { denialOf, permissionsOf } from '../../../src/node/nats/denials.ts';
import { Embedding, LASTING, troublesIn } from '../../support/embedding.ts';
import { unhurried } from '../../support/patient.ts';
import { rawRead, settleWrite } from '../../support/raw.ts';

let embedding: Embedding | undefined;

afterEach(() => embedding?.end());

const ADMIN = '{ user: admin, password: admin }';

/** A server with one user for the member, and one who may do everything. */
function configOf(permissions: string): string {
  return `authorization { users = [ ${ADMIN}, { user: member, password: member, permissions: { ${permissions} } } ] }`;
}

/** All permissions that n1 needs, but for one. */
function needed(except?: string): string {
  const { publish, subscribe } = permissionsOf('n1');
  if (except !== undefined && !publish.includes(except)) throw new Error(`no member needs to publish to ${except}`);
  const allowed = publish.filter((subject) => subject !== except);
  return `publish: ${JSON.stringify(allowed)}, subscribe: ${JSON.stringify(subscribe)}`;
}

async function begin(permissions: string, members = ['n1']) {
  embedding = await Embedding.begin({ config: configOf(permissions), members });
  const client = await embedding.connect({ ...LASTING, user: 'admin', pass: 'admin' });
  const nats = await embedding.connect({ ...LASTING, user: 'member', pass: 'member' });
  return { client: unhurried(client), ...(await embedding.node(nats)) };
}

test('a member with the permissions that it needs serves, publishes and says nothing', async () => {
  const { client, events } = await begin(needed());
  const published: string[] = [];
  client.subscribe('register.decided.>', { callback: (_, { subject }) => void published.push(subject) });
  expect(await settleWrite(client, 'permitted', 'v', 'op')).toMatchObject({ outcome: 'won' });
  expect(await rawRead(client, 'permitted')).toMatchObject({ outcome: 'decided', value: 'v' });
  const batch = JSON.stringify([{ register: 'permitted.too', value: 1 }]);
  const written = await client.request('register.batch.write.permitted', batch);
  expect(written.json()).toMatchObject([{ outcome: 'won' }]);
  const read = await client.request('register.batch.read.permitted', batch.replace(',"value":1', ''));
  expect(read.json()).toMatchObject([{ outcome: 'decided', value: 1 }]);
  await expect.poll(() => published).toEqual(['register.decided.permitted', 'register.decided.permitted.too']);
  const status = await client.request('$SRV.STATS.register');
  expect(status.string()).toContain('"state":"serving"');
  expect(troublesIn(events)).toEqual([]);
});

test('one that may neither ask for statistics nor subscribe to its inbox misses nothing', async () => {
  const { client, events } = await begin(needed('$SRV.STATS.register').replace('"_INBOX.n1.>",', ''));
  expect(await settleWrite(client, 'a', 'v', 'op')).toMatchObject({ outcome: 'won' });
  expect(troublesIn(events)).toEqual([]);
});

test('one that may not publish decisions says so, once, and serves', async () => {
  const { client, events } = await begin(needed('register.decided.>'));
  for (const name of ['a', 'b', 'c', 'd']) {
    expect(await settleWrite(client, `denied.${name}`, 'v', name)).toMatchObject({ outcome: 'won' });
  }
  await expect.poll(() => troublesIn(events)).toHaveLength(1);
  expect(troublesIn(events)[0]).toMatch(
    /publish to register\.decided\.denied\.a\b.*are not published.*registers keep them/,
  );
});

test('one that may not hear the others says so, and not to start them', async () => {
  const { events } = await begin(`subscribe: ["register.>", "$SRV.>", "_register.n1.status.get"], publish: [">"]`, [
    'n1',
    'n2',
    'n3',
  ]);
  await expect
    .poll(() => troublesIn(events).join())
    .toMatch(/subscribe to _register\.n1\..*receives no messages from other members/);
  await new Promise((resolve) => setTimeout(resolve, 4_500));
  expect(troublesIn(events).join()).not.toContain('start them');
});

test('one that may not be asked by clients stops, and names what it needs', async () => {
  const { node, events } = await begin(`subscribe: ["_register.>", "$SRV.>"], publish: [">"]`);
  await expect(node.done).rejects.toMatchObject({
    code: 'STELE_SERVICE_STOPPED',
    message: expect.stringMatching(
      /register\.write.*must be able to publish to _register\.\*\.\*\.\*\.n1, .* subscribe to _register\.n1\.>/,
    ),
  });
  expect(troublesIn(events).join()).toContain('Clients cannot reach this member');
});

test('a subscription between members that is denied is made again once it is permitted', async () => {
  const denied = configOf(`subscribe: ["register.>", "$SRV.>", "_register.n1.status.get"], publish: [">"]`);
  embedding = await Embedding.begin({ config: denied });
  const client = await embedding.connect({ ...LASTING, user: 'admin', pass: 'admin' });
  const { events } = await embedding.node(await embedding.connect({ ...LASTING, user: 'member', pass: 'member' }));
  await expect.poll(() => troublesIn(events).join()).toContain('receives no messages from other members');
  await embedding.server.reload(configOf(needed()));
  const heartbeat = () =>
    client
      .request('_register.n1.member.nonsense.n2', 'x', { timeout: 300 })
      .catch((error: { code?: string }) => error.code);
  // Nobody answers nonsense; that it is heard shows in that NATS no longer says that nobody is there.
  await expect.poll(heartbeat, { interval: 200 }).toBe('TIMEOUT');
});

test.each([
  ['publish', 'register.decided.a.b', 'not published'],
  ['publish', '_register.@.cluster.hello.n1', 'cannot send messages to other members'],
  ['publish', '_INBOX.abc.1', 'client gets no answer'],
  ['publish', 'replies.of.mine', 'client gets no answer'],
  ['publish', '_R_.abc.1', 'Clients of an account that imports the service'],
  ['publish', '$JS.API.STREAM.LIST', 'has mirrors'],
  ['publish', '$JS.API.STREAM.MSG.GET.register_decided', 'has mirrors'],
  ['subscribe', '_register.n1.member.*.*', 'receives no messages from other members'],
  ['subscribe', '_register.n1.session.>', 'receives no messages from other members'],
  ['subscribe', '_register.n1.status.get', 'Clients cannot reach'],
  ['subscribe', 'register.write.>', 'Clients cannot reach'],
  ['subscribe', '_INBOX.n1.abc.*', 'no answers to its own requests'],
  ['subscribe', '$SRV.PING', 'do not show this member'],
] as const)('to %s %s means for a member: %s', (operation, subject, effect) => {
  expect(denialOf({ operation, subject }, 'n1')?.effect).toContain(effect);
});

test('a member that may not ask for a stream of decisions misses nothing without one', () => {
  expect(denialOf({ operation: 'publish', subject: '$JS.API.STREAM.INFO.register_decided' }, 'n1')).toBeUndefined();
});

test('what a host may not subscribe to is no business of the member', () => {
  expect(denialOf({ operation: 'subscribe', subject: 'orders.>' }, 'n1')).toBeUndefined();
});
