import { WORKING_SHARE } from '../lead/lease.ts';
import { link, never, race, sleep } from '../lead/tasks.ts';
import { LockLostError } from './errors.ts';
import type { Line } from './line.ts';
import { lockIn, type Settings } from './options.ts';
import type { Ticket } from './ticket.ts';

/** The lock, as the work gets it. */
export interface HeldLock {
  /** The fencing token. Each holder of a lock has a higher one than all before it. */
  readonly token: number;
  /** Aborts when the work must stop: the lease cannot be renewed, or the caller's signal has aborted. */
  readonly signal: AbortSignal;
}

const NOT_RENEWED = 'its lease could not be renewed in time';

/** Keeps a lock while its work runs. Quick work costs one timer, and no signal unless it asks for one. */
export class Hold {
  readonly #ticket: Ticket;
  readonly #settings: Settings;
  #timer: ReturnType<typeof setTimeout>;
  #keeping: AbortController | undefined;
  #working: AbortController | undefined;
  #unlink: (() => void) | undefined;
  #loss: LockLostError | undefined;
  #isOver = false;

  /** @param onGone is called if the lock is gone for certain, although the work goes on. */
  constructor(line: Line, ticket: Ticket, settings: Settings, onGone: () => void) {
    this.#ticket = ticket;
    this.#settings = settings;
    const keep = () => {
      this.#keeping = new AbortController();
      this.#keep(this.#keeping.signal).then(onGone, (error: unknown) => {
        if (this.#isOver) return;
        this.#lose('its lease cannot be renewed', error);
        line.share(error);
        this.#timer = setTimeout(onGone, Math.max(0, this.#leftMs(1)));
        this.#timer.unref?.();
      });
    };
    this.#timer = setTimeout(keep, Math.max(0, ticket.quietUntilMs - performance.now()));
  }

  get signal(): AbortSignal {
    if (this.#working === undefined) {
      this.#working = new AbortController();
      if (this.#loss !== undefined) this.#working.abort(this.#loss);
      if (!this.#isOver) this.#unlink = link(this.#working, this.#settings.signal);
    }
    return this.#working.signal;
  }

  /** Stops the renewals. Returns the error if the lease has not covered all of the work. */
  end(): LockLostError | undefined {
    // After a pause, timers are late.
    if (this.#leftMs(WORKING_SHARE) <= 0) this.#lose(NOT_RENEWED);
    this.#isOver = true;
    clearTimeout(this.#timer);
    this.#keeping?.abort();
    this.#unlink?.();
    return this.#loss;
  }

  /** Renews the lease until another call has taken the lock. That goes on after a lapse: work may ignore its signal. */
  async #keep(stop: AbortSignal): Promise<void> {
    const watchClock = async (signal: AbortSignal) => {
      while (this.#leftMs(WORKING_SHARE) > 0) await sleep(this.#leftMs(WORKING_SHARE), signal);
      this.#lose(NOT_RENEWED);
      return await never(signal);
    };
    await race(stop, watchClock, (signal) => this.#ticket.keepAlive(signal));
    this.#lose('another call has taken it');
  }

  #leftMs(share: number): number {
    return this.#ticket.sinceMs + this.#ticket.leaseMs * share - performance.now();
  }

  #lose(why: string, cause?: unknown): void {
    if (this.#isOver) return;
    const reason = cause instanceof Error ? ` ${cause.message}` : '';
    const sentence = `${lockIn(this.#settings)} was lost while its work ran: ${why}. Check what the work has done.${reason}`;
    this.#loss ??= new LockLostError(sentence, cause);
    this.#working?.abort(this.#loss);
  }
}
