import { untyped } from '../doubles.ts';
import { type ClaimStep, firstTerm, leftAtMostMs, NOTHING, type Term } from './lease.ts';
import { decidedWithin, joinLine, type Steps } from './steps.ts';

type Timer = ReturnType<typeof setTimeout>;

/** The time before a runner listens for the question, so that quick handlers cost no subscription, even under load. */
export const LISTEN_AFTER_MS = 300;
/** A lease outlasts the loss of one renewal. */
export const RENEWALS_A_TERM = 3;
/** After an outage, a renewal should come before the retries that have waited for its end. */
const RETRY_MS_MAX = 500;

/** The runner's side of a lease (lease.ts): renews it, answers for it, and notices its loss. */
export class HeldLease {
  readonly #steps: Steps;
  readonly #claim: ClaimStep;
  readonly #first: Term;
  readonly #sinceMs: number;
  readonly #loss = new AbortController();
  readonly #work: Promise<unknown>[] = [];
  #limitMs: (() => number | undefined) | undefined;
  #isHeld = true;
  #renewal: Timer | undefined;
  #lapse: Timer | undefined;
  #stopAnswering: (() => void) | undefined;

  /** @param sinceMs the beginning of the lease, by `performance.now()`. */
  constructor(steps: Steps, claim: ClaimStep, sinceMs: number) {
    this.#steps = steps;
    this.#claim = claim;
    this.#first = firstTerm(steps, claim);
    this.#sinceMs = sinceMs;
    const { name, leaseMs } = this.#first;
    leftAtMostMs(this.#first);
    this.#beginTerm(name, sinceMs + leaseMs);
    if (claim.termMs !== undefined) this.#renewAt(1, sinceMs + leaseMs / RENEWALS_A_TERM);
  }

  /** Aborts once another call may take over, or has. Renewals go on, because the handler may ignore it. */
  get signal(): AbortSignal {
    return this.#loss.signal;
  }

  get ageMs(): number {
    return performance.now() - this.#sinceMs;
  }

  /** The end of the last possible term, by `performance.now()`. */
  get untilMs(): number {
    return this.#sinceMs + (this.#limitMs?.() ?? this.#claim.leaseMs);
  }

  /** Shortens the whole lease to the length that a function returns, while it returns one. */
  limitBy(limitMs: () => number | undefined): void {
    this.#limitMs = limitMs;
  }

  /** Makes `letGo` wait for work that outlasts its call. */
  keepFor(work: Promise<unknown>): void {
    this.#work.push(work.catch(() => undefined));
  }

  /** Lets the present term run out. */
  letGo(): void {
    if (this.#work.length > 0) void Promise.all(this.#work.splice(0)).then(() => this.letGo());
    else this.#stop();
  }

  #stop(): void {
    this.#isHeld = false;
    // The function holds a whole request, which a minor collection could otherwise not free.
    this.#limitMs = undefined;
    clearTimeout(this.#renewal);
    clearTimeout(this.#lapse);
    this.#stopAnswering?.();
  }

  #beginTerm(name: string, endMs: number): void {
    clearTimeout(this.#lapse);
    this.#lapse = tryAt(endMs, async () => this.#lose('has ended, so another call may take over'));
    this.#stopAnswering?.();
    this.#stopAnswering = this.#answerFor(name);
  }

  #renewAt(number: number, timeMs: number): void {
    this.#renewal = tryAt(timeMs, () => this.#renew(number));
  }

  async #renew(number: number): Promise<void> {
    const beganMs = performance.now();
    const leaseMs = Math.min(this.#first.leaseMs, Math.ceil(this.untilMs - beganMs));
    if (leaseMs <= 0) return;
    const name = `${this.#first.name}.${number}`;
    const writing = untyped(this.#steps.registers).write(name, joinLine({ startedMs: Date.now(), leaseMs }));
    const written = await writing.catch(() => undefined);
    if (!this.#isHeld) return;
    const pauseMs = this.#first.leaseMs / RENEWALS_A_TERM;
    // A renewal that failed is repeated under its number, so the numbers have no gap.
    if (written === undefined) return this.#renewAt(number, performance.now() + Math.min(pauseMs, RETRY_MS_MAX));
    // An earlier try that has won began its term earlier, so the next one is due at once.
    const isFresh = written.outcome === 'won';
    if (isFresh) this.#beginTerm(name, beganMs + leaseMs);
    this.#renewAt(number + 1, isFresh ? beganMs + pauseMs : 0);
    const next = await this.#steps.find(this.#claim.number + 1);
    if (next?.type !== 'claim' || !this.#isHeld) return;
    this.#stop();
    this.#lose('was taken over by another call');
  }

  #lose(how: string): void {
    this.#loss.abort(new DOMException(`The lease of ${this.#first.name} ${how}.`, 'AbortError'));
  }

  /** Answers the question about a term. Without the answer, others go by their wall clocks. Returns its ending. */
  #answerFor(name: string): () => void {
    const registers = untyped(this.#steps.registers);
    let ending: AbortController | undefined;
    const timer = tryAt(performance.now() + LISTEN_AFTER_MS, async () => {
      ending = new AbortController();
      const asked = await decidedWithin(registers, `${name}.asked`, this.untilMs - performance.now(), ending.signal);
      if (asked !== undefined && performance.now() < this.untilMs) await registers.write(`${name}.alive`, NOTHING);
    });
    return () => {
      clearTimeout(timer);
      ending?.abort();
    };
  }
}

/** Runs work at a time of `performance.now()`. It neither keeps the process alive, nor ends it by failing. */
function tryAt(timeMs: number, work: () => Promise<void>): Timer {
  const timer = setTimeout(() => void work().catch(() => undefined), Math.max(0, timeMs - performance.now()));
  timer.unref?.();
  return timer;
}
