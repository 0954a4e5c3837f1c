import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { askJetStream, createDecisionsStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { undoAfterFile } from '../support/undo.ts';

let cluster: Cluster;
/** The patterns that members asked JetStream for. */
const asked: string[] = [];
const registers = () => createRegisters(cluster.connection, { timeoutMs: 20_000 });

async function names(pattern: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { name } of registers().list(pattern)) found.push(name);
  return found;
}

beforeAll(async () => {
  const { config, remove } = await jetStreamConfig();
  undoAfterFile.add(remove);
  cluster = await startCluster({ config, members: ['n1'] });
  await createDecisionsStream(cluster.connection);
  cluster.connection.subscribe('$JS.API.STREAM.INFO.*', {
    callback: (_, message) => {
      if (message.data.length > 0) asked.push(message.json<{ subjects_filter: string }>().subjects_filter);
    },
  });
  await cluster.ready();
  await registers().write('few.z', 1);
  for (let at = 0; at < 70; at += 1) await registers().write(`many.${at}`, at);
  await registers().write('few.a', 2);
}, 90_000);
afterAll(() => cluster?.stop());

test('a list takes names from the stream, and adds what was written just before', async () => {
  // JetStream sorts its subjects, and the journal has them in the other order.
  await expect.poll(() => names('few.*'), { timeout: 90_000, interval: 250 }).toEqual(['few.a', 'few.z']);
  expect(asked).toContain('register.decided.few.*');
  await registers().write('few.m', 3);
  expect((await names('few.*')).sort()).toEqual(['few.a', 'few.m', 'few.z']);
});

test('a message in the stream makes no register', async () => {
  await publishDecisions(cluster.connection, ['few.stranger', 'few.ü']);
  const reply = await cluster.connection.request('register.read', '{"list":"*.z","values":true}', { timeout: 20_000 });
  expect(reply.json()).toMatchObject({ registers: [{ register: 'few.z', value: 1 }] });
  expect((await names('few.*')).sort()).toEqual(['few.a', 'few.m', 'few.z']);
});

test('a list is whole right after the stream was deleted, and after it was made again', async () => {
  await askJetStream(cluster.connection, 'STREAM.DELETE.register_decided');
  expect(await names('many.*')).toHaveLength(70);
  await createDecisionsStream(cluster.connection);
  expect(await names('many.*')).toHaveLength(70);
});
