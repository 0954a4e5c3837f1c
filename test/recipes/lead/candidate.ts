import { createRegisters } from '../../../src/index.ts';
import type { OwnTerm } from '../../../src/recipes/index.ts';
import { sleep } from '../../faults/simulation/service/clients/sleep.ts';
import { VirtualProcess } from '../../faults/simulation/service/virtual-process.ts';
import type { Timeline } from '../../faults/simulation/timeline.ts';
import { SETTLES, type Stint } from './checker.ts';
import type { Election } from './election.ts';

export interface Traits {
  /** The default of `lead` unless given. */
  readonly leaseMs?: number;
  /** The speed of its clock. 1 unless given. */
  readonly rate?: number;
  /** The time that its work takes to stop. Unless given, nearly the twentieth of the lease that it may take. */
  readonly stopMs?: number;
}

export const DEFAULT_LEASE_MS = 15_000;

/** One simulated process that calls `lead` once, and records when it works. */
export class Candidate {
  readonly name: string;
  readonly leaseMs: number;
  readonly process: VirtualProcess;
  /** Undefined unless its work is running. */
  stint: Stint | undefined;
  readonly #election: Election;
  readonly #stopMs: number;
  readonly #shutdown = new AbortController();
  #endWork: ((how: 'returns' | 'throws') => void) | undefined;
  /** The values with which `lead` may settle. */
  readonly #outcomes = new Set<unknown>();

  constructor(election: Election, name: string, { leaseMs, rate = 1, stopMs }: Traits) {
    const { timeline, dice, nats } = election.world;
    this.name = name;
    this.leaseMs = leaseMs ?? DEFAULT_LEASE_MS;
    this.process = new VirtualProcess(name, atRate(timeline, rate), dice.fork());
    this.#election = election;
    this.#stopMs = stopMs ?? 0.049 * this.leaseMs - 1;
    const options = { leaseMs, signal: this.#shutdown.signal };
    const campaign = async () =>
      await election.lead(
        createRegisters(await nats.connect()),
        election.electionName,
        (term) => this.#work(term),
        options,
      );
    const settle = (outcome: unknown) => {
      if (!this.#outcomes.has(outcome)) election.flag(SETTLES, `${name}: ${Object(outcome).stack ?? outcome}`);
      this.kill();
    };
    this.process.enter(() => void campaign().then(settle, settle));
  }

  kill(): void {
    this.process.end();
    this.#endStint();
  }

  /** Aborts the signal of `lead`. The process ends when that has settled. */
  shutDown(): void {
    const reason = new Error('shutdown');
    this.#outcomes.add(reason);
    this.process.enter(() => this.#shutdown.abort(reason));
  }

  /** Lets the work end by itself, if it is running. */
  endWork(how: 'returns' | 'throws'): void {
    this.process.enter(() => this.#endWork?.(how));
  }

  async pause(durationMs: number): Promise<void> {
    if (this.process.isFrozen) return;
    const { nowMs } = this.#election.world.timeline;
    this.stint?.pauses.push({ fromMs: nowMs, toMs: nowMs + durationMs + 0.06 * this.leaseMs });
    this.process.freeze();
    await sleep(durationMs);
    this.process.thaw();
  }

  async #work({ epoch, signal }: OwnTerm): Promise<unknown> {
    const { world, stints } = this.#election;
    this.stint = { candidate: this.name, epoch, fromMs: world.timeline.nowMs, toMs: Infinity, pauses: [] };
    stints.push(this.stint);
    world.note(`${this.name} works in epoch ${epoch}`);
    const how = await new Promise((resolve) => {
      this.#endWork = resolve;
      // A signal calls back in the process that aborts it, which is this one.
      signal.addEventListener('abort', () => void sleep(this.#stopMs).then(resolve));
    });
    this.#endStint();
    const outcome = signal.aborted ? signal.reason : new Error(`The work ${how}.`);
    if (!signal.aborted) this.#outcomes.add(outcome);
    if (how === 'returns' || (signal.aborted && world.dice.chance(0.5))) return outcome;
    throw outcome;
  }

  #endStint(): void {
    if (this.stint === undefined) return;
    const { world } = this.#election;
    this.stint.toMs = world.timeline.nowMs;
    this.stint = undefined;
    world.note(`${this.name} stops working`);
  }
}

/** Returns a timeline as a clock of another speed shows it. */
export function atRate(timeline: Timeline, rate: number): Timeline {
  const view: Pick<Timeline, 'nowMs' | 'plan' | 'cancel'> = {
    get nowMs() {
      return timeline.nowMs * rate;
    },
    plan: (delayMs, run) => timeline.plan(delayMs / rate, run),
    cancel: (moment) => timeline.cancel(moment),
  };
  return view as Timeline;
}
