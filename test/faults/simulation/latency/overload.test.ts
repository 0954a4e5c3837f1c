import { expect, test } from 'vitest';
import { Call, CancelToken } from '../../../../src/client/requests/attempt.ts';
import { Overload } from '../../../../src/client/requests/overload.ts';
import { sleep } from '../service/clients/sleep.ts';
import { onVirtualTime } from './calm-cluster.ts';

const NOTHING = new Uint8Array();
const WON = { type: 'answered', outcome: 'won', ballot: '', winner: '', bytes: NOTHING, tooLarge: undefined } as const;
const TIMEOUT_MS = 5_000;

/** Returns an `Overload` that has seen a slow win and a timeout, and a write that has waited for this long. */
async function flooded(waitedMs: number) {
  const overload = new Overload();
  const time = {
    tryMs: 1_000,
    cancelToken: new CancelToken(performance.now() + TIMEOUT_MS),
    unstartedTimeoutMs: TIMEOUT_MS,
  };
  const call = new Call({ name: 'orders.1', opId: 'op', value: NOTHING }, time);
  await sleep(waitedMs);
  overload.note(WON, performance.now() - 1_500, false);
  overload.onTimeUp(TIMEOUT_MS);
  return { overload, sheds: () => overload.sheds(call, performance.now()) };
}

test.each([
  [1_900, false],
  [2_100, true],
])('under a flood, a write that has waited for %i ms is refused: %s', (waitedMs, isRefused) =>
  onVirtualTime(async () => expect((await flooded(waitedMs)).sheds()).toBe(isRefused)),
);

test('the quick win of a new write ends the wide margin, and that of a started write does not', () =>
  onVirtualTime(async () => {
    const { overload, sheds } = await flooded(3_000);
    overload.note(WON, performance.now() - 5, true);
    expect(sheds()).toBe(true);
    overload.note(WON, performance.now() - 5, false);
    expect(sheds()).toBe(false);
  }));
