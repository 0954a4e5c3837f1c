import { afterEach, describe, expect, test, vi } from 'vitest';
import { createMemoryRegisters, type TestRegisters } from '../../src/testing/index.ts';
import { inLaterTurn } from '../../src/testing/real-time.ts';

/** So long that a call which waits for real time fails its test. */
const TIMES = { timeoutMs: 3_600_000, tryTimeoutMs: 1_200_000 };

afterEach(() => void vi.useRealTimers());

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn += 1) await new Promise<void>(inLaterTurn);
}

/** Returns the outcome of a call or the code of its error, unless it needs real time. */
function soon(call: Promise<unknown>): () => Promise<unknown> {
  const ended = call.then(
    (result) => Object(result).outcome,
    (error: unknown) => Object(error).code,
  );
  return () => Promise.race([ended, turns(100).then(() => 'pending')]);
}

describe.each<[string, Parameters<typeof vi.useFakeTimers>[0]]>([
  ['all clocks', {}],
  ['timers and Date', { toFake: ['setTimeout', 'clearTimeout', 'Date'] }],
  ['timers and performance', { toFake: ['setTimeout', 'clearTimeout', 'performance'] }],
  ['timers only', { toFake: ['setTimeout', 'clearTimeout'] }],
])('with fake %s', (_, fakes) => {
  describe.each<[string, (durationMs: number) => unknown]>([
    ['at once', (durationMs) => vi.advanceTimersByTime(durationMs)],
    ['step by step', (durationMs) => vi.advanceTimersByTimeAsync(durationMs)],
    ['once the request is sent', (durationMs) => turns(10).then(() => vi.advanceTimersByTime(durationMs))],
  ])('that advance %s', (_, advance) => {
    test.each<[string, (registers: TestRegisters) => Promise<unknown>, string]>([
      ['write', (registers) => registers.write('a', 1), 'STELE_UNKNOWN'],
      ['read', (registers) => registers.read('a'), 'STELE_UNAVAILABLE'],
    ])('a %s without a majority fails at its timeout', async (_, call, code) => {
      vi.useFakeTimers(fakes);
      await using registers = createMemoryRegisters(TIMES);
      await registers.loseMajority();
      const end = soon(call(registers));
      await advance(TIMES.timeoutMs);
      expect(await end()).toBe(code);
    });

    test('a write wins if the majority returns before its timeout', async () => {
      vi.useFakeTimers(fakes);
      await using registers = createMemoryRegisters(TIMES);
      await registers.loseMajority();
      const write = registers.write('a', 1);
      await advance(TIMES.timeoutMs / 2);
      await registers.restoreMajority();
      expect(await write).toMatchObject({ outcome: 'won' });
    });

    test('a write with a majority wins', async () => {
      vi.useFakeTimers(fakes);
      await using registers = createMemoryRegisters(TIMES);
      await registers.read('a');
      const write = registers.write('a', 1);
      write.catch(() => undefined);
      await advance(2 * TIMES.timeoutMs);
      expect(await write).toMatchObject({ outcome: 'won' });
    });
  });
});

test('a write that began just before the majority was lost fails at its timeout too', async () => {
  vi.useFakeTimers();
  await using registers = createMemoryRegisters(TIMES);
  await registers.read('a');
  const end = soon(registers.write('a', 1));
  await registers.loseMajority();
  vi.advanceTimersByTime(TIMES.timeoutMs);
  expect(await end()).toBe('STELE_UNKNOWN');
});

test('a planned refusal stays one, however far the timers advance', async () => {
  vi.useFakeTimers();
  await using registers = createMemoryRegisters(TIMES);
  await registers.loseMajority();
  registers.failNextWrite({ outcome: 'refused' });
  const end = soon(registers.write('a', 1));
  vi.advanceTimersByTime(TIMES.timeoutMs);
  expect(await end()).toBe('STELE_REFUSED');
});
