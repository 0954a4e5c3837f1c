import { expect, test } from 'vitest';
import { Call, CancelToken } from '../../../../src/client/requests/attempt.ts';
import { Overload } from '../../../../src/client/requests/overload.ts';
import { RoundTrip } from '../../../../src/client/requests/round-trip.ts';
import { sleep } from '../service/clients/sleep.ts';
import { onVirtualTime } from './calm-cluster.ts';

const NOTHING = new Uint8Array();
const TIMEOUT_MS = 5_000;

/** Returns an `Overload` that has seen a slow win and a timeout, and a write that has waited for this long. */
async function flooded(waitedMs: number) {
  const roundTrip = new RoundTrip();
  const overload = new Overload(roundTrip);
  const time = {
    tryMs: 1_000,
    cancelToken: new CancelToken(performance.now() + TIMEOUT_MS),
    unstartedTimeoutMs: TIMEOUT_MS,
  };
  const call = new Call({ name: 'orders.1', opId: 'op', value: NOTHING }, time);
  await sleep(waitedMs);
  roundTrip.note(1_500, true);
  overload.noteWin(1_500);
  overload.noteTimeUp(TIMEOUT_MS);
  return { roundTrip, sheds: () => overload.sheds(call, performance.now()) };
}

test.each([
  [1_900, false],
  [2_100, true],
])('under a flood, a write that has waited for %i ms is refused: %s', (waitedMs, isRefused) =>
  onVirtualTime(async () => expect((await flooded(waitedMs)).sheds()).toBe(isRefused)),
);

test('the quick win of a new write ends the wide margin, and that of a started write does not', () =>
  onVirtualTime(async () => {
    const { roundTrip, sheds } = await flooded(3_000);
    roundTrip.note(5, false);
    expect(sheds()).toBe(true);
    roundTrip.note(5, true);
    expect(sheds()).toBe(false);
  }));
