import { type ConnectionOptions, connect } from '@nats-io/transport-node';
import { headers } from 'nats';
import { expect, test } from 'vitest';
import { makeLearner } from '../../../src/cli/admin/change/learner.ts';
import { createRegisters } from '../../../src/index.ts';
import { Embedding, troublesIn } from '../../support/embedding.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { undo } from '../../support/undo.ts';

/** Starts a cluster of one on a connection of `@nats-io/transport-node`. */
async function embedded(config?: string) {
  const embedding = await Embedding.begin(config === undefined ? {} : { config });
  const lasting: ConnectionOptions = { maxReconnectAttempts: -1, ignoreAuthErrorAbort: true, reconnectTimeWait: 50 };
  const connectCore = async () => {
    const connection = await connect({ servers: embedding.server.url, ...lasting });
    undo.add(() => connection.close());
    return connection;
  };
  const core = await connectCore();
  undo.add(() => embedding.end());
  const registers = createRegisters(core, { timeoutMs: 30_000 });
  return { embedding, core, connectCore, registers, ...(await embedding.node(core)) };
}

test('a member on a connection of @nats-io serves as a NATS service, and its store opens on one of nats', async () => {
  const { embedding, core, registers, node, events } = await embedded();
  const written = await Promise.all(['a.1', 'a.2'].map((name, at) => registers.write(name, at)));
  expect(written.map(({ outcome }) => outcome)).toEqual(['won', 'won']);
  expect(await registers.write('a.1', 2)).toMatchObject({ outcome: 'lost', value: 0 });
  const client = await embedding.connect();
  const several = headers();
  several.set('register-op-id', 'op-1');
  several.set('Other', 'header');
  const reply = await client.request('register.write.b', 'v', { headers: several, timeout: 30_000 });
  expect([reply.headers?.get('Register-Outcome'), reply.headers?.get('Register-Op-Id')]).toEqual(['won', 'op-1']);
  expect((await client.request('$SRV.PING', '', { timeout: 30_000 })).json()).toMatchObject({ name: 'register' });
  await node.drain();
  expect(troublesIn(events)).toEqual([]);
  await core.flush();
  await expect(client.request('$SRV.PING', '', { timeout: 30_000 })).rejects.toMatchObject({ code: '503' });

  await embedding.node(await embedding.connect());
  expect(await registers.read('a.2')).toBe(1);
});

test('it serves again after NATS has restarted, and stops when its connection is closed', async () => {
  const { embedding, core, registers, node } = await embedded();
  await registers.write('a', 1);
  await embedding.server.kill();
  await expect.poll(() => node.health().ready.every(({ isOk }) => isOk)).toBe(false);
  const server = await startNatsServer({ port: embedding.server.port });
  undo.add(() => server.stop());
  expect(await registers.write('b', 2)).toMatchObject({ outcome: 'won' });
  await core.close();
  await expect(node.done).rejects.toMatchObject({ code: 'STELE_CONNECTION_CLOSED' });
});

test('an observer on one passes reads on', async () => {
  const { embedding, connectCore, registers } = await embedded();
  await registers.write('a', 1);
  const dataDir = await temporaryDirectory();
  await makeLearner(await embedding.connect(), { prefix: 'register' }, { member: 'o1', dataDir });
  const { node } = await embedding.node(await connectCore(), { dataDir, observer: true });
  const readMore = async () => {
    expect([await registers.read('a'), await registers.read('b')]).toEqual([1, undefined]);
    return await node.metrics();
  };
  await expect.poll(readMore).toMatch(/^stele_requests_total\{.*outcome="empty".*\} [1-9]/m);
});

const denying = (permissions: string) =>
  `no_auth_user: u\nauthorization { users: [{ user: u, password: p, permissions: { ${permissions} } }] }`;

test('it reports a subject that NATS denies', async () => {
  const { registers, events } = await embedded(denying('publish: { deny: "register.decided.>" }'));
  await registers.write('a', 1);
  await expect.poll(() => troublesIn(events).join()).toMatch(/Permit its user to publish to register\.decided\.>/);
});

test('it stops if NATS denies its service a subscription', async () => {
  const { node } = await embedded(denying('subscribe: { deny: "register.read.>" }'));
  await expect(node.done).rejects.toMatchObject({ code: 'STELE_SERVICE_STOPPED' });
});
