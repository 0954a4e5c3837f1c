import type { NatsConnection } from 'nats';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { DecisionsStream, ErasableStream } from '../../../../src/common/stream-ports.ts';
import { NatsDecisionsStream } from '../../../../src/node/nats/decisions-stream.ts';
import { StreamMemory } from '../../../../src/node/stream/stream-memory.ts';
import type { Decision } from '../../../../src/protocol/register.ts';
import { Broker } from '../../../../src/testing/nats/broker.ts';
import { MemoryStream } from '../../../../src/testing/nats/stream.ts';
import { inLaterTurn, StoppableClock } from '../../../../src/testing/real-time.ts';
import { FakeErasableStream } from '../../../node/stream/fake-erasable-stream.ts';
import { FakeStream } from '../../../node/stream/fake-stream.ts';
import { Dice } from '../../simulation/dice.ts';
import { STREAM_SETTINGS, serveMembers } from '../../simulation/service/nats/members-api.ts';
import { Comparison } from '../comparison.ts';
import { Pair } from '../pair.ts';
import { seedsOf } from '../seeds.ts';
import { memoryNetwork } from './networks.ts';
import { connectToJetStream, renewStream } from './real-stream.ts';

/* The tests of the keeper and of the eraser have their own streams. These are compared with the shipped adapter. */

const DECISION: Decision = {
  ballot: { round: 0, member: 'n1', incarnation: 1 },
  proposal: { opId: 'op', value: new Uint8Array(1) },
};
const STEPS = 40;
let nats: NatsConnection;

beforeAll(async () => {
  nats = await connectToJetStream();
});

async function realStream(onStored: FakeStream['onStored'], settings: object = {}): Promise<NatsDecisionsStream> {
  await renewStream(nats, settings);
  return await adapterOn(nats, onStored);
}

async function adapterOn(connection: NatsConnection, onStored: FakeStream['onStored']): Promise<NatsDecisionsStream> {
  const counts = { published: 0, unpublished: 0, refusedByStream: 0 };
  const ignored = { onGarbage: () => undefined, onTrouble: () => undefined };
  const sightings = new StreamMemory({ read: async () => undefined, write: async () => undefined });
  const stream = new NatsDecisionsStream({
    connection,
    member: 'n1',
    isDenied: () => false,
    counts,
    sightings,
    ...ignored,
  });
  const unused = () => Promise.reject(new Error('No tool asks.'));
  onTestFinished(stream.serve({ onStored, check: unused, erasure: unused }));
  await stream.look();
  return stream;
}

test.each(seedsOf(3))("the keeper's stream answers the calls of seed %i as JetStream does", async (seed) => {
  const [dice, fake] = [new Dice(seed), new FakeStream()];
  const [ofReal, ofFake]: [unknown[], unknown[]] = [[], []];
  fake.onStored = (...stored) => void ofFake.push(stored);
  const real = await realStream((...stored) => void ofReal.push(stored));
  const pair = new Pair<{ stream: DecisionsStream; stored: unknown[] }>(
    { stream: real, stored: ofReal },
    { stream: fake, stored: ofFake },
    new Comparison('fake streams of members'),
  );
  for (let step = 0; step < STEPS; step += 1) {
    const [name, other] = [`a.${dice.below(30)}`, `a.${dice.below(30)}`];
    await pair.call('publishing', name, async ({ stream }) => stream.publish(name, DECISION));
    await pair.read('the acknowledgements', async ({ stored }) => [...stored]);
    await pair.read('the extent', async ({ stream }) => ({ ...(await stream.look()), created: undefined }));
    await pair.call('the place', other, async ({ stream }) => (await stream.placeOf(other))?.sequence);
  }
  // Just after the original, JetStream drops a duplicate by its id, and reports no rejection.
  const isRejected = await pair.read('a duplicate', async ({ stream }) => {
    stream.publish(fake.messages[0] ?? '', DECISION);
    await stream.look();
    return stream.wasDuplicate(fake.messages[0] ?? '');
  });
  expect(isRejected).toBe(true);
});

test.each(seedsOf(5))("the eraser's stream answers the calls of seed %i as JetStream does", async (seed) => {
  const [dice, fake, real] = [new Dice(seed), new FakeErasableStream(), await realStream(() => undefined)];
  const pair = new Pair<ErasableStream>(real, fake, new Comparison('fake streams of members'));
  const inspect = () =>
    pair.read('the extent', async (stream) => ({
      ...(await stream.inspect()),
      created: undefined,
      storage: undefined,
    }));
  const drawName = () => `${dice.pick(['a', 'b', 'a.b'])}.${fake.lastSequence}`;
  for (let step = 0; step < STEPS; step += 1) {
    for (let count = dice.below(4); count >= 0; count -= 1) {
      const name = drawName();
      real.publish(name, DECISION);
      fake.append(name);
    }
    await inspect();
    const [sequence, how] = [1 + dice.below(fake.lastSequence + 1), dice.pick(['overwrite', 'unlink'] as const)];
    await pair.call('deleting', `${sequence}`, (stream) => stream.delete(sequence, how));
    await inspect();
    const wanted = dice.pick(['>', 'a.>', 'b.>', 'a.*', 'a.b.>', '*.*', 'c.>']);
    const from = 1 + dice.below(fake.lastSequence + 1);
    await pair.call('the next message', `${wanted} from ${from}`, (stream) => stream.nextFrom(from, wanted));
  }
  expect(fake.messages.length).toBeLessThan(fake.lastSequence);
});

test.each(seedsOf(3))("the simulation's stream answers a member's calls of seed %i as JetStream does", async (seed) => {
  const [dice, broker, clock] = [new Dice(seed), new Broker(inLaterTurn), new StoppableClock({ keepsAlive: false })];
  onTestFinished(() => clock.stop());
  const { name: streamName, subjects } = STREAM_SETTINGS;
  const real = await realStream(() => undefined);
  const { config } = await (await nats.jetstreamManager()).streams.info(streamName);
  serveMembers(broker, new MemoryStream(broker, clock, streamName, subjects.join()), config.metadata);
  const double = await adapterOn(await memoryNetwork(broker)((connect) => connect()), () => undefined);
  const pair = new Pair(real, double, new Comparison('fake streams of members'));
  for (let step = 1; step <= STEPS; step += 1) {
    const [name, other] = [`${dice.pick(['a', 'b'])}.${step}`, `a.${dice.below(step)}`];
    const [deleted, from, pattern] = [1 + dice.below(2 * step), 1 + dice.below(step + 1), dice.pick(['>', 'a.>'])];
    await pair.call('publishing', name, async (stream) => stream.publish(name, DECISION));
    await expect.poll(async () => (await double.inspect())?.lastSequence).toBe(step);
    await pair.read('the extent', async (stream) => {
      const extent = await stream.inspect();
      return { ...extent, created: undefined, storage: { ...extent?.storage, created: undefined } };
    });
    await pair.call('deleting', `${deleted}`, (stream) => stream.delete(deleted, 'overwrite'));
    await pair.call('the place', other, async (stream) => (await stream.placeOf(other))?.sequence);
    await pair.call('the next message', `${pattern} from ${from}`, (stream) => stream.nextFrom(from, pattern));
  }
});
