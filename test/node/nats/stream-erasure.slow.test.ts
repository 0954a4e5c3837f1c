import { expect, test } from 'vitest';
import { subjectsOf } from '../../../src/common/contract/subjects.ts';
import { createRegisters } from '../../../src/index.ts';
import { run } from '../../cli/support.ts';
import {
  askJetStream,
  createDecisionsStream,
  jetStreamConfig,
  publishDecisions,
} from '../../support/decisions-stream.ts';
import { Embedding, troublesIn } from '../../support/embedding.ts';
import { undo } from '../../support/undo.ts';

const STREAM = 'register_decided';
const PATIENT = { timeout: 90_000 };
const UNDELETABLE = { deny_delete: true, deny_purge: false };
const WAY_OUT = /`stele stream verify`.* Only then delete it, and run `stele stream create`/;

/** @param denied the requests to JetStream that NATS does not permit the member. */
async function startWorld(...denied: string[]) {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const deny = JSON.stringify(['nothing', ...denied.map((verb) => `$JS.API.${verb}`)]);
  const users = `{ user: all }, { user: member, password: member, permissions: { publish: { deny: ${deny} } } }`;
  const embedding = await Embedding.begin({
    config: `${config}\nno_auth_user: all\nauthorization { users: [${users}] }`,
  });
  undo.add(() => embedding.end());
  const client = await embedding.connect();
  const { streams } = await client.jetstreamManager();
  const start = async () => {
    const lasting = { maxReconnectAttempts: -1, ignoreAuthErrorAbort: true };
    const started = await embedding.node(await embedding.connect({ ...lasting, user: 'member', pass: 'member' }));
    await expect.poll(() => started.node.status().takesWrites, PATIENT).toBe(true);
    const erasedEntries = async () => /^stele_stream_erased_entries\S* (\d+)/m.exec(await started.node.metrics())?.[1];
    return { erasedEntries, troubles: () => troublesIn(started.events).filter((what) => what.includes('stream')) };
  };
  const names = async (stream = STREAM) => {
    const { subjects = {} } = (await streams.info(stream, { subjects_filter: '>' })).state;
    return Object.keys(subjects).map(subjectsOf().nameIn).sort();
  };
  const stele = (...args: string[]) => run([...args, '--nats', embedding.server.url]);
  const retired = async (...name: string[]) => JSON.parse((await stele('retired', ...name, '--json')).stdout);
  const registers = createRegisters(client, { timeoutMs: 30_000 });
  const write = async (...all: string[]) => {
    for (const name of all) await registers.write(name, 1);
    await expect.poll(() => names(), PATIENT).toEqual(expect.arrayContaining(all));
  };
  const reportsFailures = !/^2\.(9|1[0-4])\./.test(client.info?.version ?? '');
  const overwritten = { isErased: reportsFailures, stream: { state: reportsFailures ? 'erased' : 'unknown' } };
  return { client, registers, start, names, stele, retired, write, overwritten };
}

const numbered = (scope: string, count: number) => Array.from({ length: count }, (_, at) => `${scope}.${at}`);

test('retired decisions leave the stream, also late ones, and the others stay', async () => {
  const { client, registers, start, names, stele, retired, write, overwritten } = await startWorld();
  await createDecisionsStream(client);
  const member = await start();
  await write('log.1', 'log.2', 'log.9', 'log.3', 'users.1', 'users.1.a', 'users.2');
  await registers.retire('log', { before: 5 });
  await registers.retire('users.1');
  await expect.poll(() => names(), PATIENT).toEqual(['log.9', 'users.2']);
  await publishDecisions(client, ['log.4', 'users.1.late']);
  await registers.write('log.10', 1);
  await expect.poll(() => names(), PATIENT).toEqual(['log.10', 'log.9', 'users.2']);

  const verified = await stele('stream', 'verify', '--json');
  expect(JSON.parse(verified.stdout)).toMatchObject({ isWhole: true, messages: 3, holes: 7, retired: 0 });
  await expect.poll(() => retired('users.1'), PATIENT).toMatchObject(overwritten);
  // What a mark has passed is not overwritten, also once its name is retired as a whole.
  const removed = { isErased: false, stream: { state: 'removed', remains: [{ where: 'blocks' }] } };
  expect(await retired()).toMatchObject(removed);
  expect(await (await registers.mirror('log.>')).read('log.9')).toBe(1);
  await registers.retire('log');
  await expect.poll(member.erasedEntries, PATIENT).toBe('3');
  expect(await retired('log')).toMatchObject(removed);
  expect(member.troubles()).toEqual([]);

  await askJetStream(client, `STREAM.DELETE.${STREAM}`);
  expect(await stele('stream', 'create')).toMatchObject({ code: 0 });
  await expect.poll(() => retired(), PATIENT).toMatchObject({ isErased: true, stream: { state: 'erased' } });
});

