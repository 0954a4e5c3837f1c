import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type NatsServer, startNatsServer } from '../../../support/nats-server.ts';
import { Comparison } from '../comparison.ts';
import { ALL_SEEDS_MS, seedsOf } from '../seeds.ts';
import { type Answered, callCore } from './core-calls.ts';
import { type Connect, memoryNetwork, type Network, realNetwork, simulatedNetwork } from './networks.ts';

const SEEDS = seedsOf(12);
const ofReal = new Map<number, readonly Answered[]>();
let server: NatsServer;

beforeAll(async () => {
  server = await startNatsServer();
  for (const seed of SEEDS) ofReal.set(seed, await realNetwork(server.url)((connect) => callCore(connect, seed)));
}, ALL_SEEDS_MS);

afterAll(() => server.stop());

async function compare(comparison: Comparison, networkOf: (seed: number) => Network): Promise<void> {
  for (const [seed, real] of ofReal) {
    const double = await networkOf(seed)((connect) => callCore(connect, seed));
    const calls = [`seed ${seed}`];
    for (const [index, { topic, call, answer }] of real.entries()) {
      if (call !== '') calls.push(call);
      comparison.check(topic, { real: answer, double: double[index]?.answer }, calls);
    }
  }
}

test.each([
  ['NATS in memory', () => memoryNetwork()],
  ['simulated NATS', (seed: number) => simulatedNetwork(seed)],
] as const)(
  'the %s answers as nats-server does, except for the listed differences',
  async (double, networkOf) => {
    const comparison = new Comparison(double);
    await compare(comparison, networkOf);
    expect(comparison.unseen).toEqual([]);
  },
  ALL_SEEDS_MS,
);

test.each([
  ['nats-server', () => realNetwork(server.url)],
  ['the simulated NATS', () => simulatedNetwork(1)],
] as const)('%s picks among the subscriptions of a queue group, not among its clients', async (_, networkOf) => {
  const [heavy, light] = await networkOf()(async (connect) => {
    const [one, other] = [await connect(), await connect()];
    const subscribe = (client: typeof one) => client.subscribe('weighed', { queue: 'q', callback: () => undefined });
    const groups = [Array.from({ length: 9 }, () => subscribe(one)), [subscribe(other)]];
    await other.flush();
    for (let count = 0; count < 2_000; count += 1) one.publish('weighed');
    for (const client of [one, other]) await client.drain();
    return groups.map((group) => group.reduce((sum, subscription) => sum + subscription.getReceived(), 0));
  });
  expect(heavy).toBe(2_000 - Number(light));
  // A tenth, give or take seven standard deviations.
  expect(Math.abs(Number(light) - 200)).toBeLessThan(100);
});

test('the simulated NATS denies a request as nats-server does', async () => {
  const strict = await startNatsServer({
    config:
      'no_auth_user: a, authorization: { users: [{ user: a, password: p, permissions: { publish: { deny: ["shut"] } } }] }',
  });
  onTestFinished(() => strict.stop());
  const ask = async (connect: Connect) => {
    const connection = await connect();
    const failures = ['shut', 'open'].map((subject) =>
      connection.request(subject, '', { timeout: 60_000 }).catch(({ code, message }) => ({ code, message })),
    );
    return await Promise.all(failures).finally(() => connection.close());
  };
  const real = await realNetwork(strict.url)(ask);
  expect(real).toMatchObject([{ code: 'PERMISSIONS_VIOLATION' }, { code: '503' }]);
  expect(await simulatedNetwork(1, (_, subject) => subject === 'shut')(ask)).toEqual(real);
});
