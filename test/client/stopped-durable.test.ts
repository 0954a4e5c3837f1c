import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AckPolicy, connect, type NatsConnection } from 'nats';
import { beforeEach, expect, test, vi } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import {
  askJetStream,
  createDecisionsStream,
  isInStream,
  jetStreamConfig,
  publishDecisions,
} from '../support/decisions-stream.ts';
import { type NatsServer, startNatsServer } from '../support/nats-server.ts';
import { undo } from '../support/undo.ts';

/* The stream changes while no loop of a durable consumer runs. */

/** The place of a small acknowledged sequence in the file of a consumer. */
const ACK_FLOOR_OFFSET = 3;

let nats: NatsConnection;
let server: NatsServer;
let config: string;
let stream: string;

async function start(): Promise<void> {
  server = await startNatsServer({ config });
  nats = await connect({ servers: server.url });
}

async function stop(): Promise<void> {
  await nats.close();
  await server.stop();
}

async function restart(whileDown: () => Promise<void>): Promise<void> {
  await stop();
  await whileDown();
  await start();
}

async function decide(...names: string[]): Promise<void> {
  await publishDecisions(nats, names);
  await expect.poll(() => isInStream(nats, names.at(-1) ?? '')).toBe(true);
}

/** Runs the service until it has processed a decision. Returns all that it got. */
async function serveUntil(last: string): Promise<string[]> {
  const decisions = createRegisters(nats).decisions({ durable: 'billing' });
  const names: string[] = [];
  for await (const { name } of decisions) {
    names.push(name);
    if (name === last) decisions.stop();
  }
  await nats.flush();
  return names;
}

/** Returns a function that puts the consumer's position back: nats-server 2.9.10 may empty that file when it stops. */
function savedPosition(sequence: number): Promise<() => Promise<void>> {
  const file = join(stream, 'obs/billing/o.dat');
  const read = async () => {
    const state = await readFile(file);
    expect(state[ACK_FLOOR_OFFSET]).toBe(sequence);
    return () => writeFile(file, state);
  };
  return vi.waitFor(read, { timeout: 60_000 });
}

beforeEach(async () => {
  const jetStream = await jetStreamConfig();
  undo.add(jetStream.remove);
  config = jetStream.config;
  stream = join(jetStream.directory, 'jetstream/$G/streams/register_decided');
  await start();
  undo.add(stop);
  await createDecisionsStream(nats);
  await decide('a');
});

test('the next loop gets the decisions that have taken the sequences of a lost end', async () => {
  const [messages, old] = [join(stream, 'msgs'), join(stream, '../../../../old')];
  await restart(() => cp(messages, old, { recursive: true }));
  await decide('b', 'c');
  expect(await serveUntil('c')).toEqual(['a', 'b', 'c']);
  const restorePosition = await savedPosition(3);
  await restart(async () => {
    await rm(messages, { recursive: true });
    await cp(old, messages, { recursive: true });
    await restorePosition();
  });
  await decide('x', 'y', 'z');
  expect(await serveUntil('z')).toEqual(expect.arrayContaining(['x', 'y', 'z']));
  await decide('later');
  expect(await serveUntil('later')).toEqual(['later']);
});

test('the next loop keeps the position, also if the last decision is retired', async () => {
  await decide('b');
  await serveUntil('b');
  await askJetStream(nats, 'STREAM.MSG.DELETE.register_decided', { seq: 2 });
  await restart(await savedPosition(2));
  await decide('c');
  expect(await serveUntil('c')).toEqual(['c']);
});

test.each([{}, { description: 'Sends the bills', ack_wait: 10_000_000_000 }])(
  'a consumer that its owner has created with %j keeps its settings',
  async (own) => {
    const { consumers } = await nats.jetstreamManager();
    const needed = { durable_name: 'billing', filter_subject: 'register.decided.>', ack_policy: AckPolicy.Explicit };
    const { config: created } = await consumers.add('register_decided', { ...needed, ...own });
    await serveUntil('a');
    expect((await consumers.info('register_decided', 'billing')).config).toEqual(created);
  },
);
