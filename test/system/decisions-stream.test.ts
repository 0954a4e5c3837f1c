import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { run } from '../cli/support.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { settleWrite } from '../support/raw.ts';

const STREAM = 'register_decided';
const TIMEOUT_MS = 180_000;
/** Members look for a stream, and sweep behind it, within seconds; the machine may be slow. */
const patience = { timeout: 60_000, interval: 200 };

let cluster: Cluster;
let storeDir: string;

const configOf = (member: string) => `
  jetstream { store_dir: "${storeDir}" }
  authorization { users = [ { user: admin, password: admin }, { user: member, password: member ${member} } ] }`;

/** What a member needs, as docs/STREAM.md lists it. */
const permissions = (published: string) => `, permissions: {
  subscribe: ["register.>", "_register.>", "$SRV.>"]
  publish: [${published} "_register.>", "_INBOX.>", "$JS.API.STREAM.INFO.${STREAM}", "$JS.API.DIRECT.GET.${STREAM}.>"]
}`;
const ALLOWED = permissions('"register.decided.>",');
const SILENCED = permissions('');

beforeAll(async () => {
  storeDir = await mkdtemp(join(tmpdir(), 'stele-jetstream-'));
  cluster = await startCluster({ config: configOf(ALLOWED), credentials: 'member:member' });
  await cluster.ready();
});

afterAll(async () => {
  await cluster?.stop();
  await rm(storeDir, { recursive: true, force: true });
});

async function stele(...args: string[]) {
  const { code, stdout, stderr } = await run([...args, '--nats', cluster.url.replace('//', '//admin:admin@')]);
  return { code, said: `${stdout}${stderr}` };
}

async function write(scope: string, count: number): Promise<void> {
  const names = Array.from({ length: count }, (_, index) => `${scope}.${index}`);
  const outcomes = await Promise.all(names.map((name) => settleWrite(cluster.connection, name, `v of ${name}`, name)));
  expect(outcomes.filter(({ outcome }) => outcome !== 'won')).toEqual([]);
}

/** The messages in the stream, counted by register. */
async function countsOf(pattern: string): Promise<Record<string, number>> {
  const manager = await cluster.connection.jetstreamManager();
  const { state } = await manager.streams.info(STREAM, { subjects_filter: `register.decided.${pattern}` });
  return state.subjects ?? {};
}

const oneEach = (scope: string, count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`register.decided.${scope}.${index}`, 1]));

test('a stream that is made late gets every decision once, equal to a read', { timeout: TIMEOUT_MS }, async () => {
  await write('before', 300);
  expect(await stele('stream', 'create')).toMatchObject({ code: 0 });
  await write('after', 300);
  await expect.poll(() => countsOf('before.>'), patience).toEqual(oneEach('before', 300));
  await expect.poll(() => countsOf('after.>'), patience).toEqual(oneEach('after', 300));
  const manager = await cluster.connection.jetstreamManager();
  for (const name of ['before.0', 'before.299', 'after.7']) {
    const { data, header } = await manager.streams.getMessage(STREAM, { last_by_subj: `register.decided.${name}` });
    const read = await cluster.connection.request(`register.read.${name}`);
    expect(Buffer.from(data)).toEqual(Buffer.from(read.data));
    for (const key of ['Register-Ballot', 'Register-Op-Id']) expect(header.get(key)).toBe(read.headers?.get(key));
  }
  expect(await stele('stream', 'verify')).toMatchObject({ code: 0 });
});

test('decisions of a home that was killed before it published them are in the stream, without it', {
  timeout: TIMEOUT_MS,
}, async () => {
  await cluster.reloadNats(configOf(SILENCED));
  await write('killed', 100);
  expect(await countsOf('killed.>')).toEqual({});
  await cluster.kill('n1');
  await cluster.reloadNats(configOf(ALLOWED));
  await expect.poll(() => countsOf('killed.>'), patience).toEqual(oneEach('killed', 100));
  cluster.start('n1');
  await cluster.ready();
  expect(await stele('stream', 'verify')).toMatchObject({ code: 0 });
});

test('a stream that lost its tail in a power failure is whole again', { timeout: TIMEOUT_MS }, async () => {
  const copy = `${storeDir}-copy`;
  await cluster.restartNats(() => cp(storeDir, copy, { recursive: true }));
  await cluster.ready();
  await write('tail', 200);
  await expect.poll(() => countsOf('tail.>'), patience).toEqual(oneEach('tail', 200));
  await cluster.restartNats(async () => {
    await rm(storeDir, { recursive: true });
    await cp(copy, storeDir, { recursive: true });
    await rm(copy, { recursive: true });
  });
  await cluster.ready();
  await expect.poll(() => countsOf('tail.>'), patience).toEqual(oneEach('tail', 200));
  expect(await stele('stream', 'verify')).toMatchObject({ code: 0 });
});

test('a stream that was deleted and made again is whole after a repair', { timeout: TIMEOUT_MS }, async () => {
  const manager = await cluster.connection.jetstreamManager();
  await manager.streams.delete(STREAM);
  expect(await stele('stream', 'verify')).toMatchObject({ code: 3 });
  expect(await stele('stream', 'create')).toMatchObject({ code: 0 });
  expect(await stele('stream', 'repair')).toMatchObject({ code: 0 });
  expect(await countsOf('tail.>')).toEqual(oneEach('tail', 200));
  expect(await countsOf('before.>')).toEqual(oneEach('before', 300));
  expect(await stele('stream', 'verify')).toMatchObject({ code: 0 });
});

test('other settings are refused, and a message that is no decision is found', { timeout: TIMEOUT_MS }, async () => {
  const other = await stele('stream', 'create', '--replicas', '3');
  expect(other).toMatchObject({ code: 2, said: expect.stringContaining('num_replicas is 1, not 3') as string });
  cluster.connection.publish('register.decided.stranger', 'x');
  await expect.poll(async () => Object.keys(await countsOf('>')), patience).toContain('register.decided.stranger');
  const found = await stele('stream', 'verify');
  expect(found).toMatchObject({ code: 1, said: expect.stringContaining('1 (stranger)') as string });
});
