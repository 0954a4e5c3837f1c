import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { TryTime } from '../../src/client/requests/attempt.ts';
import { type Attempt, inDoubt, NO_ANSWER, notStarted, refusedWith } from '../../src/client/requests/attempt.ts';
import { settleWrite } from '../../src/client/requests/settle-write.ts';
import { RetiredError } from '../../src/index.ts';
import { problemOf } from '../../src/node/nats/service/problems.ts';

const WON: Attempt = {
  type: 'answered',
  outcome: 'won',
  ballot: '0/n1/1',
  winner: '',
  bytes: new Uint8Array(0),
  tooLarge: undefined,
};
const UNKNOWN = inDoubt('No majority answered.', true);
const NOBODY = refusedWith(503, 'Nobody serves.');
const TIMES = { timeoutMs: 5_000, tryTimeoutMs: 2_000 };

let opId: string;
beforeEach(() => {
  opId = crypto.randomUUID();
  vi.useFakeTimers();
});
afterEach(() => void vi.useRealTimers());

function begin(tryOnce: (time: TryTime) => Promise<Attempt>, hasOwnId = true, name = 'a'): Promise<unknown> {
  const retired = () => new RetiredError(name);
  return settleWrite({ name, opId }, tryOnce, { ...TIMES, hasOwnId, retired }).catch((error: unknown) => error);
}

/** Returns the result or the error of a call whose attempts all end in the same way. */
async function call(attempt: Attempt, hasOwnId = true, name = 'a'): Promise<unknown> {
  const ending = begin(async () => attempt, hasOwnId, name);
  await vi.advanceTimersByTimeAsync(TIMES.timeoutMs);
  return await ending;
}

test.each([
  ['is unknown', UNKNOWN, true],
  ['is unknown, under an id that the library chose', UNKNOWN, false],
  ['has won', WON, true],
  ['has won, under an id that the library chose', WON, false],
])('a write that %s is not called refused by a later call', async (_, first, hasOwnId) => {
  await call(first, hasOwnId);
  expect(await call(NOBODY)).toMatchObject({ code: 'STELE_UNKNOWN', opId });
  expect(await call(refusedWith(429, 'Busy.'))).toMatchObject({ code: 'STELE_UNKNOWN', opId });
  for (const status of [403, 413]) {
    expect(await call(refusedWith(status, 'Not now.'))).toMatchObject({ code: 'STELE_UNKNOWN', opId });
    expect(await call(refusedWith(status, 'Not now.'), true, 'another')).toMatchObject({ code: 'STELE_REFUSED' });
  }
  expect(await call(NOBODY, true, 'another')).toMatchObject({ code: 'STELE_REFUSED' });
});

test('a write that has won under an id that the library chose is remembered after 19,999 more', async () => {
  await call(WON, false);
  for (let count = 1; count < 20_000; count += 1) await begin(async () => WON, false, `other.${count}`);
  expect(await call(NOBODY)).toMatchObject({ code: 'STELE_UNKNOWN', opId });
});

test('a write that another call has in progress is not called refused', async () => {
  void begin(() => new Promise(() => undefined));
  expect(await call(NOBODY)).toMatchObject({ code: 'STELE_UNKNOWN' });
});

test('a write that no call has started is refused each time, and nothing is claimed of other processes', async () => {
  const refusal = { code: 'STELE_REFUSED', message: expect.stringMatching(/^This call .* any other call/) };
  expect([await call(NOBODY), await call(NOBODY)]).toMatchObject([refusal, refusal]);
  expect(await call(NOBODY, false, 'b')).toMatchObject({ message: 'Register b was not written: Nobody serves.' });
});

test('a closed connection ends a loop that repeats a write, and does not deny the earlier call', async () => {
  await call(UNKNOWN);
  expect(await call(notStarted(503, 'It is closed.', false))).toMatchObject({
    isRetryable: false,
    message: expect.stringMatching(/any other call with its operation id may take effect: It is closed/),
  });
});

test('the error names the missing majority, although the last attempt had too little time to hear of it', async () => {
  const ending = begin(async ({ tryMs }) => {
    await new Promise((resolve) => setTimeout(resolve, Math.min(tryMs, 1_500)));
    return tryMs < 1_500 ? inDoubt(NO_ANSWER, true) : UNKNOWN;
  });
  await vi.advanceTimersByTimeAsync(TIMES.timeoutMs);
  expect(await ending).toMatchObject({ message: expect.stringMatching(/No majority answered/) });
});

const RETIRED = refusedWith(410, 'Retired.');
const UNKNOWN_FOR_EVER = { code: 'STELE_UNKNOWN', isRetryable: false, cause: { code: 'STELE_RETIRED' } };

test.each([true, false])('a retired name is not retried (own id: %s)', async (hasOwnId) => {
  const tryOnce = vi.fn(async () => RETIRED);
  expect(await begin(tryOnce, hasOwnId)).toEqual(new RetiredError('a'));
  expect(tryOnce).toHaveBeenCalledTimes(1);
});

test.each([true, false])('an attempt in doubt before a retirement is unknown, once (own id: %s)', async (hasOwnId) => {
  const attempts = [UNKNOWN];
  const ending = begin(async () => attempts.shift() ?? RETIRED, hasOwnId);
  await vi.advanceTimersByTimeAsync(TIMES.timeoutMs);
  expect(await ending).toMatchObject({ ...UNKNOWN_FOR_EVER, opId });
  expect(await call(RETIRED)).toEqual(new RetiredError('a'));
});

test('a write that is known to have won does not become unknown by a retirement', async () => {
  await call(UNKNOWN);
  await call(WON);
  expect(await call(RETIRED)).toEqual(new RetiredError('a'));
});

test('the error of an unknown write gives the cause that the member named, and its advice once', async () => {
  const sentence = problemOf({ outcome: 'unknown' }, opId)?.error ?? '';
  expect(await call(inDoubt(sentence, true))).toMatchObject({
    message: `The outcome of the write of register a is unknown: No majority of the members answered in time. It may or may not take effect. Write the same value again with { opId: "${opId}" } to settle it.`,
  });
});
