import type { NatsConnection } from 'nats';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { nakAfter } from '../../../../src/client/decisions/consumers.ts';
import { NANOSECONDS_PER_MS } from '../../../../src/client/decisions/jetstream.ts';
import { Broker } from '../../../../src/testing/nats/broker.ts';
import { MemoryStream } from '../../../../src/testing/nats/stream.ts';
import { inLaterTurn, StoppableClock } from '../../../../src/testing/real-time.ts';
import { askJetStream } from '../../../support/decisions-stream.ts';
import { Comparison } from '../comparison.ts';
import { Pair } from '../pair.ts';
import { seedsOf } from '../seeds.ts';
import { memoryNetwork } from './networks.ts';
import { connectToJetStream, renewStream } from './real-stream.ts';
import { StreamCalls } from './stream-calls.ts';
import { STREAM, StreamSide, SUBJECTS } from './stream-side.ts';

const DURABLE = { durable_name: 'd', ack_policy: 'explicit', deliver_policy: 'new' } as const;
let nats: NatsConnection;

beforeAll(async () => {
  nats = await connectToJetStream();
});

/** Creates an empty stream of each kind. */
async function newPair(comparison = new Comparison('stream in memory')): Promise<Pair<StreamSide>> {
  await renewStream(nats);
  const [broker, clock] = [new Broker(inLaterTurn), new StoppableClock({ keepsAlive: false })];
  onTestFinished(() => clock.stop());
  const stream = new MemoryStream(broker, clock, STREAM.name, SUBJECTS.decidedOf('>'));
  const inMemory = await memoryNetwork(broker)((connect) => connect());
  const real = new StreamSide(nats, (seq) => askJetStream(nats, `STREAM.MSG.DELETE.${STREAM.name}`, { seq }));
  const double = new StreamSide(inMemory, async (seq) => stream.remove(stream.find({ seq }) ?? expect.unreachable()));
  return new Pair(real, double, comparison);
}

/** Waits until the consumer has counted the messages too. The server does that in the background. */
async function publishAll(side: StreamSide, names: readonly string[]): Promise<void> {
  for (const name of names) await side.publish(name, '', true);
  await expect.poll(() => side.find('d')).toMatchObject({ num_pending: names.length });
}

test.each(seedsOf(10))('the stream in memory answers the calls of seed %i as JetStream does', async (seed) => {
  await new StreamCalls(await newPair(), seed).run();
});

test('both stop at 1,000 unacknowledged messages, and go on after an acknowledgement', async () => {
  const pair = await newPair();
  await pair.call('creating', '', async (side) => typeof (await side.create('d', { ...DURABLE, ack_wait: 1e13 })));
  const names = Array.from({ length: 1_010 }, (_, index) => `a.${index}`);
  await pair.call('publishing', '', (side) => Promise.all(names.map((name) => side.publish(name, '', true))));
  await pair.read('the state', async (side) => (await side.find('d'))?.num_pending);
  await pair.call('pulling', '', (side) => side.pull('d', 999));
  const { messages } = await pair.call('pulling across the limit', '', async (side) => {
    const pulling = side.pull('d', 2);
    await expect.poll(() => side.find('d')).toMatchObject({ num_pending: 10, num_waiting: 1 });
    await side.acknowledge('d', 500, '+ACK');
    return await pulling;
  });
  expect(messages).toMatchObject([{ sequence: 1_000 }, { sequence: 1_001 }]);
  expect(await pair.call('pulling in vain', '', (side) => side.pullBriefly('d'))).toBe(408);
});

test('both deliver a message again to a waiting pull once its time is up', async () => {
  const pair = await newPair();
  const { messages } = await pair.call('pulling', '', async (side) => {
    await side.create('d', { ...DURABLE, ack_wait: 100 * NANOSECONDS_PER_MS });
    await side.publish('a', 'one', true);
    await side.pull('d', 1);
    return await side.pull('d', 1);
  });
  expect(messages).toMatchObject([{ sequence: 1, times: 2 }]);
});

