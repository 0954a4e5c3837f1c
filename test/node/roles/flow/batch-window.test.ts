import { expect, test } from 'vitest';
import { BatchWindow } from '../../../../src/node/roles/flow/batch-window.ts';
import { ManualClock } from '../../../support/member/manual-clock.ts';

const SLOW_MS = 200;

function world(registersMax = 2_048) {
  const clock = new ManualClock();
  const batchWindow = new BatchWindow({
    timeouts: { phaseMs: 2 * SLOW_MS, batchSavingMs: 0 },
    clock,
    settings: { batchRegistersMax: registersMax },
  });
  /** Runs batches side by side, each with as many registers as it may have unless told otherwise. */
  const run = async (tookMs: number, batches = 1, registers = batchWindow.batchRegistersMax) => {
    const take = () => new Promise<void>((resolve) => clock.setTimeout(resolve, tookMs));
    const running = Array.from({ length: batches }, () => batchWindow.run(registers, take));
    await clock.pass(tookMs);
    await Promise.all(running);
    return batchWindow.batchRegistersMax;
  };
  return { batchWindow, run };
}

test('batches double from a small one to the largest, while they are quick', async () => {
  const { batchWindow, run } = world();
  const limits = [batchWindow.batchRegistersMax];
  for (let batch = 0; batch < 5; batch += 1) limits.push(await run(SLOW_MS / 2 - 1));
  expect(limits).toEqual([128, 256, 512, 1_024, 2_048, 2_048]);
});

test('a batch that was not full, or not quick, says nothing for a larger one', async () => {
  const { run } = world();
  expect(await run(1, 1, 127)).toBe(128);
  expect(await run(SLOW_MS / 2)).toBe(128);
});

test('slow batches that ran side by side halve the limit once, and never below the first one', async () => {
  const { run } = world();
  while ((await run(1)) < 2_048);
  expect(await run(SLOW_MS, 4)).toBe(1_024);
  expect(await run(SLOW_MS, 4)).toBe(512);
  for (let round = 0; round < 5; round += 1) await run(SLOW_MS, 4);
  expect(await run(SLOW_MS, 1, 1)).toBe(128);
});

test('a largest batch below the first limit is kept', async () => {
  const { batchWindow, run } = world(10);
  expect(batchWindow.batchRegistersMax).toBe(10);
  expect(await run(1)).toBe(10);
  expect(await run(SLOW_MS)).toBe(10);
});
