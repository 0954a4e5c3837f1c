import type { PingOutcome, RegisterClient } from '../../index.ts';
import { endOf } from '../ends.ts';
import { nameOf } from '../leader.ts';
import { ignoreRetired } from '../retired.ts';
import { warnOnce } from '../warnings.ts';
import { mayPass, persist } from './persist.ts';
import { never, race, sleep } from './tasks.ts';

/** The longest lease. Every release must assume it of a term that is retired, so it can never be raised. */
export const LEASE_MS_MAX = 60_000;

/**
 * A fact about a term, as an empty register below that of its epoch.
 * - `began`: the work of all earlier terms is over.
 * - `ended`: the work of this term is over too.
 * - `asked-<n>`, `alive-<n>`: a question of a candidate that cannot ping the leader, and its answer.
 */
type Note = 'began' | 'ended' | `${'asked' | 'alive'}-${number}`;

type Signal = AbortSignal | undefined;

export const QUICK_MS_MAX = 3_000;
const NOTHING = new Uint8Array();
const CANDIDATE = /^lead\/[0-9a-f]{32}\/([1-9]\d{2,4})ms$/;

/** The registers and pings of an election, as one candidate uses them. Calls last through outages. */
export class Election {
  readonly name: string;
  /** The name of this candidate. It ends with the lease, which is how the others learn that. */
  readonly candidate: string;
  readonly leaseMs: number;
  /** The time that a candidate spends on a step which only spares its successor a wait. */
  readonly quickMs: number;
  readonly #registers: RegisterClient;

  constructor(registers: RegisterClient, name: string, leaseMs: number) {
    const random = Array.from(crypto.getRandomValues(new Uint32Array(4)), (bits) => bits.toString(16).padStart(8, '0'));
    this.name = name;
    this.candidate = `lead/${random.join('')}/${leaseMs}ms`;
    this.leaseMs = leaseMs;
    this.quickMs = Math.min(QUICK_MS_MAX, leaseMs);
    this.#registers = registers;
  }

  /** Returns the latest epoch, or 0. It warns if the first try fails, because a wrong prefix looks like an outage. */
  async firstLook(signal: Signal): Promise<number> {
    try {
      return await this.#latestFrom(1, signal);
    } catch (error) {
      signal?.throwIfAborted();
      if (!mayPass(error)) throw error;
      warnOnce(`lead cannot read the election ${this.name}, and keeps trying. ${error.message}`);
      return await this.latestEpoch(1, signal);
    }
  }

  /** Returns the latest epoch, or 0, given that all below `from` are decided or retired. */
  latestEpoch(from: number, signal: Signal): Promise<number> {
    return persist(() => this.#latestFrom(from, signal), signal);
  }

  /** Runs for an epoch. Returns whether this candidate has won it. */
  async win(epoch: number, signal: Signal): Promise<boolean> {
    // Every try is the same write, so the next one settles an unknown outcome.
    const options = { signal, opId: this.candidate, timeoutMs: Math.ceil(this.leaseMs / 3) };
    const write = () => this.#registers.write(this.#nameOf(epoch), this.candidate, options);
    return (await persist(write, signal).catch(ignoreRetired))?.outcome === 'won';
  }

  /** Returns the lease of a term; undefined if it is retired. A term of `elect` has none, and is granted ours. */
  async leaseMsOf(epoch: number, signal: Signal): Promise<number | undefined> {
    const found = await this.#find(this.#nameOf(epoch), signal).catch(ignoreRetired);
    // The operation id has the name too, and reads the same under every codec.
    return found && Number(CANDIDATE.exec(found.winner)?.[1] ?? this.leaseMs);
  }

  /** Returns the time before a read that found an epoch empty; undefined if it is decided or retired. */
  emptySinceMs(epoch: number, signal: Signal): Promise<number | undefined> {
    const read = async () => {
      const beforeMs = performance.now();
      // One try must not use up the lease, however patient the client is.
      const found = await this.#registers.find(this.#nameOf(epoch), { signal, timeoutMs: Math.ceil(this.leaseMs / 3) });
      return found === undefined ? beforeMs : undefined;
    };
    return persist(read, signal).catch(ignoreRetired);
  }

  /** Writes a note, unless the term is retired. */
  async note(epoch: number, note: Note, signal: Signal): Promise<void> {
    const write = () => this.#registers.write(this.#nameOf(epoch, note), NOTHING, { signal });
    await persist(write, signal).catch(ignoreRetired);
  }

  /** Writes a note, but gives up after a short time. Without `began`, a successor only waits longer. */
  noteIfQuick(epoch: number, note: Note, stop: Signal): Promise<void> {
    const giveUp = (signal: AbortSignal) => sleep(this.quickMs, signal);
    return race(stop, giveUp, (signal) => this.note(epoch, note, signal));
  }

  /** Returns whether a term has a note. A retired term has none. */
  async has(epoch: number, note: Note, signal: Signal): Promise<boolean> {
    return (await this.#find(this.#nameOf(epoch, note), signal).catch(ignoreRetired)) !== undefined;
  }

  /** Waits until a term has the note `ended`. */
  async untilEnded(epoch: number, signal: AbortSignal): Promise<void> {
    const found = await this.#registers.waitFor(this.#nameOf(epoch, 'ended'), { signal }).catch(ignoreRetired);
    if (found === undefined) await never(signal);
  }

  /** Returns the number of the first question that the leader of an epoch has not answered; 1 if it is retired. */
  async nextQuestion(epoch: number, signal: Signal): Promise<number> {
    const end = () => endOf(this.#registers, (number) => this.#nameOf(epoch, `alive-${number}`), 1, { signal });
    return (await persist(end, signal).catch(ignoreRetired)) ?? 1;
  }

  ping(epoch: number, timeoutMs: number | undefined, signal: Signal): Promise<PingOutcome> {
    return this.#registers.ping(this.#nameOf(epoch), { signal, timeoutMs });
  }

  answerPings(epoch: number, signal: AbortSignal): Promise<never> {
    return this.#registers.answerPings(this.#nameOf(epoch), { signal });
  }

  async #latestFrom(from: number, signal: Signal): Promise<number> {
    return (await endOf(this.#registers, (epoch) => this.#nameOf(epoch), from, { signal })) - 1;
  }

  #find(name: string, signal: Signal) {
    return persist(() => this.#registers.find(name, { signal }), signal);
  }

  #nameOf(epoch: number, note?: Note): string {
    return note === undefined ? nameOf(this.name, epoch) : `${nameOf(this.name, epoch)}.${note}`;
  }
}
