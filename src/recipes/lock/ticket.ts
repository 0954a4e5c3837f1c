import type { CallOptions } from '../../index.ts';
import { LISTEN_AFTER_MS, RENEWALS_A_TERM } from '../idempotent/held-lease.ts';
import { NOTHING } from '../idempotent/lease.ts';
import { QUICK_MS_MAX } from '../lead/election.ts';
import { persist } from '../lead/persist.ts';
import { never, race, sleep } from '../lead/tasks.ts';
import { repeated } from '../outages.ts';
import type { Note, Queue } from './queue.ts';

/** The register of the next note. */
interface Place {
  readonly queue: Queue;
  readonly number: number;
  readonly index: number;
  /** The time of the first try to write it, by `performance.now()`. Any of the tries may be the one that wins. */
  triedMs?: number;
}

/** The owner's side of a ticket (queue.ts): takes it, renews it and ends it. */
export class Ticket {
  readonly leaseMs: number;
  /** All tickets between this one and `ahead` have ended. It is 0 once the owner has the lock. */
  ahead: number;
  /** The beginning of the lease, by `performance.now()`. */
  sinceMs = Number.NEGATIVE_INFINITY;
  readonly #id: string;
  #place: Place;

  constructor(queue: Queue, number: number, id: string, leaseMs: number) {
    this.leaseMs = leaseMs;
    this.ahead = number - 1;
    this.#id = id;
    this.#place = { queue, number, index: 0 };
  }

  get queue(): Queue {
    return this.#place.queue;
  }

  get token(): number {
    return this.queue.tokenOf(this.#place.number);
  }

  /** The time before which `keepAlive` has nothing to do, by `performance.now()`. */
  get quietUntilMs(): number {
    return this.sinceMs + Math.min(LISTEN_AFTER_MS, this.leaseMs / RENEWALS_A_TERM);
  }

  /** Writes a lease, of which the first takes the ticket. Returns false if the ticket is another's, or has ended. */
  renew(options: CallOptions): Promise<boolean> {
    // Only a holder moves, and it has a ticket already.
    const moves = (this.ahead === 0 && this.#place.index > 0 && this.queue.isPast) || undefined;
    return this.#append({ id: this.#id, startedMs: Date.now(), leaseMs: this.leaseMs, moves }, options);
  }

  /** Renews the lease, also through outages, and answers the questions about it. Returns if others end the ticket. */
  async keepAlive(stop: AbortSignal): Promise<void> {
    const pauseMs = this.leaseMs / RENEWALS_A_TERM;
    const renew = async (signal: AbortSignal) => {
      await sleep(this.sinceMs + pauseMs - performance.now(), signal);
      // One try must not use up the lease, however patient the client is.
      return await persist(() => this.renew({ signal, timeoutMs: Math.ceil(pauseMs) }), signal);
    };
    await sleep(this.quietUntilMs - performance.now(), stop);
    while (await race(stop, renew, (signal) => this.#answer(signal)));
  }

  /**
   * Ends the ticket, also one whose taking is in doubt. It waits for one short try, and never rejects. Further tries go
   * on for a lease, and keep no process alive. After that, others end the ticket.
   */
  async end(): Promise<void> {
    try {
      await this.#end();
    } catch {
      const untilMs = performance.now() + this.leaseMs;
      const isWanted = () => performance.now() < untilMs;
      repeated(() => this.#end(), isWanted, isAwaited).catch(() => undefined);
    }
  }

  async #end(): Promise<void> {
    const options = { timeoutMs: Math.min(QUICK_MS_MAX, this.leaseMs) };
    // It loses to each lease of its own that was still in doubt.
    while (await this.#append({ after: this.ahead }, options));
    const { queue, number, index } = this.#place;
    if (this.ahead === 0 && index > 0) queue.ended = Math.max(queue.ended, number);
  }

  /** Writes the next note. Returns whether the one that wins is a lease of this call. */
  async #append(note: Note, options: CallOptions): Promise<boolean> {
    const place = this.#place;
    const { queue, number, index } = place;
    place.triedMs ??= performance.now();
    const won = await queue.write(number, index, note, options);
    if (!('id' in won) || won.id !== this.#id) return false;
    let next = { queue, number, index: index + 1 };
    if (won.moves) {
      const first = await queue.follow(won, options);
      if (!('id' in first) || first.id !== this.#id) return false;
      next = { queue: queue.leave(), number: 1, index: 1 };
    }
    // A try that was given up may get its answer after a later one.
    if (this.#place === place) [this.#place, this.sinceMs] = [next, place.triedMs];
    return true;
  }

  /** Answers the question about the present lease (idempotent/lease.ts). */
  async #answer(signal: AbortSignal): Promise<never> {
    const { queue, number, index } = this.#place;
    const name = queue.nameOf(number, index - 1);
    await persist(() => queue.registers.waitFor(`${name}.asked`, { signal }), signal);
    await persist(() => queue.registers.write(`${name}.alive`, NOTHING, { signal }), signal);
    return await never(signal);
  }
}

const isAwaited = () => false;
