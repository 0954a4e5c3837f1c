import { createRegisters, type RegisterClient, SteleError } from '../../../src/index.ts';
import { type HeldLock, LockLostError, type withLock } from '../../../src/recipes/index.ts';
import { sleep } from '../../faults/simulation/service/clients/sleep.ts';
import { VirtualProcess } from '../../faults/simulation/service/virtual-process.ts';
import { atRate } from '../lead/candidate.ts';
import type { Stint } from '../lead/checker.ts';
import type { Contest } from './contest.ts';
import { RUNS_ONCE, SETTLES } from './properties.ts';

export interface Traits {
  readonly leaseMs?: number;
  /** The speed of its monotonic clock. 1 unless given. */
  readonly rate?: number;
  /** How far its wall clock is ahead of that of the members. */
  readonly aheadMs?: number;
}

interface Call {
  readonly workMs: number;
  readonly waitMs?: number;
}

export const LEASE_MS = 2_000;
const ABORTED = 'aborted by the caller';

/** One simulated process that calls `withLock`, and records when it works. */
export class Caller {
  readonly name: string;
  readonly leaseMs: number;
  readonly process: VirtualProcess;
  readonly #contest: Contest;
  readonly #withLock: typeof withLock;
  readonly #registers: Promise<RegisterClient>;
  /** The work that is running, and the function that ends it. */
  readonly #working = new Map<Stint, () => void>();
  #calls = new AbortController();

  constructor(contest: Contest, name: string, { leaseMs = LEASE_MS, rate = 1, aheadMs = 0 }: Traits) {
    const { timeline, dice, nats } = contest.world;
    const wallAtZeroMs = Date.now() - Math.floor(timeline.nowMs) + aheadMs;
    this.name = name;
    this.leaseMs = leaseMs;
    this.process = new VirtualProcess(name, atRate(timeline, rate), dice.fork());
    this.#contest = contest;
    this.#withLock = contest.load(() => Math.floor(wallAtZeroMs + timeline.nowMs));
    this.#registers = this.process.call(async () => createRegisters(await nats.connect()));
  }

  get isWorking(): boolean {
    return this.#working.size > 0;
  }

  /** Calls `withLock`. Returns `done`, or the code of its error. */
  call({ workMs, waitMs }: Call): Promise<string> {
    const { world, keep } = this.#contest;
    const { signal } = this.#calls;
    const options = { scope: world.registers.prefix, key: 'k', leaseMs: this.leaseMs, keep, waitMs, signal };
    let runs = 0;
    const work = (lock: HeldLock) => {
      if (++runs > 1) this.#contest.flag(RUNS_ONCE, this.name);
      return this.#work(lock, workMs);
    };
    const explain = (error: unknown) => {
      const isExpected =
        runs > 0
          ? LockLostError.is(error)
          : error === ABORTED || (Number.isFinite(waitMs) && SteleError.is(error) && error.isRetryable);
      if (!isExpected) this.#contest.flag(SETTLES, `${this.name}: ${Object(error).stack ?? error}`);
      return Object(error).code ?? error;
    };
    return this.process.call(async () => await this.#withLock(await this.#registers, options, work).catch(explain));
  }

  kill(): void {
    this.process.end();
    for (const stint of this.#working.keys()) this.#stop(stint);
  }

  /** Aborts the signal of the calls in progress. */
  abort(): void {
    const calls = this.#calls;
    this.#calls = new AbortController();
    this.process.enter(() => calls.abort(ABORTED));
  }

  endWork(): void {
    for (const end of this.#working.values()) this.process.enter(end);
  }

  async pause(durationMs: number): Promise<void> {
    if (this.process.isFrozen) return;
    const { nowMs } = this.#contest;
    // Its work may notice the end of the lease only at the next look at the clock, and then needs its time to stop.
    const toMs = nowMs + durationMs + 0.06 * this.leaseMs;
    for (const { pauses } of this.#working.keys()) pauses.push({ fromMs: nowMs, toMs });
    this.process.freeze();
    await sleep(durationMs);
    this.process.thaw();
  }

  async #work({ token, signal }: HeldLock, workMs: number): Promise<string> {
    const { world, stints, nowMs } = this.#contest;
    const stint = { candidate: this.name, epoch: token, fromMs: nowMs, toMs: Infinity, pauses: [] };
    stints.push(stint);
    world.note(`${this.name} works with token ${token}`);
    await new Promise<void>((resolve) => {
      this.#working.set(stint, resolve);
      if (workMs === 0) resolve();
      else if (Number.isFinite(workMs)) setTimeout(resolve, workMs);
      // It takes nearly the twentieth of the lease that it may take.
      signal.addEventListener('abort', () => setTimeout(resolve, 0.049 * this.leaseMs - 1));
    });
    this.#stop(stint);
    return 'done';
  }

  #stop(stint: Stint): void {
    if (!this.#working.delete(stint)) return;
    stint.toMs = this.#contest.nowMs;
    this.#contest.world.note(`${this.name} stops working`);
  }
}
