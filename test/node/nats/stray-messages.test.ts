import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { connect, headers, type Msg, type NatsConnection } from 'nats';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { PeerMessage } from '../../../src/common/ports.ts';
import { createNode, initStore, type SteleNode } from '../../../src/node/index.ts';
import { payloadOf, SENDER } from '../../common/codec/support.ts';
import { createDecisionsStream, jetStreamConfig } from '../../support/decisions-stream.ts';
import { LASTING } from '../../support/embedding.ts';
import { startNatsServer } from '../../support/nats-server.ts';
import { rawHeaders } from '../../support/traced.ts';
import { Undo } from '../../support/undo.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const SEED = 2_026;
const undo = new Undo();
let client: NatsConnection;
let nodes: SteleNode[];
let connections: NatsConnection[];
let lost = 0;

beforeAll(async () => {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const directory = await mkdtemp(join(tmpdir(), 'stele-stray-'));
  undo.add(() => rm(directory, { recursive: true, force: true }));
  const server = await startNatsServer({ config });
  undo.add(() => server.stop());
  const connectHere = async () => {
    const connection = await connect({ servers: server.url, ...LASTING });
    undo.add(() => connection.close());
    return connection;
  };
  client = await connectHere();
  await createDecisionsStream(client);
  connections = await Promise.all(MEMBERS.map(connectHere));
  nodes = await Promise.all(
    connections.map(async (nats, index) => {
      const member = MEMBERS[index] ?? '';
      const dataDir = join(directory, member);
      await initStore({ dataDir, member, members: MEMBERS });
      const node = await createNode({ nats, dataDir });
      undo.add(() => node.drain().catch(() => undefined));
      void countLosses(nats);
      return node;
    }),
  );
});
afterAll(() => undo.all());

async function countLosses(nats: NatsConnection): Promise<void> {
  for await (const { type } of nats.status()) lost += Number(type === 'disconnect');
}

/** The library keeps the subscriptions of a connection, but its types do not show them. */
function subjectsOf(nats: NatsConnection): string[] {
  type Inside = { protocol: { subscriptions: { all(): { subject: string }[] } } };
  return (nats as unknown as Inside).protocol.subscriptions.all().map(({ subject }) => subject);
}

const tokens = fc.constantFrom(
  'n1',
  'n2',
  'n9',
  'a',
  '1',
  'presence',
  'requests',
  'status',
  'get',
  'zo\u00eb',
  '\u0001',
);
const replies = fc.constantFrom(
  ...['', '_INBOX.x', 'x', 'a..b', '.', '*', '>', '_INBOX.>', '_R_.x', '\u00e9', 'x'.repeat(1_000)],
  ...['register.write.stolen', 'register.decided.x', '_register.n1.s.1', '_register.@.stored.a', '$JS.API.INFO'],
);
const STRANGER = { ...SENDER, member: 'n9' };
const HEARTBEAT = { credentials: STRANGER, members: ['n9'], enrolled: true, remembers: [] };
const MESSAGES: readonly PeerMessage[] = [
  { type: 'requests', sender: STRANGER, requests: [{ type: 'query', name: 'a' }] },
  { type: 'probe', sender: STRANGER },
  { type: 'heartbeat', sender: STRANGER, heartbeat: HEARTBEAT },
  { type: 'seal', sender: STRANGER, epoch: 7 },
];
const payloads = fc.oneof(
  fc.constantFrom(
    ...['', 'x', 'ok', '{', 'null', '[]', '{}', '17', '"x"', '+ACK', '[null]', '{"oneIn":0}', '\ufeff{}'],
  ),
  fc.constantFrom('{"stream":"register_decided","seq":1}', '{"stream":"register_decided","seq":"1"}', '{"stream":7}'),
  fc.constantFrom('{"type":"pull"}', '{"after":-1,"repairs":1}', '{"epoch":7}', '{"epoch":0,"add":"n1"}'),
  fc.json(),
  fc.uint8Array({ maxLength: 40 }),
  fc.constantFrom(...MESSAGES.map(payloadOf)),
  // A frame, or a message between members, whose rest is anything.
  fc
    .tuple(fc.constantFrom(1, 2, 0xd4, 0xd5, 0xd6), fc.uint8Array({ maxLength: 60 }))
    .map(([first, rest]) => Buffer.from([first, ...rest])),
);
const heads = fc.option(
  fc.oneof(
    fc.constantFrom(
      'NATS/1.0\r\n\r\n',
      'NATS/1.0 503\r\n\r\n',
      'NATS/1.0 503 No Responders\r\n\r\n',
      'NATS/1.0',
      'x',
      '\r\n\r\n',
    ),
    fc
      .constantFrom(
        'Bad Key: x',
        ': x',
        'K\u00e9y: x',
        'Register-Op-Id: \u00e9',
        'Register-Op-Id: a\r\nRegister-Op-Id: b',
      )
      .map((lines) => `NATS/1.0\r\n${lines}\r\n\r\n`),
    fc.string({ unit: 'binary', maxLength: 30 }),
  ),
  { nil: undefined },
);

const message = (subject: string) =>
  fc.record({
    subject: fc
      .array(tokens, { minLength: 1, maxLength: 3 })
      .chain((rest) => tokens.map((one) => subject.replaceAll('*', one).replace('>', rest.join('.')))),
    payload: payloads,
    head: heads,
    reply: replies,
  });

/** Asks a member for its status, whoever else listens. */
const statusOf = async (member: string) => {
  const answer: Msg = await client.request(`_register.${member}.status.get`, undefined, { timeout: 60_000 });
  return answer.json<{ state: string }>().state;
};

test('whatever arrives on any subject that members listen to, they go on, and answer', async () => {
  await expect.poll(() => nodes.map((node) => node.status().state)).toEqual(MEMBERS.map(() => 'serving'));
  await expect.poll(() => nodes.some((node) => node.status().takesWrites)).toBe(true);
  const subjects = new Set(connections.flatMap(subjectsOf));
  expect(subjects.size).toBeGreaterThan(20);
  for (const subject of subjects) {
    for (const one of await fc.sample(message(subject), { seed: SEED, numRuns: 150 })) {
      const head = one.head === undefined ? {} : { headers: rawHeaders(one.head) };
      client.publish(one.subject, one.payload, { ...head, ...(one.reply === '' ? {} : { reply: one.reply }) });
    }
    await client.flush();
    expect(await Promise.all(MEMBERS.map(statusOf)), subject).toEqual(MEMBERS.map(() => 'serving'));
  }
  const opId = headers();
  opId.set('Register-Op-Id', 'op-1');
  const answer = await client.request('register.write.afterwards', 'v', { headers: opId, timeout: 10_000 });
  expect(answer.headers?.get('Register-Outcome')).toBe('won');
  expect(lost).toBe(0);
  // What could not be read was counted.
  for (const node of nodes) expect(await node.metrics()).toMatch(/stele_nats_dropped_total\{.*\} [1-9]/);
});
