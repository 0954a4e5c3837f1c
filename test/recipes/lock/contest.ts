import { createRegisters } from '../../../src/index.ts';
import { sleep, until } from '../../faults/simulation/service/clients/sleep.ts';
import { ServiceWorld } from '../../faults/simulation/service/service-world.ts';
import { withVirtualGlobals } from '../../faults/simulation/service/virtual-process.ts';
import { type Stint, type Violation, violationsIn } from '../lead/checker.ts';
import { Caller, type Traits } from './caller.ts';
import type { Load } from './instances.ts';
import { namesIn } from './names.ts';
import { HOLDER_STAYS, IS_SERVED } from './properties.ts';

export type Scene = (contest: Contest) => Promise<void>;

const RUN_MS_MAX = 600_000;

/** Callers of one lock, with the shipped client, service and members, on a simulated NATS and virtual time. */
export class Contest {
  readonly world: ServiceWorld;
  readonly load: Load;
  /** The work of each call, with its token as the epoch. */
  readonly stints: Stint[] = [];
  readonly violations: Violation[] = [];
  /** The `keep` of all callers. */
  keep: string | undefined;
  readonly #callers: Caller[] = [];

  /** Plays a scene, and checks it. Equal arguments give equal runs. */
  static play(seed: number, scene: Scene, load: Load): Promise<Contest> {
    const contest = new Contest(seed, load);
    const { world } = contest;
    const direct = async () => {
      await world.addClient();
      await world.heal();
      await scene(contest);
    };
    return withVirtualGlobals(async () => {
      let isOver = false;
      void world
        .spawn('director')
        .call(direct)
        .catch((error: unknown) => contest.flag('the scene can be played', String(Object(error).stack ?? error)))
        .finally(() => {
          isOver = true;
        });
      if (!(await world.timeline.pass(RUN_MS_MAX, () => isOver))) contest.flag('the scene ends', 'It got stuck.');
      contest.violations.push(...violationsIn(contest.stints), ...world.recorder.violations);
      return contest;
    });
  }

  private constructor(seed: number, load: Load) {
    this.world = new ServiceWorld(seed, {}, false, true);
    this.load = load;
  }

  get nowMs(): number {
    return this.world.timeline.nowMs;
  }

  get running(): Caller[] {
    return this.#callers.filter(({ process }) => process.isAlive);
  }

  start(traits: Traits = {}): Caller {
    // The operator is c1.
    const caller = new Caller(this, `c${this.#callers.length + 2}`, traits);
    this.#callers.push(caller);
    return caller;
  }

  /** Starts a process that takes the lock, and waits until it works. */
  async startHolder(traits: Traits = {}): Promise<Caller> {
    const holder = this.start(traits);
    void holder.call({ workMs: Number.POSITIVE_INFINITY });
    await this.expectServed(holder, 10_000);
    return holder;
  }

  /** Starts processes that wait for the lock, one after the other. */
  async startWaiters(count: number, traits: Traits = {}): Promise<Caller[]> {
    const waiters: Caller[] = [];
    while (waiters.length < count) {
      const waiter = this.start(traits);
      void waiter.call({ workMs: 10 });
      waiters.push(waiter);
      await sleep(100 + 100 * this.world.wayMs);
    }
    return waiters;
  }

  /** Requires that work of a caller begins within a time. */
  async expectServed(caller: Caller, withinMs: number): Promise<void> {
    const { nowMs } = this;
    const isInTime = ({ candidate, fromMs }: Stint) =>
      candidate === caller.name && fromMs >= nowMs && fromMs <= nowMs + withinMs;
    if (await until(() => this.stints.some(isInTime), withinMs)) return;
    this.flag(IS_SERVED, `${caller.name} did not work within ${withinMs} ms.`);
  }

  /** Requires that the last work to begin is that of a caller, and that its signal has not aborted. */
  expectHolder(holder: Caller): void {
    const last = this.stints.at(-1);
    if (last?.candidate !== holder.name || last.toMs !== Infinity) this.flag(HOLDER_STAYS, holder.name);
  }

  async names(): Promise<string[]> {
    const [operator] = this.world.clients;
    return (await operator?.process.call(() => namesIn(createRegisters(operator.nats)))) ?? [];
  }

  flag(property: string, detail: string): void {
    this.world.note(`VIOLATION ${property}`);
    this.violations.push({ property, detail });
  }
}
