import { RefusedError, type RegisterClient, UnknownOutcomeError } from '../../index.ts';
import { link } from '../lead/tasks.ts';
import type { Chain, Version } from './chain.ts';
import { Turns } from './turns.ts';

/** Returns the next bytes of a cell. It runs again after each lost write. */
export type Step = (current: Version) => Promise<Uint8Array> | Uint8Array;

/** A call that has not returned. */
interface Call {
  readonly step: Step;
  readonly resolve: (bytes: Uint8Array) => void;
  readonly reject: (error: unknown) => void;
  /** Whether the round in progress may write its change. */
  isInRound: boolean;
  isAbandoned: boolean;
}

const CALLS_PER_ROUND_MAX = 1_024;

/**
 * Carries out the updates of one cell object, in rounds of one write. Calls that wrote by themselves would all compete
 * for the same version, and n calls would take n² / 2 writes.
 */
export class Updater {
  readonly #chain: Chain;
  readonly #turns: Turns;
  #waiting: Call[] = [];
  #isRunning = false;
  /** The number of calls that get a round each, because one of them has made a value too large. */
  #suspects = 0;

  constructor(registers: RegisterClient, chain: Chain) {
    this.#chain = chain;
    this.#turns = new Turns(registers, chain);
  }

  /** Returns the bytes of the run of `step` that took effect. */
  update(step: Step, signal: AbortSignal | undefined): Promise<Uint8Array> {
    let unlink: (() => void) | undefined;
    const updated = new Promise<Uint8Array>((resolve, reject) => {
      const call = { step, resolve, reject, isInRound: false, isAbandoned: false };
      if (signal !== undefined) unlink = this.#abandonOnAbort(call, signal);
      this.#waiting.push(call);
      if (!this.#isRunning) void this.#run();
    });
    return unlink === undefined ? updated : updated.finally(unlink);
  }

  #abandonOnAbort(call: Call, signal: AbortSignal): () => void {
    const own = new AbortController();
    own.signal.addEventListener('abort', () => {
      const sentence = `The outcome of the change of ${this.#chain.name} is unknown: the caller stopped waiting.`;
      call.isAbandoned = true;
      call.reject(call.isInRound ? new UnknownOutcomeError('', sentence, signal.reason) : signal.reason);
    });
    return link(own, signal);
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    for (let losses = 0; this.#waiting.length > 0;) {
      // This wait also lets the calls that are made at the same time join the first round.
      await this.#turns.giveWay();
      const calls = this.#waiting.splice(0, this.#suspects > 0 ? 1 : CALLS_PER_ROUND_MAX);
      // A lost write returns the winner, so only a writer that loses twice may be far behind.
      const mustRead = this.#chain.known.number === 0 || (losses > 0 && losses % 2 === 0);
      if (await this.#round(calls, mustRead).catch((error: unknown) => this.#fail(calls, error))) {
        losses = 0;
        this.#suspects = Math.max(0, this.#suspects - calls.length);
        continue;
      }
      for (const call of calls) call.isInRound = false;
      this.#waiting = [...calls, ...this.#waiting];
      losses += 1;
      await this.#turns.onLoss(losses);
    }
    this.#isRunning = false;
  }

  /** Runs the steps of some calls, and writes the last result. Returns whether that has ended the calls. */
  async #round(calls: readonly Call[], mustRead: boolean): Promise<boolean> {
    if (mustRead) await this.#chain.latest();
    const { known } = this.#chain;
    const ends: (() => void)[] = [];
    let written: Uint8Array | undefined;
    for (const call of calls) {
      if (call.isAbandoned) continue;
      call.isInRound = true;
      try {
        const bytes = await call.step({ number: known.number, bytes: written ?? known.bytes });
        written = bytes;
        ends.push(() => call.resolve(bytes));
      } catch (error) {
        call.isInRound = false;
        ends.push(() => call.reject(error));
      }
    }
    // An error of a step counts only if the value that it saw was current.
    if (written === undefined && ends.length > 0 && !mustRead) return await this.#round(calls, true);
    if (written !== undefined && !(await this.#chain.append(known.number, written))) return false;
    for (const end of ends) end();
    return true;
  }

  /** Returns whether an error has ended the calls of a round. */
  #fail(calls: readonly Call[], error: unknown): boolean {
    if (RefusedError.is(error) && error.status === 413 && calls.length > 1) {
      this.#suspects = calls.length;
      return false;
    }
    for (const call of calls) call.reject(error);
    return true;
  }
}
