import { type Election, LEASE_MS_MAX } from './election.ts';
import { race, sleep } from './tasks.ts';

/*
 * Why the work of two terms never overlaps, unless a process is paused or ignores its signal:
 *
 * 1. The leader of epoch n works only within its lease, which counts from before a read that found n + 1 empty.
 * 2. Reads are linearizable, so all those reads began before n + 1 was decided. Epochs are decided in order. So when a
 *    candidate learns that it has won, every earlier lease has begun, and none can be renewed.
 * 3. The winner therefore waits for the longest earlier lease that may still run. A winner can die or resign while it
 *    waits, so that need not be the last one: it looks back to a term with the note `began`, which had waited for all
 *    before it. A retired term may have had any lease, and counts as the longest.
 * 4. The note `ended` clears a term and all before it. A winner writes it only after its wait and any work are over.
 *
 * Pings have no part in this. They only decide when a candidate runs.
 */

/** The winner waits this much longer than a lease, because its clock may be faster than that of the earlier leader. */
export const DRIFT_FACTOR = 1.01;
/** The share of a lease after which the work is told to stop. It has the rest to do so. */
export const WORKING_SHARE = 0.95;
const RENEWAL_MS_MAX = 500;
const RENEWALS_A_LEASE_MIN = 5;

/** The lease of one epoch, from the win until it is lost or released. */
export class Lease {
  readonly #election: Election;
  readonly #epoch: number;
  readonly #ending = new AbortController();
  readonly wonMs = performance.now();
  /** Until the first renewal, the lease permits no work. It only limits how long the winner answers pings. */
  #sinceMs = this.wonMs;
  /** Whether another candidate took the next epoch while this lease was running. */
  isDeposed = false;
  /** Set if the lease has ended by an error that another try cannot mend. */
  failure: { readonly error: unknown } | undefined;

  constructor(election: Election, epoch: number) {
    this.#election = election;
    this.#epoch = epoch;
    this.alongside(() => this.#watchClock());
  }

  /** Aborts when the lease is lost or released. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** Runs a task for as long as the lease lasts. Its failure ends the lease. */
  alongside(task: (signal: AbortSignal) => Promise<unknown>): void {
    task(this.signal).catch((error: unknown) => {
      if (this.signal.aborted) return;
      this.failure = { error };
      this.#ending.abort(error);
    });
  }

  /** Renews the lease, or ends it if the next epoch is taken. */
  async renew(signal: AbortSignal): Promise<void> {
    const sinceMs = await this.#election.emptySinceMs(this.#epoch + 1, signal);
    if (this.leftMs() <= 0 || this.signal.aborted) return;
    this.isDeposed = sinceMs === undefined;
    if (sinceMs === undefined) this.#end('the next epoch has begun');
    else this.#sinceMs = Math.max(this.#sinceMs, sinceMs);
  }

  async keepRenewing(): Promise<never> {
    const everyMs = Math.min(RENEWAL_MS_MAX, this.#election.leaseMs / RENEWALS_A_LEASE_MIN);
    for (;;) {
      await sleep(this.#sinceMs + everyMs - performance.now(), this.signal);
      await this.renew(this.signal);
    }
  }

  /** Returns the time that is left for work, and ends the lease if there is none. After a pause, timers are late. */
  leftMs(): number {
    const leftMs = this.#sinceMs + this.#election.leaseMs * WORKING_SHARE - performance.now();
    if (leftMs <= 0) this.#end('its lease could not be renewed in time');
    return leftMs;
  }

  release(): void {
    this.#end('its leader has resigned');
  }

  async #watchClock(): Promise<never> {
    for (;;) await sleep(this.leftMs(), this.signal);
  }

  #end(why: string): void {
    this.#ending.abort(
      new DOMException(`Term ${this.#epoch} of ${this.#election.name} is over: ${why}.`, 'AbortError'),
    );
  }
}

/** Waits until the work of all terms before an epoch is over. The caller knew at `wonMs` that it had won. */
export async function waitOutEarlierTerms(
  election: Election,
  epoch: number,
  wonMs: number,
  stop: AbortSignal,
): Promise<void> {
  if (epoch === 1) return;
  const leftMs = (leaseMs: number) => wonMs + leaseMs * DRIFT_FACTOR - performance.now();
  const waitOutLeases = async (signal: AbortSignal) => {
    let longestMs = 0;
    for (let earlier = epoch - 1; earlier > 0 && leftMs(LEASE_MS_MAX) > 0; earlier -= 1) {
      if (await election.has(earlier, 'ended', signal)) break;
      longestMs = Math.max(longestMs, (await election.leaseMsOf(earlier, signal)) ?? LEASE_MS_MAX);
      if (longestMs === LEASE_MS_MAX || (await election.has(earlier, 'began', signal))) break;
    }
    await sleep(leftMs(longestMs), signal);
  };
  await race(stop, waitOutLeases, (signal) => election.untilEnded(epoch - 1, signal));
}
