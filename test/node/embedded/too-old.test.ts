import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type NatsConnection } from 'nats';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { knownPhrasesOf } from '../../../src/cli/report/phrases.ts';
import { createNode, initStore, type SteleNode } from '../../../src/node/index.ts';
import { decode, payloadOf } from '../../common/codec/support.ts';
import { type NatsServer, startNatsServer } from '../../support/nats-server.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const RUNBOOK = 'docs/UPGRADES.md#replace-one-member-at-a-time';

let directory: string;
let server: NatsServer;
let connection: NatsConnection;
let node: SteleNode;
let reports: (readonly [phrases: string, runbook: string | undefined])[];

/** Starts n1. The test sends the messages of the others, on the same connection and so in order. */
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stele-too-old-'));
  await initStore({ dataDir: directory, member: 'n1', members: MEMBERS });
  server = await startNatsServer();
  connection = await connect({ servers: server.url });
  node = await createNode({ nats: connection, dataDir: directory });
  reports = [];
  node.subscribe((event) => {
    if (event.type === 'trouble' && event.what.includes('too old'))
      reports.push([knownPhrasesOf(event.what), event.runbook]);
  });
});

afterEach(async () => {
  await node.drain();
  await connection.close();
  await server.stop();
  await rm(directory, { recursive: true, force: true });
});

/** Collects the subject and the type of each answer. */
function answersOn(subject: string): string[] {
  const answers: string[] = [];
  connection.subscribe(subject, { callback: (_, one) => answers.push(`${one.subject} ${decode(one.data).type}`) });
  return answers;
}

function sayHeartbeat(member: string, session: string): void {
  const sender = { cluster: 'stele', member, storeId: `of-${member}`, epoch: 0, incarnation: 1, session, commits: 0 };
  const heartbeat = { credentials: sender, members: MEMBERS, enrolled: true, remembers: [] };
  const payload = payloadOf({ type: 'heartbeat', sender, heartbeat });
  // Every release up to 0.10.0 sends a heartbeat in version 5.
  payload[0] = 0xd5;
  connection.publish(`_register.@.cluster.hello-6.${member}`, payload, { reply: `_register.${member}.test.1` });
}

test('a member of 0.3.0 gets no answer and is reported once, while one of 0.10.0 is welcomed', async () => {
  const answers = answersOn('_register.*.test.>');
  for (let heartbeats = 0; heartbeats < 3; heartbeats += 1) sayHeartbeat('n2', '6-s0a1b2c3d4e5f6a7b');
  sayHeartbeat('n3', '6-sr0a1b2c3d4e5f6a7b');
  await expect.poll(() => answers).toEqual(['_register.n3.test.1.n1 welcome']);
  expect(node.status().peers[0]).toMatchObject({ member: 'n2', up: false, incarnation: null });
  expect(reports).toEqual([['Member n2 runs a release that is too old …', RUNBOOK]]);
});

test('pulls of 0.1 and 0.2.1 get no page and are reported once, while that of 0.10.0 gets one', async () => {
  const answers = answersOn('_INBOX.test.*');
  const pulls = {
    '1': { commit: 0 },
    '2': { commit: 0, retirements: true, followed: 'a-store' },
    '10': { commit: 0, retirements: true },
  };
  for (const [minor, pull] of Object.entries(pulls)) {
    connection.publish('_register.n1.pull', JSON.stringify(pull), { reply: `_INBOX.test.${minor}` });
  }
  await expect.poll(() => answers).toEqual(['_INBOX.test.10 pulled']);
  expect(reports).toEqual([['A member or a command of a release that is too old asked for the journal …', RUNBOOK]]);
});
