import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { makeLearner } from '../../src/cli/admin/change/learner.ts';
import { askForStatus, gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { parseAccess } from '../../src/cli/connect/access.ts';
import { connectMember } from '../../src/cli/connect/connection.ts';
import { createRegisters } from '../../src/index.ts';
import { createNode, initStore, type MemberEvent } from '../../src/node/index.ts';
import { permissionsOf } from '../../src/node/nats/denials.ts';
import { openStore } from '../../src/store/open.ts';
import { troublesIn } from '../support/embedding.ts';
import { temporaryDirectory } from '../support/host.ts';
import { SecuredNats } from '../support/secured-nats.ts';
import { Undo } from '../support/undo.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const undo = new Undo();
let nats: SecuredNats;
let members: readonly Member[];

interface Member {
  readonly id: string;
  readonly connection: NatsConnection;
  readonly events: MemberEvent[];
  readonly storeId: string;
}

beforeAll(async () => {
  nats = await SecuredNats.start(3);
  undo.add(() => nats.stop());
  members = await Promise.all(MEMBERS.map((id) => startMember(id)));
});
afterAll(() => undo.all());

/** Starts a member over a server of its own. */
async function startMember(id: string, user = id): Promise<Member> {
  const dataDir = join(await temporaryDirectory(), id);
  await initStore({ dataDir, member: id, members: MEMBERS });
  const access = parseAccess(nats.flagsOf(user, MEMBERS.indexOf(id)));
  const connection = await connectMember(access, id, new AbortController().signal);
  undo.add(() => connection.close());
  vi.spyOn(connection, 'publish');
  vi.spyOn(connection, 'subscribe');
  const node = await createNode({ nats: connection, dataDir });
  undo.add(() => node.drain().catch(() => undefined));
  const events: MemberEvent[] = [];
  node.subscribe((event) => void events.push(event));
  return { id, connection, events, storeId: node.status().storeId };
}

test('members, a writer, a reader, a watcher and an operator do all that is theirs', async () => {
  const [writer, reader, watcher, operator] = await Promise.all(
    ['writer', 'reader', 'watcher', 'operator'].map((user, index) => nats.connect(user, index % 3)),
  );
  if (!writer || !reader || !watcher || !operator) throw new Error('not all are connected');
  const seen: string[] = [];
  watcher.subscribe('register.decided.orders.>', { callback: (_, { subject }) => void seen.push(subject) });
  await watcher.flush();
  const registers = createRegisters(writer, { timeoutMs: 30_000 });
  expect(await registers.write('orders.1', 'alice')).toMatchObject({ outcome: 'won' });
  const batch = JSON.stringify([{ register: 'orders.2', value: 'bob' }]);
  const written = await writer.request('register.batch.write.orders', batch, { timeout: 10_000 });
  expect(written.json()).toMatchObject([{ outcome: 'won' }]);
  expect(await createRegisters(reader).read('orders.1')).toBe('alice');
  const read = await reader.request('register.batch.read.orders', batch.replace(',"value":"bob"', ''));
  expect(read.json()).toMatchObject([{ outcome: 'decided', value: 'bob' }]);
  await expect.poll(() => seen.toSorted()).toEqual(['register.decided.orders.1', 'register.decided.orders.2']);
  const statuses = () => gatherStatus(operator, 10_000, { inboxPrefix: '_INBOX.operator' });
  await expect.poll(statuses).toMatchObject(MEMBERS.map((member) => ({ member, state: 'serving' })));
  expect((await operator.request('_register.n2.status.get')).json()).toMatchObject({ member: 'n2' });
  expect(members.flatMap(({ events }) => troublesIn(events))).toEqual([]);
});

test.each(['n3', 'observer', 'operator'])(
  '%s makes the store of a learner, and every member is in it',
  async (user) => {
    const dataDir = join(await temporaryDirectory(), 'learner');
    const connection = await nats.connect(user);
    const { cluster } = await makeLearner(connection, where(user), { member: 'n3', dataDir });
    expect(cluster).toBe('stele');
    const store = await openStore({ dataDir });
    const stores = members.map(({ id, storeId }) => [id, storeId]);
    expect(Array.from(store.peers, ([member, peer]) => [member, peer.storeId]).toSorted()).toEqual(stores.slice(0, 2));
    await store.close();
  },
);

test('a user that may neither ask the members nor listen to them makes no learner', async () => {
  const dataDir = join(await temporaryDirectory(), 'learner');
  const made = makeLearner(await nats.connect('writer'), where('writer'), { member: 'n3', dataDir });
  await expect(made).rejects.toThrow(/does not permit this user to publish on \$SRV/);
});

test('the user of a member may ask for the status, as the runbook does while the toolbox is down', async () => {
  for (const { id, connection } of members) {
    const answers = await askForStatus(connection, where(id));
    expect(answers.map(({ member }) => member)).toEqual(expect.arrayContaining(['n1', 'n2', 'n3']));
  }
});

test('members need every permission that they have', () => {
  // Answers to clients do not pass the method that is watched: `_INBOX.>` was used if they arrived.
  const ofStreams = (subject: string) => subject.startsWith('$JS.API.');
  // Members ask JetStream in their own way too, and only for a stream of decisions.
  expect([...unused('publish'), ...unused('subscribe')].filter((subject) => !ofStreams(subject))).toEqual([
    '_INBOX.>',
    '_R_.>',
  ]);
});

const where = (user: string) => ({ prefix: 'register', inboxPrefix: `_INBOX.${user}` });

/** Lists the permissions that no member has used, as n1 has them. */
function unused(operation: 'publish' | 'subscribe'): string[] {
  return permissionsOf('n1')[operation].filter(
    (_, line) =>
      !members.some(({ id, connection }) => {
        const permission = permissionsOf(id)[operation][line] ?? '';
        return vi.mocked(connection[operation]).mock.calls.some(([subject]) => covers(permission, subject));
      }),
  );
}

function covers(permission: string, subject: string): boolean {
  const tokens = permission
    .split('.')
    .map((token) => ({ '*': '[^.]+', '>': '.+' })[token] ?? token.replace('$', '\\$'));
  return new RegExp(`^${tokens.join('\\.')}$`).test(subject);
}

test('a member in the name of another one is held to its own, and says which subject it lacks', {
  timeout: 60_000,
}, async () => {
  const { events } = await startMember('n3', 'n2');
  await expect
    .poll(() => troublesIn(events).join('\n'))
    .toMatch(/publish to _register\.@\.\w+\.[\w-]+\.n3\. .*Permit its user to publish to _register\.\*\.\*\.\*\.n3/);
});
