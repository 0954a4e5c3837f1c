import { connect, type NatsConnection } from 'nats';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { subjectsOf } from '../../src/common/contract/subjects.ts';
import { createRegisters, UnknownOutcomeError } from '../../src/index.ts';
import { type Groups, startGroups } from '../support/groups.ts';
import { PATIENT } from '../support/patient.ts';
import { Undo } from '../support/undo.ts';
import { readPage } from './page.ts';

const undo = new Undo();
let groups: Groups;
beforeAll(async () => {
  const [service, member] = readPage('docs/SCALE.md').match(/^permissions: \{.*?^\}/gms) ?? [];
  const userOf = (name: string, permissions = '') => `{ user: ${name}, password: ${name}, ${permissions} }`;
  groups = await startGroups([userOf('service', service), userOf('member', member)].join());
  undo.add(() => groups.stop());
});
afterAll(() => undo.all());

async function connectAs(user: string) {
  const connection = await connect({ servers: groups.url, user, pass: user, inboxPrefix: `_INBOX.${user}` });
  undo.add(() => connection.close());
  return connection;
}

test('the permissions of the page are all that a service and the members need', async () => {
  const registers = createRegisters(await connectAs('service'), PATIENT);
  const decided = registers.waitFor('orders.2');
  const written = await Promise.all(['orders.1', 'orders.2'].map((name) => registers.write(name, 'alice')));
  expect(written.map(({ outcome }) => outcome)).toEqual(['won', 'won']);
  expect((await decided).value).toBe('alice');
  expect(await registers.read('orders.1')).toBe('alice');
});

test('a write that is not permitted reaches no group, and stays unknown', async () => {
  const registers = createRegisters(await connectAs('service'), { timeoutMs: 500 });
  await expect(registers.write('users.1', 'alice')).rejects.toThrow(UnknownOutcomeError);
  expect(groups.decidersOf('users.1')).toEqual([]);
});

test('a service cannot have an answer of a member written to a register', async () => {
  const denied = nextDenial(groups.connection);
  const service = await connectAs('service');
  service.publish('register.read.orders.3', undefined, { reply: 'register.write.users.3' });
  expect(await denied).toMatch(/^stele\.\d\.write\.users\.3$/);
  expect(groups.decidersOf('users.3')).toEqual([]);
});

/** No member may use this subject, so its denial shows that NATS has checked everything that was sent before. */
const FORBIDDEN = 'forbidden';

/** Returns the subjects that NATS denies to the member n1, of those that it tries. */
async function deniedToMember(operation: 'publish' | 'subscribe', subjects: readonly string[]): Promise<string[]> {
  const member = await connectAs('member');
  const statuses = member.status();
  for (const subject of [...subjects, FORBIDDEN]) member[operation](subject);
  const denied: string[] = [];
  for await (const { permissionContext } of statuses) {
    if (permissionContext?.subject === FORBIDDEN) break;
    if (permissionContext !== undefined) denied.push(permissionContext.subject);
  }
  return denied;
}

test('a member can publish to its peers in its own name only, and cannot act as an operator', async () => {
  const { toMember, toCluster, presenceOf, pullOf } = subjectsOf('stele.1');
  const sentBy = (sender: string) => [toMember('n3', 'hello', sender), toCluster('hello', sender), presenceOf(sender)];
  const ofOthers = [...sentBy('n2'), pullOf('n3'), '_stele.1.n3.members.change'];
  expect(await deniedToMember('publish', [...sentBy('n1'), ...ofOthers])).toEqual(ofOthers);
});

test('a member cannot subscribe to the messages for another member', async () => {
  const ofOthers = ['_stele.1.n2.>', '_stele.>'];
  expect(await deniedToMember('subscribe', ['_stele.1.n1.>', '_stele.1.@.>', ...ofOthers])).toEqual(ofOthers);
});

/** Resolves with the subject of the next message that a connection may not send. */
async function nextDenial(connection: NatsConnection): Promise<string> {
  for await (const { permissionContext } of connection.status()) {
    if (permissionContext !== undefined) return permissionContext.subject;
  }
  throw new Error('the connection was closed');
}
