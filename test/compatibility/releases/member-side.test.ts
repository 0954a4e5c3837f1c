import { connect } from 'nats';
import { expect, test } from 'vitest';
import { createNode, initStore } from '../../../src/node/index.ts';
import { run, start } from '../../cli/support.ts';
import { natsServer, temporaryDirectory, until } from '../../support/host.ts';
import { undo } from '../../support/undo.ts';

/* Programs and scripts as they were written for the first release, 38a8a40, after its README and its pages of help. */

test('its commands, flags, variables and exit codes do what they did', async () => {
  const data = await temporaryDirectory();
  const { url } = await natsServer();
  const env = { STELE_NATS: url, STELE_PREFIX: 'jobs' };
  const script = async (...args: string[]) => {
    const { code, stdout } = await run(args, { env });
    return [code, stdout.trim()];
  };
  expect((await run(['init', '--id', 'n1', '--members', 'n1', '--data', `${data}/n1`])).code).toBe(0);
  const member = start(['node'], {
    ...env,
    STELE_DATA: `${data}/n1`,
    STELE_LOG_LEVEL: 'warn',
    STELE_LOG_FORMAT: 'json',
  });
  undo.add(async () => {
    member.process.kill('SIGKILL');
    await member.ended;
  });
  // The prefix of the members was no flag of `status`.
  await until(async () => (await run(['status', '--nats', url])).code === 0);
  expect(await script('write', 'orders.17', 'alice', '--op-id', 'op-1')).toEqual([0, '']);
  expect(await script('write', 'orders.17', 'alice', '--op-id', 'op-1')).toEqual([0, '']);
  expect(await script('write', 'orders.17', 'bob')).toEqual([1, 'alice']);
  expect(await script('read', 'orders.17', '--timeout', '5000')).toEqual([0, 'alice']);
  expect((await script('read', 'orders.18'))[0]).toBe(1);
  const [code, report] = await script('status', '--json');
  expect([code, JSON.parse(String(report))]).toEqual([0, expect.objectContaining({ cluster: 'stele', quorum: true })]);
});

test('its members are embedded with its settings, and its plain clients are answered', async () => {
  const dataDir = `${await temporaryDirectory()}/n1`;
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const nats = await connect({ servers: (await natsServer()).url, maxReconnectAttempts: -1 });
  undo.add(() => nats.close());
  const settings = { heartbeatMs: 5_000, operationTimeoutMs: 1_500.5, handoverTimeoutMs: 400, decideDelayMs: 100 };
  const node = await createNode({ nats, dataDir, settings });
  undo.add(() => node.drain());
  await until(() => node.status().state === 'serving');
  const ask = async (subject: string, body: object) =>
    (await nats.request(subject, JSON.stringify(body), { timeout: 5_000 })).json();
  const entry = { register: 'orders.17', value: { owner: 'alice' }, opId: 'op-1', source: 'import', id: 17 };
  const decided = { register: 'orders.17', value: { owner: 'alice' } };
  expect(await ask('register.write', entry)).toMatchObject({ ...decided, outcome: 'won', opId: 'op-1' });
  expect(await ask('register.read', [entry])).toMatchObject([{ ...decided, outcome: 'decided' }]);
});