test.each([
  ['permits deleting', {}],
  ['permits only purging', UNDELETABLE],
])('readers with a backlog get every live decision from a stream that %s', async (_, settings) => {
  const { client, registers, start, names, retired, write, overwritten } = await startWorld();
  await createDecisionsStream(client, settings);
  await start();
  const live = numbered('users', 50).filter((name) => name !== 'users.17');
  await write(...live, 'users.17', 'users.17.email');
  const readers = ['users.>', '>'].map((pattern, at) => ({ pattern, durable: `reader-${at}` }));
  // The first decision stays unacknowledged.
  for (const options of readers) for await (const _ of registers.decisions(options)) break;
  await registers.retire('users.17');
  const isOld = settings === UNDELETABLE;
  const ofOld = { state: 'not erasable', problem: expect.stringMatching(WAY_OUT) };
  const { isErased, stream } = isOld ? { isErased: false, stream: ofOld } : overwritten;
  await expect.poll(() => retired('users.17'), PATIENT).toMatchObject({ isErased, stream });
  expect(await names()).toHaveLength(stream.state === 'not erasable' ? 51 : 49);
  await write('users.last');
  for (const options of readers) {
    const owed = new Set([...live, 'users.last']);
    for await (const { name } of registers.decisions({ ...options, signal: AbortSignal.timeout(PATIENT.timeout) }))
      if (owed.delete(name) && owed.size === 0) break;
    expect([...owed]).toEqual([]);
  }
});

test.each([
  ['the shipped roles', []],
  ['roles that may not ask the leader', [`STREAM.MSG.GET.${STREAM}`]],
])('mirrors and sources change nothing, and are named (%s)', async (_, denied) => {
  const { client, registers, start, names, stele, retired, write, overwritten } = await startWorld(...denied);
  await createDecisionsStream(client);
  const from = (pattern: string) => ({ name: STREAM, filter_subject: subjectsOf().decidedOf(pattern) });
  const copies = {
    sales: { mirror: from('sales.>') },
    all: { mirror: from('>') },
    audit: { sources: [from('users.*.email')] },
  };
  for (const [name, origin] of Object.entries(copies))
    await askJetStream(client, `STREAM.CREATE.${name}`, {
      name,
      allow_direct: true,
      mirror_direct: 'mirror' in origin,
      ...origin,
    });
  const member = await start();
  await write(...numbered('log', 40).reverse(), ...numbered('sales', 5), 'users.17.email');
  await expect.poll(() => names('all'), PATIENT).toHaveLength(46);
  await registers.retire('log', { before: 20 });
  await registers.retire('users.17');
  const live = [...numbered('log', 40).slice(20), ...numbered('sales', 5)].sort();
  await expect.poll(() => names(), PATIENT).toEqual(live);
  expect(JSON.parse((await stele('stream', 'verify', '--json')).stdout)).toMatchObject({ isWhole: true, holes: 21 });
  const named = (name: string) => ({ where: 'copies', advice: expect.stringContaining(`The stream ${name} copies`) });
  const stream = { state: 'removed', remains: [named('all'), named('audit')] };
  await expect.poll(() => retired('users.17'), PATIENT).toMatchObject({ isErased: false, stream });
  expect(member.troubles()).toEqual(
    denied.map((verb) => expect.stringContaining(`Permit its user to publish to $JS.API.${verb}.`)),
  );

  for (const name of ['all', 'audit']) await askJetStream(client, `STREAM.DELETE.${name}`);
  await expect.poll(() => retired('users.17'), PATIENT).toMatchObject(overwritten);
});

test('a stream that forbids deleting is accepted, and retiring names the way out', async () => {
  const { client, start, stele } = await startWorld();
  await createDecisionsStream(client, { deny_delete: true });
  const member = await start();
  expect(await stele('stream', 'create')).toMatchObject({ code: 0 });
  expect(await stele('retire', 'log', '--yes')).toMatchObject({ code: 0, stderr: expect.stringMatching(WAY_OUT) });
  const { stdout } = await stele('retired');
  expect(stdout).toMatch(WAY_OUT);
  expect(stdout).toMatch(/erased: no, .*the stream is not erasable/);
  await expect.poll(member.erasedEntries, PATIENT).toBe('0');
});

test('a member that may not delete says so, also in its metrics, and keeps the stream complete', async () => {
  const { client, registers, start, names, write } = await startWorld('STREAM.MSG.DELETE.>');
  await createDecisionsStream(client);
  const member = await start();
  await write('old.1');
  expect(await member.erasedEntries()).toBeUndefined();
  await registers.retire('old');
  await expect.poll(() => member.troubles().join('\n'), PATIENT).toContain('keeps the values of retired registers');
  expect(await member.erasedEntries()).toBe('0');
  await askJetStream(client, `STREAM.DELETE.${STREAM}`);
  await registers.write('live', 1);
  await createDecisionsStream(client);
  await expect.poll(() => names(), PATIENT).toEqual(['live']);
});

test.each([
  ['STREAM.LIST', { state: 'removed', remains: [{ advice: expect.stringContaining('$JS.API.STREAM.LIST') }] }],
  ['>', { state: 'unknown', problem: expect.stringContaining(`$JS.API.STREAM.INFO.${STREAM}`) }],
])('what a member may not ask is not counted as erased (%s)', async (denied, stream) => {
  const { client, registers, start, retired } = await startWorld(denied);
  await createDecisionsStream(client);
  await start();
  await publishDecisions(client, ['old.1']);
  await registers.retire('old');
  await expect.poll(() => retired('old'), PATIENT).toMatchObject({ isErased: false, stream });
});

test('members without any permission for JetStream, and without a stream, get a name erased', async () => {
  const { registers, start, retired } = await startWorld('>');
  await start();
  await registers.retire('old');
  await expect.poll(() => retired('old'), PATIENT).toMatchObject({ isErased: true });
});
