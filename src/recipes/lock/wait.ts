import type { Decided } from '../../index.ts';
import { bytesOfNote } from '../cell/notes.ts';
import { leftAtMostMs, type Term, termLeftMs } from '../idempotent/lease.ts';
import { DRIFT_FACTOR } from '../lead/lease.ts';
import { never, race, sleep } from '../lead/tasks.ts';
import { LockHeldError } from './errors.ts';
import { lockIn, type Settings } from './options.ts';
import { type Note, noteOf, type Queue } from './queue.ts';

/*
 * A caller that has known a lease for its whole length is certain that it is over. One whose `waitMs` ends sooner could
 * never get the lock of a dead holder. So only that one also trusts the wall clocks, and asks the owner first, as
 * idempotent/lease.ts describes.
 */

const VISITS_AT_ONCE_MAX = 256;

/** Returns the error for a caller whose time is up. */
export function heldError(settings: Settings): LockHeldError {
  const waited = settings.waitMs === 0 ? '' : `, also after a wait of ${settings.waitMs} ms`;
  return new LockHeldError(`${lockIn(settings)} is held by another call${waited}. The work did not run.`);
}

/** One caller's wait for the tickets ahead of it. Everything that it has begun ends with the signal. */
export class Wait {
  readonly #queue: Queue;
  readonly #settings: Settings;
  readonly #signal: AbortSignal;
  readonly #lastNotes = new Map<number, Promise<Note>>();

  constructor(queue: Queue, settings: Settings, signal: AbortSignal) {
    this.#queue = queue;
    this.#settings = settings;
    this.#signal = signal;
  }

  /**
   * Waits until the ticket `ahead` and all below it have ended, and lowers `ahead` meanwhile.
   * @returns false if the lock has moved into the next period.
   * @throws LockHeldError once `waitMs` is over.
   */
  async untilFirst(waiter: { ahead: number }): Promise<boolean> {
    for (let run = 0; waiter.ahead > this.#queue.ended;) {
      // A leap leaves a run of numbers that nobody has taken. The longer it gets, the more are visited at once.
      const lowest = Math.max(this.#queue.ended + 1, waiter.ahead - Math.min(run, VISITS_AT_ONCE_MAX));
      for (let ticket = waiter.ahead - 1; ticket >= lowest; ticket -= 1) void this.#visit(ticket);
      const note = await this.#visit(waiter.ahead);
      if (!('after' in note)) return await this.#queue.follow(note, { signal: this.#signal }).then(() => false);
      run = note.after === waiter.ahead - 1 ? run + 1 : 0;
      waiter.ahead = note.after;
    }
    waiter.ahead = 0;
    return true;
  }

  /** Begins to wait for a ticket, unless that has begun. */
  #visit(ticket: number): Promise<Note> {
    let last = this.#lastNotes.get(ticket);
    if (last === undefined) {
      last = this.#lastNoteOf(ticket);
      last.catch(() => undefined);
      this.#lastNotes.set(ticket, last);
    }
    return last;
  }

  /** Waits until a ticket has ended or moved. Ends it if nobody has taken it, or its lease is over. */
  async #lastNoteOf(ticket: number): Promise<Note> {
    let [index, decided] = await this.#latestOf(ticket);
    for (let isFirst = true; ; isFirst = false, index += 1) {
      decided ??= await this.#end(ticket, index);
      const note = noteOf(decided, ticket);
      if ('after' in note || note.moves) return note;
      // A lease that this caller has seen arrive is new, whatever the clock of its owner says.
      const startedMs = isFirst ? note.startedMs : Date.now();
      const term = { name: decided.name, winner: decided.winner, startedMs, leaseMs: note.leaseMs * DRIFT_FACTOR };
      decided = await race<Decided | undefined>(
        this.#signal,
        (signal) => this.#queue.registers.waitFor(this.#queue.nameOf(ticket, index + 1), { signal }),
        (signal) => this.#outlast(term, signal),
        (signal) => this.#lookAheadIfLate(ticket, term, signal),
      );
    }
  }

  /** Returns the index and the register of the latest note. Most tickets have one or two, which one request reads. */
  async #latestOf(ticket: number): Promise<[number, Decided | undefined]> {
    const { registers } = this.#queue;
    const options = { signal: this.#signal };
    const nameOf = (index: number) => this.#queue.nameOf(ticket, index);
    const [first, second] = await Promise.all([0, 1].map((index) => registers.find(nameOf(index), options)));
    if (second === undefined) return [0, first];
    if ('after' in noteOf(second, ticket)) return [1, second];
    const index = await this.#queue.lastFrom(1, nameOf, options);
    return [index, index === 1 ? second : await registers.find(nameOf(index), options)];
  }

  #end(ticket: number, index: number): Promise<Decided> {
    const name = this.#queue.nameOf(ticket, index);
    return this.#queue.registers.write(name, bytesOfNote({ after: ticket - 1 }), { signal: this.#signal });
  }

  /** Waits until a lease is over. */
  async #outlast(term: Term, signal: AbortSignal): Promise<undefined> {
    const { untilMs } = this.#settings;
    if (performance.now() + leftAtMostMs(term) <= untilMs) await sleep(leftAtMostMs(term), signal);
    for (;;) {
      const leftMs = await termLeftMs(this.#queue.registers, term, signal);
      if (leftMs === 0) return undefined;
      if (performance.now() >= untilMs) throw heldError(this.#settings);
      await sleep(Math.min(leftMs, untilMs - performance.now()), signal);
    }
  }

  /** Watches the lower tickets too once a renewal is late, so that the leases of many dead callers end together. */
  async #lookAheadIfLate(ticket: number, { startedMs, leaseMs }: Term, signal: AbortSignal): Promise<never> {
    await sleep(leaseMs / 2 - Math.max(0, Date.now() - startedMs), signal);
    this.untilFirst({ ahead: ticket - 1 }).catch(() => undefined);
    return await never(signal);
  }
}
