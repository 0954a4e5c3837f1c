import { expect, test } from 'vitest';
import { decisionsStreamSettings } from '../../src/contract/decisions-stream.ts';
import { subjectsOf } from '../../src/contract/subjects.ts';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { askJetStream, createDecisionsStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { Embedding, troublesIn } from '../support/embedding.ts';
import { undo } from '../support/undo.ts';

const STREAM = 'register_decided';
const PATIENT = { timeout: 90_000 };

async function startWorld(permissions = '') {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const embedding = await Embedding.begin({ config: `${config}\n${permissions}` });
  undo.add(() => embedding.end());
  const client = await embedding.connect();
  const { streams } = await client.jetstreamManager();
  const start = async () => {
    const { node, events } = await embedding.node(await embedding.connect());
    await expect.poll(() => node.status().takesWrites, PATIENT).toBe(true);
    return events;
  };
  const names = async () => {
    const { subjects = {} } = (await streams.info(STREAM, { subjects_filter: '>' })).state;
    return Object.keys(subjects).map(subjectsOf().nameIn).sort();
  };
  const stele = (...args: string[]) => run([...args, '--nats', embedding.server.url]);
  return { client, registers: createRegisters(client, { timeoutMs: 30_000 }), start, names, stele };
}

test('retired decisions leave the stream, also late ones, and the others stay', { timeout: 240_000 }, async () => {
  const { client, registers, start, names, stele } = await startWorld();
  await createDecisionsStream(client);
  const events = await start();
  for (const name of ['log.1', 'log.2', 'log.9', 'log.3', 'users.1', 'users.1.a', 'users.2'])
    await registers.write(name, 1);
  await expect.poll(names, PATIENT).toHaveLength(7);
  await registers.retire('log', { before: 5 });
  await registers.retire('users.1');
  await expect.poll(names, PATIENT).toEqual(['log.9', 'users.2']);
  await publishDecisions(client, ['log.4', 'users.1.late']);
  await registers.write('log.10', 1);
  await expect.poll(names, PATIENT).toEqual(['log.10', 'log.9', 'users.2']);

  const verified = await stele('stream', 'verify', '--json');
  expect(JSON.parse(verified.stdout)).toMatchObject({ isWhole: true, messages: 3, holes: 7, retired: 0 });
  const overview = async () => JSON.parse((await stele('retired', '--json')).stdout);
  await expect.poll(overview, PATIENT).toMatchObject({ stream: { state: 'erased', erasedEntries: 2 } });
  expect(await (await registers.mirror('log.>')).read('log.9')).toBe(1);
  expect(troublesIn(events).filter((what) => what.includes('stream'))).toEqual([]);
});

test('a stream of an earlier release is accepted, and retiring names the way out', { timeout: 240_000 }, async () => {
  const { client, start, stele } = await startWorld();
  await askJetStream(client, `STREAM.CREATE.${STREAM}`, {
    ...decisionsStreamSettings(subjectsOf(), 1),
    deny_purge: true,
  });
  await start();
  expect(await stele('stream', 'create')).toMatchObject({ code: 0 });
  const wayOut = expect.stringContaining('Delete it and run `stele stream create`');
  expect(await stele('retire', 'log', '--yes')).toMatchObject({ code: 0, stderr: wayOut });
  const { stdout } = await stele('retired');
  expect(stdout).toEqual(wayOut);
  expect(stdout).toMatch(/erased: no, .*the stream is not erasable/);
});

test('a member that may not purge says so, and keeps the stream complete', { timeout: 240_000 }, async () => {
  const { client, registers, start, names } = await startWorld(`no_auth_user: all
    authorization { users: [{ user: all, permissions: { publish: { deny: "$JS.API.STREAM.PURGE.>" } } }] }`);
  await createDecisionsStream(client);
  const events = await start();
  await registers.write('old.1', 1);
  await expect.poll(names, PATIENT).toEqual(['old.1']);
  await registers.retire('old');
  await expect.poll(() => troublesIn(events).join('\n'), PATIENT).toContain('keeps the values of retired registers');
  await askJetStream(client, `STREAM.DELETE.${STREAM}`);
  await registers.write('live', 1);
  await createDecisionsStream(client);
  await expect.poll(names, PATIENT).toEqual(['live']);
});
