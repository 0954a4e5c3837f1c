import { RefusedError, UnavailableError, WaitTimeoutError } from '../../common/contract/errors.ts';
import { backoffMs } from '../../common/timing/pauses.ts';
import { attempt } from '../../common/timing/timers.ts';
import { onAbort } from '../abort.ts';
import type { Connection } from '../connection.ts';
import type { WaitOptions } from '../options.ts';
import type { Decided } from '../outcomes.ts';
import { missedItsTurn } from '../requests/refetches.ts';
import { subscribe, type Watched } from './announcements.ts';
import { ConnectionWatch } from './connection-watch.ts';

/** The time after which a subscription has usually reached all NATS servers of a cluster. */
const PAUSE_MIN_MS = 100;
const PAUSE_MAX_MS = 5_000;

interface Waited extends Pick<Watched, 'subject' | 'hold'> {
  readonly name: string;
  /** Reads the register. */
  find(): Promise<Decided | undefined>;
}

/**
 * Waits until a register is decided. Only a read proves that; events can be lost, and only say when to read. It
 * subscribes before the first read, so one of them sees the decision, and reads again from time to time, because the
 * servers of a NATS cluster learn of a subscription one after the other.
 */
export async function waitUntilDecided(
  connection: Connection,
  { name, subject, find, hold }: Waited,
  { timeoutMs, signal }: WaitOptions,
): Promise<Decided> {
  signal?.throwIfAborted();
  const wakeup = new Wakeup();
  let lastFailure: unknown;
  let pauseMaxMs = PAUSE_MAX_MS;
  const look = () =>
    find().catch((error: unknown) => {
      if (!mayPass(error)) throw error;
      lastFailure = error;
      // After any other failure, an early read could add to an overload, or fetch a large value twice.
      if (missedItsTurn(error)) pauseMaxMs = PAUSE_MIN_MS;
      return undefined;
    });
  const subscription = subscribe(connection, subject, { onMessage: wakeup.notify, onRefused: wakeup.fail });
  const unfollow = ConnectionWatch.of(connection).follow({ onBack: wakeup.notify, onClosed: wakeup.fail });
  const letGo = hold(wakeup.fail);
  const timeUp = () => wakeup.fail(new WaitTimeoutError(name, timeoutMs ?? 0, lastFailure));
  const timer = timeoutMs === undefined ? undefined : setTimeout(attempt, timeoutMs, timeUp, wakeup.fail);
  const endAbort = onAbort(signal, () => wakeup.fail(signal?.reason));
  try {
    for (let looks = 0; ; looks += 1) {
      wakeup.reset();
      pauseMaxMs = PAUSE_MAX_MS;
      const found = await wakeup.unlessFailed(look());
      if (found !== undefined) return found;
      await wakeup.notified(backoffMs(looks, PAUSE_MIN_MS, pauseMaxMs) * (0.75 + Math.random() / 4));
    }
  } finally {
    endAbort();
    clearTimeout(timer);
    unfollow();
    letGo();
    subscription.unsubscribe();
  }
}

/** Returns whether a failed read can succeed later without any intervention. */
function mayPass(error: unknown): boolean {
  if (error instanceof RefusedError) return error.status === 429 || error.status === 503;
  return error instanceof UnavailableError;
}

/**
 * Wakes a waiter. Each wait has a promise of its own, because a long-lived one would leak memory in every race that
 * it takes part in.
 */
class Wakeup {
  #failure: { readonly error: unknown } | undefined;
  #isNotified = false;
  #wake: () => void = () => undefined;

  readonly notify = (): void => {
    this.#isNotified = true;
    this.#wake();
  };

  /** Makes all waits reject, also later ones. The first failure counts. */
  readonly fail = (error: unknown): void => {
    this.#failure ??= { error };
    this.#wake();
  };

  reset(): void {
    this.#isNotified = false;
  }

  /** Settles like the promise, or rejects as soon as `fail` is called. */
  unlessFailed<Found>(promise: Promise<Found>): Promise<Found> {
    return new Promise((resolve, reject) => {
      this.#wake = () => this.#failure !== undefined && reject(this.#failure.error);
      this.#wake();
      promise.then(resolve, reject);
    });
  }

  /** Resolves once `notify` has been called since `reset`, or after `atMostMs`. Rejects once it has failed. */
  notified(atMostMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#wake = () => {
        clearTimeout(timer);
        if (this.#failure === undefined) resolve();
        else reject(this.#failure.error);
      };
      const timer = setTimeout(attempt, atMostMs, this.#wake, reject);
      if (this.#isNotified || this.#failure !== undefined) this.#wake();
    });
  }
}
