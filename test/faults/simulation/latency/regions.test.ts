import { describe, expect, test } from 'vitest';
import { offer, quantile } from '../../../../bench/arrivals.ts';
import { createRegisters, type Registers } from '../../../../src/index.ts';
import { inRegions, type Layout } from './calm-cluster.ts';

type Operation = (registers: Registers, name: string) => Promise<unknown>;

const EVEN: Layout = () => 60;
const CALLS = 100;
/** The library measures the round trip during the first calls. */
const WARMUP_CALLS = 10;
const WARMUP_MS_MIN = 500;
let clients = 0;

const write: Operation = async (registers, name) => expect((await registers.write(name, 1)).outcome).toBe('won');

/** Returns the latency in the slowest region, in round trips to the home. */
async function roundTrips(layout: Layout, perSecond: number, operation = write) {
  const warmupMs = Math.max(WARMUP_MS_MIN, (1_000 * WARMUP_CALLS) / perSecond);
  const regions = await inRegions(layout, (nats) => {
    clients += 1;
    const [registers, scope] = [createRegisters(nats), `arrivals${clients}`];
    const arrivals = { perSecond, warmupMs, durationMs: (1_000 * CALLS) / perSecond };
    return offer(arrivals, (n) => operation(registers, `${scope}.${n}`));
  });
  const worst = (share: number) => Math.max(...regions.map((timesMs) => quantile(timesMs, share))) / layout(1, 2);
  return { p50: worst(0.5), p99: worst(0.99) };
}

function expectOneTrip({ p50, p99 }: { readonly p50: number; readonly p99: number }): void {
  expect(p50).toBeGreaterThan(1);
  expect(p50).toBeLessThan(1.25);
  expect(p99).toBeLessThan(1.45);
}

describe('calls that arrive at random times take one round trip from every region', () => {
  test.each([10, 50, 200])('at %i writes per second', async (perSecond) => {
    expectOneTrip(await roundTrips(EVEN, perSecond));
  });

  test('when they read empty registers', async () => {
    expectOneTrip(await roundTrips(EVEN, 50, (registers, name) => registers.read(name)));
  });

  test('among lost and repeated writes, which the nearest member answers at once', async () => {
    // They are all for one register, since the simulated store may forget that a new one is decided.
    const mixed: Operation = async (registers, name) => {
      const known = name.replace(/\d+$/, 'known');
      if (name.endsWith('.0')) return await registers.write(known, 1, { opId: 'first' });
      await write(registers, name);
      return void registers.write(known, 1, Math.random() < 0.3 ? { opId: 'first' } : {});
    };
    expectOneTrip(await roundTrips(EVEN, 30, mixed));
  });

  test('when two regions are near each other, and far from the home', async () => {
    expectOneTrip(await roundTrips((one, other) => (one === 1 || other === 1 ? 100 : 10), 20));
  });
});
