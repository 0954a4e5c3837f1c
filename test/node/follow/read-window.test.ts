import { expect, test } from 'vitest';
import { ReadWindow } from '../../../src/node/follow/read-window.ts';
import { contextOf } from '../../support/member/context.ts';

function world() {
  const { context, clock } = contextOf();
  const window = new ReadWindow(context);
  /** Begins a step that ends after some time. */
  const begin = (reads: number, tookMs: number, hasSucceeded = true) =>
    window.run(reads, () => new Promise<boolean>((end) => clock.setTimeout(() => end(hasSucceeded), tookMs)), Boolean);
  /** Runs a step to its end, and returns the room after it. */
  const run = async (reads: number, tookMs: number, hasSucceeded = true) => {
    await Promise.all([begin(reads, tookMs, hasSucceeded), clock.pass(tookMs)]);
    return window.room;
  };
  return { window, begin, run, phaseMs: context.settings.phaseTimeoutMs };
}

test('concurrent steps share the window, and each may make one read', () => {
  const { window, begin } = world();
  void begin(1, 100);
  expect(window.room).toBe(3);
  void begin(3, 100);
  expect(window.room).toBe(1);
});

test('it doubles after a quick step that filled it, and halves after a slow or failed one', async () => {
  const { run, phaseMs } = world();
  expect([await run(3, 1), await run(4, 1), await run(8, phaseMs - 1)]).toEqual([4, 8, 16]);
  expect([await run(16, phaseMs), await run(8, 1, false)]).toEqual([8, 4]);
});

test('a step without reads changes nothing', async () => {
  const { run, phaseMs } = world();
  expect(await run(0, phaseMs)).toBe(4);
});

test('a step that throws gives its room back', async () => {
  const { window } = world();
  await expect(window.run(4, () => Promise.reject(new Error('The stream is gone.')), Boolean)).rejects.toThrow('gone');
  expect(window.room).toBe(4);
});

test('it grows again if many reads take no longer than one, as on a slow disk', async () => {
  const { run } = world();
  expect([await run(4, 3_000), await run(2, 3_000)]).toEqual([2, 1]);
  expect([await run(1, 3_000), await run(2, 3_000), await run(4, 4_000)]).toEqual([2, 4, 8]);
});

test('it stays small if each read adds its own time, as on a thin link', async () => {
  const { run } = world();
  expect([await run(2, 1_000), await run(1, 500), await run(2, 1_000)]).toEqual([1, 2, 1]);
});

test('a quick step ends the allowance for a slow disk', async () => {
  const { run } = world();
  expect([await run(1, 3_000), await run(4, 1), await run(8, 1_000)]).toEqual([4, 8, 4]);
});