test('both deliver a message again after the delay of a nak, and count it as unacknowledged meanwhile', async () => {
  const pair = await newPair();
  const { messages } = await pair.call('pulling', '', async (side) => {
    await side.create('d', { ...DURABLE, ack_wait: 1e13, max_ack_pending: 2 });
    await publishAll(side, ['a', 'b', 'c']);
    await side.pull('d', 2);
    await side.acknowledge('d', 1, nakAfter(3_600_000));
    await side.acknowledge('d', 2, nakAfter(50));
    return await side.pull('d', 1);
  });
  expect(messages).toMatchObject([{ sequence: 2, times: 2 }]);
  expect(await pair.call('pulling in vain', '', (side) => side.pullBriefly('d'))).toBe(408);
});

test('both change the limit of a durable, and keep its position', async () => {
  const pair = await newPair();
  const limitAfter = (max: number | undefined) =>
    pair.call('creating', `${max}`, async (side) => {
      await side.create('d', { ...DURABLE, ack_wait: 1e13, ...(max && { max_ack_pending: max }) });
      return (await side.find('d'))?.config.max_ack_pending;
    });
  expect(await limitAfter(undefined)).toBe(1_000);
  await pair.call('pulling', '', async (side) => {
    await publishAll(side, ['a', 'b', 'c', 'd']);
    return await side.pull('d', 2);
  });
  expect(await limitAfter(1)).toBe(1);
  await pair.call('acknowledging', '', (side) => side.acknowledge('d', 1, '+ACK'));
  expect(await pair.call('pulling in vain', '', (side) => side.pullBriefly('d'))).toBe(408);
  expect(await limitAfter(2)).toBe(2);
  expect((await pair.call('pulling', '', (side) => side.pull('d', 1))).messages).toMatchObject([{ sequence: 3 }]);
});

test('both leave a removed message out, whether it was acknowledged, delivered or waiting', async () => {
  const pair = await newPair();
  const state = () => pair.read('the state', async (side) => (await side.find('d'))?.num_pending);
  await pair.call('preparing', '', async (side) => {
    await side.create('d', { ...DURABLE, ack_wait: 1e13, max_ack_pending: 3 });
    for (let number = 1; number <= 8; number += 1) await side.publish(`a.${number}`, '', true);
    await side.pull('d', 3);
    await side.acknowledge('d', 1, '+ACK');
    for (const sequence of [1, 2, 5, 8]) await side.retire(sequence);
    await side.acknowledge('d', 3, '-NAK');
  });
  await state();
  const pulled = await pair.call('pulling', '', async (side) =>
    (await side.pull('d', 3)).messages.map(({ sequence }) => sequence),
  );
  expect(pulled).toEqual([3, 4, 6]);
  for (const sequence of [1, 3])
    await pair.call('the next message', `${sequence}`, (side) => side.nextFrom('d', sequence));
  expect(await pair.call('the last message', '', (side) => side.client.lastSequence(SUBJECTS.decidedOf('>')))).toBe(7);
  expect(await pair.call('publishing again', '', (side) => side.publish('a.9', '', true))).toBe(9);
  await pair.call('starting late', '', async (side) => {
    await side.create('late', { ack_policy: 'none', deliver_policy: 'by_start_sequence', opt_start_seq: 5 });
    return (await side.pull('late', 3)).messages.map(({ sequence }) => sequence);
  });
});

test('the listed differences still occur', async () => {
  const comparison = new Comparison('stream in memory');
  const pair = await newPair(comparison);
  await pair.call('the state of the stream', '', (side) => side.answers('STREAM.INFO', {}));
  await pair.call('a direct get', '', (side) => side.answers('DIRECT.GET', { seq: 1 }));
  const idle = { ack_policy: 'none', deliver_policy: 'new', inactive_threshold: NANOSECONDS_PER_MS } as const;
  await pair.call('creating', '', async (side) => typeof (await side.create('idle', idle)));
  await expect.poll(() => pair.call('an idle consumer', '', async (side) => !(await side.find('idle')))).toBe(true);
  expect(comparison.unseen).toEqual([]);
});
