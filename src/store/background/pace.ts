import type { Clock } from '../../common/ports.ts';
import { Lifetime } from '../../common/timing/lifetime.ts';
import type { Extent } from '../journal/block.ts';
import type { Job, Work } from './job.ts';
import { type Effort, pauseMsOf } from './policy.ts';
import { RATE_MS, WriteMeter } from './write-meter.ts';

/** A timer cannot wait for less, so shorter steps share a pause. */
const TIMER_MS = 1;
/** The interval at which a job that is behind checks whether its pause is over. */
const BEHIND_CHECK_MS = 5;

/** Runs the background jobs of a store, with the pauses that `policy.ts` decides. Without work it has no timer. */
export class Pace {
  readonly #commits: { readonly finished: Extent };
  readonly #clock: Clock;
  readonly #lifetime: Lifetime;
  /** The jobs that are awake. One that has failed stays here, so that nothing wakes it. */
  readonly #awake = new Map<Job, Promise<void>>();
  #jobsAtWork = 0;

  constructor(commits: { readonly finished: Extent }, clock: Clock) {
    this.#commits = commits;
    this.#clock = clock;
    // Each job receives its own failures.
    this.#lifetime = new Lifetime(clock, () => undefined);
  }

  get isStopped(): boolean {
    return this.#lifetime.hasEnded;
  }

  /** Runs the passes of a job for as long as it has work. */
  wake(job: Job): void {
    if (!this.#awake.has(job) && job.hasWork && !this.isStopped) this.#awake.set(job, this.#serve(job));
  }

  /** Resolves after the present step of each job. No other follows. */
  async stop(): Promise<void> {
    this.#lifetime.end();
    await Promise.all(this.#awake.values());
  }

  /** Runs one pass of a job. */
  async run(job: Job): Promise<void> {
    const meter = new WriteMeter(this.#commits, this.#clock);
    await this.#lifetime.sleep(job.gatherMs);
    const work = job.pass();
    const counted = job.leavesIdleTime ? 0 : 1;
    this.#jobsAtWork += counted;
    try {
      // The first step gives way to load too.
      for (let effort: Effort | undefined = { workMs: 0, cost: 0 }; effort !== undefined;) {
        await this.#pause(job, effort, meter);
        meter.restart();
        effort = await this.#step(work);
      }
    } finally {
      this.#jobsAtWork -= counted;
    }
  }

  async #serve(job: Job): Promise<void> {
    try {
      do await this.run(job);
      while (job.hasWork && !this.isStopped);
      this.#awake.delete(job);
    } catch (error) {
      job.onFailure(error);
    }
  }

  /** Takes a step, or several short ones. Returns undefined at the end of the work, and after `stop`. */
  async #step(work: Work): Promise<Effort | undefined> {
    const beganMs = this.#clock.now();
    for (let cost = 0; !this.isStopped;) {
      const step = await work.next();
      if (step.done) break;
      cost += step.value;
      const workMs = this.#clock.now() - beganMs;
      if (workMs >= TIMER_MS) return { workMs, cost };
    }
    return undefined;
  }

  async #pause(job: Job, effort: Effort, meter: WriteMeter): Promise<void> {
    const beganMs = this.#clock.now();
    const leftMs = () => beganMs + pauseMsOf(job, effort, meter.read(), this.#jobsAtWork) - this.#clock.now();
    do await this.#lifetime.sleep(Math.max(TIMER_MS, Math.min(leftMs(), job.isBehind ? BEHIND_CHECK_MS : RATE_MS)));
    while (!this.isStopped && leftMs() > 0);
  }
}
