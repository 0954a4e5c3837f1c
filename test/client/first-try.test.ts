import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type Attempt, inDoubt, NO_ANSWER } from '../../src/client/requests/attempt.ts';
import { FirstTry } from '../../src/client/requests/first-try.ts';
import { settleWrite } from '../../src/client/requests/settle-write.ts';

const WON: Attempt = {
  type: 'answered',
  outcome: 'won',
  ballot: '0/n1/1',
  winner: 'op',
  bytes: new Uint8Array(),
  tooLarge: undefined,
};

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Writes once, and returns the time that each attempt was given. The service answers them after these times. */
async function triesOf(firstTry: FirstTry, answersMs: readonly number[], timeoutMs = 5_000): Promise<number[]> {
  const tries: number[] = [];
  const tryOnce = ({ tryMs }: { readonly tryMs: number }) => {
    const answerMs = answersMs[tries.push(tryMs) - 1] ?? 0;
    const attempt = answerMs <= tryMs ? WON : inDoubt(NO_ANSWER, true);
    return new Promise<Attempt>((resolve) => setTimeout(resolve, Math.min(answerMs, tryMs), attempt));
  };
  const options = { timeoutMs, tryTimeoutMs: 1_000, firstTry, hasOwnId: false, retired: () => expect.unreachable() };
  await Promise.all([settleWrite({ name: 'a', opId: 'op' }, tryOnce, options), vi.runAllTimersAsync()]);
  return tries;
}

test('after a quick answer, a request that died with its member is repeated after 800 ms', async () => {
  const firstTry = new FirstTry();
  await triesOf(firstTry, [5]);
  expect(await triesOf(firstTry, [Number.POSITIVE_INFINITY, 5])).toEqual([800, 1_000]);
});

test('a client whose answers take 900 ms repeats nothing', async () => {
  const firstTry = new FirstTry();
  expect([await triesOf(firstTry, [900]), await triesOf(firstTry, [900])]).toEqual([[1_000], [1_000]]);
});

test('an operation with little time in all keeps its whole first attempt', async () => {
  const firstTry = new FirstTry();
  await triesOf(firstTry, [5]);
  expect(await triesOf(firstTry, [900], 1_000)).toEqual([1_000]);
});
