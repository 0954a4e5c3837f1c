import type { CallOptions, Decided, Registers } from '../../index.ts';
import { bytesOfNote, noteIn } from '../cell/notes.ts';
import { searchFrom } from '../cell/search.ts';
import { foreignValue } from '../foreign-value.ts';
import { periodMsOf, periodsAt } from '../idempotent/periods.ts';

/*
 * A lock is a queue of tickets, after Craig, Landin and Hagersten: each caller takes a number, and waits for the one
 * before it. Ticket n is the register `<queue>.<n>`, and `<queue>.<n>.1`, `<queue>.<n>.2`, … continue it. Each holds a
 * note: the owner writes leases, and an end is the last note.
 *
 * Why the work of two calls never overlaps, unless a process is paused or ignores its signal:
 *
 * 1. An owner works only once all lower tickets have ended, and only within its lease, which counts from before its write.
 * 2. Others end a ticket only after its latest lease is over (wait.ts). The end takes the register that the next lease
 *    needs, so either the ticket ends or it is renewed.
 * 3. A number that nobody has taken is ended like a ticket, so nobody gets in below a holder.
 *
 * With `keep`, each period (idempotent/periods.ts) has a queue of its own, and one of them is in use at a time:
 *
 * 4. A holder whose clock has left the period neither begins nor renews there. It moves: its last note is a lease with
 *    `moves`, and a copy of that is ticket 1 of the next queue. Whoever meets such a note writes the copy too, and follows.
 * 5. Callers begin in the period before their own, and so meet the move or make it. They skip only older periods and
 *    retired ones. No lease can be running there while clocks differ by less than `keep`, which is at least a lease.
 */

/** Says that the owner of a ticket lives. */
interface Lease {
  /** Identifies the call. */
  readonly id: string;
  /** On the wall clock of the owner. */
  readonly startedMs: number;
  readonly leaseMs: number;
  readonly moves?: true | undefined;
}

/** Says that this ticket has ended, and so have all between it and the ticket `after`. A release has 0. */
interface End {
  readonly after: number;
}

export type Note = Lease | End;

/** The registers of one lock. `keepMs` is infinite without a `keep`. */
interface Lock {
  readonly registers: Registers;
  readonly root: string;
  readonly hash: string;
  readonly keepMs: number;
}

/** Leaves room for a ticket in each microsecond of a period, and keeps tokens exact until the year 2255. */
const TOKENS_A_MS = 1_000;
/** Half of all notes are this one. */
const RELEASE = bytesOfNote({ after: 0 });

/** The tickets of a lock in one period, and what this process knows of them. */
export class Queue {
  readonly registers: Registers;
  /** The highest ticket that is known to be taken. */
  last = 0;
  /** All tickets up to this one are known to have ended. */
  ended = 0;
  readonly #lock: Lock;
  readonly #name: string;
  readonly #startMs: number;
  readonly #periodMs: number;
  /** Set once callers may enter it. */
  #next: Queue | undefined;

  /** Returns the queue in which a caller that knows nothing begins. */
  static first(lock: Lock): Queue {
    const periodMs = periodMsOf(lock.keepMs);
    return new Queue(lock, Number.isFinite(periodMs) ? (Math.floor(Date.now() / periodMs) - 1) * periodMs : 0);
  }

  private constructor(lock: Lock, startMs: number) {
    const { registers, root, hash, keepMs } = lock;
    this.registers = registers;
    this.#lock = lock;
    this.#name = Number.isFinite(keepMs) ? `${root}.${periodsAt(startMs, keepMs)[0]}.${hash}` : `${root}.${hash}`;
    this.#startMs = startMs;
    this.#periodMs = periodMsOf(keepMs);
  }

  /** Whether the clock of this process has left the period. */
  get isPast(): boolean {
    return Date.now() >= this.#startMs + this.#periodMs;
  }

  /** Returns the queue in which a caller begins now. */
  present(): Queue {
    let queue: Queue = this;
    while (queue.#next !== undefined) queue = queue.#next;
    return Date.now() < queue.#startMs + 2 * this.#periodMs ? queue : Queue.first(this.#lock);
  }

  /** Lets callers enter the next queue, and returns it. */
  leave(): Queue {
    this.#next ??= this.#following();
    return this.#next;
  }

  /** Completes a move. Returns the first note of the next queue, which is the copy unless the lease has lapsed. */
  async follow({ id, startedMs, leaseMs }: Lease, options?: CallOptions): Promise<Note> {
    const first = await this.#following().write(1, 0, { id, startedMs, leaseMs }, options);
    this.leave().last ||= 1;
    return first;
  }

  tokenOf(ticket: number): number {
    return this.#startMs * TOKENS_A_MS + ticket;
  }

  nameOf(ticket: number, index = 0): string {
    return index === 0 ? `${this.#name}.${ticket}` : `${this.#name}.${ticket}.${index}`;
  }

  /** Writes a note, and returns the one that wins. Notes say whose they are, so any later try settles an earlier one. */
  async write(ticket: number, index: number, note: Note, options?: CallOptions): Promise<Note> {
    const bytes = 'after' in note && note.after === 0 ? RELEASE : bytesOfNote(note);
    const written = await this.registers.write(this.nameOf(ticket, index), bytes, options);
    return written.outcome === 'won' ? note : noteOf(written, ticket);
  }

  /** Returns a taken number that an empty one follows, from a taken one on. Only a leap puts others above it. */
  async lastFrom(taken: number, nameOf: (number: number) => string, options: CallOptions): Promise<number> {
    const probe = async (number: number) => {
      const bytes = await this.registers.readBytes(nameOf(number), options);
      return bytes && { number, bytes };
    };
    const next = await probe(taken + 1);
    return (next && (await searchFrom(next, probe)))?.number ?? taken;
  }

  #following(): Queue {
    return new Queue(this.#lock, this.#startMs + this.#periodMs);
  }
}

/** @throws ValueError if the register holds no note of this ticket. */
export function noteOf(decided: Decided, ticket: number): Note {
  const { after, id, startedMs, leaseMs, moves } = Object(noteIn(decided.bytes));
  if (Number.isInteger(after) && after >= 0 && after < ticket) return { after };
  if (typeof id === 'string' && Number.isFinite(startedMs) && Number.isFinite(leaseMs)) {
    return { id, startedMs, leaseMs, moves };
  }
  throw foreignValue(decided, 'the note of a lock');
}
