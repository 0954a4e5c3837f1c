import { connect as connectCore } from '@nats-io/transport-node';
import { connect } from 'nats';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { currentTerm, lead } from '../../../src/recipes/index.ts';
import { type Cluster, startCluster } from '../../support/cluster.ts';
import { connectTo } from '../../support/connect.ts';
import { PATIENT } from '../../support/patient.ts';
import { undo } from '../../support/undo.ts';
import { campaign } from './candidacy.ts';

const PUBLISH = ['register.write.>', 'register.read.>', 'register.batch.>', 'register.ping.>'];
const SUBSCRIBE = ['_INBOX.>', 'register.decided.>', 'register.ping.>'];

/** Users that each lack one permission, with the words of their error. */
const LACKING = [
  ['publish', 'register.ping.>', /both to publish and to subscribe to register\.ping\.\S+\.\*$/],
  ['subscribe', 'register.ping.>', /both to publish and to subscribe to register\.ping\.\S+\.\*$/],
  ['publish', 'register.read.>', /was not read: NATS does not permit this connection to publish/],
  ['publish', 'register.write.>', /was not written|does not permit this connection to publish/],
  ['subscribe', '_INBOX.>', /does not permit this connection to subscribe to its own inbox/],
] as const;

function userLine(user: string, operation = '', lacking = ''): string {
  const list = (of: string, all: string[]) => JSON.stringify(all.filter((one) => of !== operation || one !== lacking));
  const permissions = `publish: ${list('publish', PUBLISH)}, subscribe: ${list('subscribe', SUBSCRIBE)}`;
  return `{ user: ${user}, password: secret, permissions: { ${permissions} } }`;
}

const configWith = (...users: string[]) =>
  `authorization { users: [\n${[
    '{ user: admin, password: admin }',
    userLine('candidate'),
    ...LACKING.map(([operation, subject], at) => userLine(`lacking${at}`, operation, subject)),
    ...users,
  ].join('\n')}\n] }`;

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster({ members: ['n1'], config: configWith(), credentials: 'admin:admin' });
  await cluster.ready();
});
afterAll(() => cluster?.stop());

let electionNames = 0;
const newElectionName = () => `office-${++electionNames}`;

describe.each([
  ['nats', connect],
  ['@nats-io/transport-node', connectCore],
])('on a connection of %s', (_, connectWith) => {
  async function open(user = 'candidate') {
    const connection = await connectWith({ servers: cluster.url, user, pass: 'secret' });
    undo.add(() => connection.close());
    return { connection, registers: createRegisters(connection, PATIENT) };
  }

  test('a ping is answered, meets nobody, or meets silence', async () => {
    const [{ registers }, other] = [await open(), await open()];
    const ending = new AbortController();
    const answering = other.registers.answerPings('a.b', { signal: ending.signal }).catch((error: unknown) => error);
    other.connection.subscribe('register.ping.a.mute', { callback: () => undefined });
    await other.connection.flush();
    const outcomes = [await registers.ping('a.b', PATIENT), await registers.ping('a.c', PATIENT)];
    expect([...outcomes, await registers.ping('a.mute', { timeoutMs: 20 })]).toEqual(['answered', 'nobody', 'silent']);
    ending.abort('enough');
    expect(await answering).toBe('enough');
    await other.connection.flush();
    expect(await registers.ping('a.b', PATIENT)).toBe('nobody');
  });

  test('a successor follows a resignation, and the closing of a connection', async () => {
    const electionName = newElectionName();
    const [one, two, three] = [await open(), await open(), await open()];
    const first = campaign(one.registers, electionName, 60_000);
    await expect.poll(first.epochs).toEqual([1]);
    const second = campaign(two.registers, electionName, 2_000);
    await first.stop();
    await expect.poll(second.epochs).toContain(2);
    const third = campaign(three.registers, electionName);
    await two.connection.close();
    expect(await second.ended).toMatchObject({ status: 503, message: expect.stringContaining('closed') });
    expect(second.terms.at(-1)?.signal.aborted).toBe(true);
    await expect.poll(third.epochs).toHaveLength(1);
  });

  test.each(LACKING.map((row, at) => [...row, `lacking${at}`] as const))(
    'a user that may not %s to %s is told so, and wins no epoch',
    async (_operation, _subject, words, user) => {
      const electionName = newElectionName();
      await expect(lead((await open(user)).registers, electionName, () => undefined)).rejects.toThrow(words);
      expect(await currentTerm((await open()).registers, electionName)).toBeUndefined();
    },
  );

  test('a leader that loses the permission to answer pings ends its work, resigns and says why', async () => {
    const electionName = newElectionName();
    await cluster.reloadNats(configWith(userLine('demoted')));
    const leader = campaign((await open('demoted')).registers, electionName, 60_000);
    await expect.poll(leader.epochs).toEqual([1]);
    await cluster.reloadNats(configWith(userLine('demoted', 'subscribe', 'register.ping.>')));
    expect(await leader.ended).toMatchObject({ status: 403, message: expect.stringContaining('register.ping.') });
    expect(await (await open()).registers.find(`${electionName}.epoch-1.ended`)).toBeDefined();
  });
});

test('a candidate with a wrong prefix warns once, and keeps trying', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  undo.add(() => warn.mockRestore());
  const connection = await connectTo(cluster.url, { user: 'admin', pass: 'admin' });
  const candidate = campaign(createRegisters(connection, { prefix: 'wrong', timeoutMs: 100 }), 'billing');
  await expect.poll(() => connection.stats().outMsgs).toBeGreaterThan(5);
  expect(await candidate.stop()).toMatchObject({ name: 'AbortError' });
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/billing.*keeps trying.*prefix/), 'SteleWarning']]);
});

test('a ping is not answered on a subject outside its own', async () => {
  const connection = await connectTo(cluster.url, { user: 'admin', pass: 'admin' });
  const registers = createRegisters(connection, PATIENT);
  registers.answerPings('guarded.a').catch(() => undefined);
  const elsewhere = connection.subscribe('elsewhere', { callback: () => undefined });
  connection.publish('register.ping.guarded.a', '', { reply: 'elsewhere' });
  expect(await registers.ping('guarded.a', PATIENT)).toBe('answered');
  expect(elsewhere.getReceived()).toBe(0);
});
