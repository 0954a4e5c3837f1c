import { afterAll, beforeAll, expect, test } from 'vitest';
import { type NatsServer, startNatsServer } from '../../../support/nats-server.ts';
import { Comparison } from '../comparison.ts';
import { ALL_SEEDS_MS, seedsOf } from '../seeds.ts';
import { type Answered, callCore } from './core-calls.ts';
import { memoryNetwork, type Network, realNetwork, simulatedNetwork } from './networks.ts';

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
  ['simulated NATS', simulatedNetwork],
] as const)(
  'the %s answers as nats-server does, except for the listed differences',
  async (double, networkOf) => {
    const comparison = new Comparison(double);
    await compare(comparison, networkOf);
    expect(comparison.unseen).toEqual([]);
  },
  ALL_SEEDS_MS,
);
