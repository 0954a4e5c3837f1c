import { expect, test } from 'vitest';
import { Call, CancelToken } from '../../src/client/requests/attempt.ts';
import { Overload } from '../../src/client/requests/overload.ts';
import { RoundTrip } from '../../src/client/requests/round-trip.ts';

const TIMEOUT_MS = 5_000;

test.each([
  { leftMs: 600, isShed: true },
  { leftMs: 900, isShed: false },
])('a write that a member has refused needs the time of the last win: $leftMs ms left', ({ leftMs, isShed }) => {
  const overload = new Overload(new RoundTrip());
  overload.noteWin(800);
  const nowMs = performance.now();
  const time = {
    tryMs: leftMs,
    cancelToken: new CancelToken(nowMs + leftMs),
    begunMs: nowMs + leftMs - TIMEOUT_MS,
    isRetry: true,
    unstartedTimeoutMs: TIMEOUT_MS,
  };
  expect(overload.sheds(new Call({ name: 'a', opId: 'b', value: new Uint8Array() }, time), nowMs)).toBe(isShed);
});
