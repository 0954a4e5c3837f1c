import { describe, expect, test } from 'vitest';
import type { Settings } from '../../../../src/common/settings.ts';
import { OperationQueue } from '../../../../src/node/roles/overload/queue.ts';
import { contextOf } from '../../../support/member/context.ts';

/** A queue with batches of 64 operations, whose member finishes them when it is told to. */
function world(settings: Partial<Settings> = {}) {
  const { context, clock } = contextOf({ settings: { batchRegistersMax: 64, ...settings } });
  const queue = new OperationQueue(context);
  const open: ((isFinished: boolean) => void)[] = [];
  const [begun, shed]: [number[], number[]] = [[], []];
  let added = 0;
  const add = (count: number, bytes = 0) => {
    for (let left = count; left > 0; left -= 1) {
      const number = added++;
      const begin = () => begun.push(number) && open.push(queue.begin(bytes));
      if (queue.hasRoom) begin();
      else queue.wait((isLate) => (isLate ? shed.push(number) : begin()));
    }
  };
  /** Ends the oldest operations after a time. */
  const step = async (ms: number, count = open.length, isFinished = true) => {
    await clock.pass(ms);
    for (const end of open.splice(0, count)) end(isFinished);
    await Promise.resolve();
  };
  /** Keeps the queue full, while the member finishes some operations in each step. */
  const flood = async (steps: number, stepMs: number, count: number) => {
    for (let left = steps; left > 0; left -= 1) {
      await step(stepMs, count);
      add(2 * count);
    }
  };
  return { queue, clock, open, begun, shed, add, step, flood };
}

describe('the window', () => {
  test.each([
    ['small values', {}, 0, 253],
    ['values of 64 KiB', {}, 65_536, 29],
    ['values that are larger than a batch', {}, 4_194_304, 4],
    ['more batches', { fullBatchesInFlightMax: 8 }, 0, 505],
  ])('begins with the batches that may be in flight: %s', (_, settings, bytes, window) => {
    const { open, add } = world(settings);
    add(1_000, bytes);
    expect(open).toHaveLength(window);
  });

  test.each([
    { member: 'a quick member', stepMs: 20, count: 100, window: 253 },
    { member: 'a thin link', stepMs: 20, count: 2, window: 40 },
    { member: 'slow disks', stepMs: 700, count: 200, window: 500 },
  ])('follows the rate of $member', async ({ stepMs, count, window }) => {
    const { open, flood } = world();
    await flood(10_000 / stepMs, stepMs, count);
    expect(open.length / window).toBeGreaterThan(0.8);
    expect(open.length / window).toBeLessThan(1.25);
  });

  test('has at most 4,096 operations of a quick member, however fast it finishes them', async () => {
    const { open, add, flood } = world({ batchRegistersMax: 2_048 });
    add(10_000);
    await flood(10, 20, 2_000);
    expect(open).toHaveLength(4_096);
  });

  test('is not lowered by a light load, however slow', async () => {
    const { open, add, step } = world();
    for (const ms of [5, 3_000, 5, 3_000]) {
      add(1);
      await step(ms);
    }
    add(1_000);
    expect(open).toHaveLength(253);
  });

  test('closes while nothing is finished, and opens within a few steps', async () => {
    const { open, add, step } = world();
    add(2_000);
    await step(1_500, open.length, false);
    expect(open).toHaveLength(4);
    for (const _ of [1, 2]) await step(10);
    expect(open.length).toBeGreaterThan(250);
  });
});

describe('operations that wait', () => {
  test('begin in the order of their arrival, before later ones', async () => {
    const { begun, open, add, step } = world();
    add(300);
    for (const end of open.splice(0, 10)) end(false);
    add(1);
    await step(10);
    expect(begun).toEqual(Array.from({ length: 301 }, (_, at) => at));
  });

  test('are shed after a long time in a burst, and after a short one until the queue has been empty', async () => {
    const { queue, clock, shed, add } = world();
    add(254);
    await clock.pass(2_000);
    add(1);
    await clock.pass(450);
    add(1);
    expect([shed, queue.isFlood]).toEqual([[], false]);
    await clock.pass(100);
    expect([shed, queue.isFlood]).toEqual([[253, 254], true]);
    await clock.pass(300);
    expect([shed, queue.isFlood]).toEqual([[253, 254, 255], false]);
    add(1);
    await clock.pass(2_400);
    expect(shed).toHaveLength(3);
  });
});
