import { expect, test } from 'vitest';
import { offer } from '../../bench/arrivals.ts';
import { measure } from '../../bench/load.ts';
import { onVirtualTime } from '../faults/simulation/latency/calm-cluster.ts';
import { sleep } from '../faults/simulation/service/clients/sleep.ts';

const nothing = async () => undefined;

test('a count is carried out to the last operation, all of them at once where it says so', async () => {
  const begun: number[] = [];
  const operation = async (n: number) => void begun.push(n);
  const measured = await measure({ inFlight: 500, warmupMs: 0, durationMs: 0, count: 500 }, operation);
  expect(measured.operations).toBe(500);
  expect(new Set(begun).size).toBe(500);
});

test('a slow operation is measured however short the time, and its first wave never counts', async () => {
  let calls = 0;
  const operation = async () => {
    calls += 1;
    await new Promise((resolve) => setTimeout(resolve, 20));
  };
  const { operations, p50Ms } = await measure({ inFlight: 8, warmupMs: 1, durationMs: 1 }, operation);
  expect(operations).toBe(8);
  expect(calls).toBeGreaterThanOrEqual(16);
  expect(p50Ms).toBeGreaterThan(15);
});

test('one wrong answer leaves no figure, and the error says how many there were', async () => {
  const operation = (n: number) => (n % 10 === 3 ? Promise.reject(new Error(`wrong ${n}`)) : nothing());
  const measured = measure({ inFlight: 100, warmupMs: 0, durationMs: 0, count: 100 }, operation);
  await expect(measured).rejects.toThrow('10 of 100 operations failed (Error: 10), the first: Error: wrong 3');
});

test('arrivals keep their rate however slow the answers are, and the warm-up does not count', async () => {
  const arrivals = { perSecond: 100, warmupMs: 10_000, durationMs: 10_000 };
  const latenciesMs = await onVirtualTime(() => offer(arrivals, () => sleep(5_000)));
  expect(Math.abs(latenciesMs.length - 1_000)).toBeLessThan(100);
  expect(latenciesMs.filter((ms) => Math.abs(ms - 5_000) > 1)).toEqual([]);
});

test('a wrong answer to an arrival leaves no figure', async () => {
  const operation = (n: number) => (n === 3 ? Promise.reject(new Error('wrong')) : nothing());
  const offered = onVirtualTime(() => offer({ perSecond: 100, warmupMs: 0, durationMs: 1_000 }, operation));
  await expect(offered).rejects.toThrow('the first: Error: wrong');
});
