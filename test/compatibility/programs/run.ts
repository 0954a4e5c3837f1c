import { sleep, until } from '../../faults/simulation/service/clients/sleep.ts';
import type { ServiceWorld } from '../../faults/simulation/service/service-world.ts';
import { type VirtualProcess, withVirtualGlobals } from '../../faults/simulation/service/virtual-process.ts';
import type { Build, Package } from './build.ts';
import { PROGRAM } from './faults.ts';
import { FEW_CALLS, type Program } from './program.ts';
import { type Stage, stageOf, worldOf } from './stage.ts';
import { type Round, WORKLOADS, type Workload } from './workloads.ts';

/** What a run has cost, by name. More is always worse, and a missing figure is 0. */
export type Figures = Record<string, number>;

/** A round that takes longer than `ROUND_MAX_MS` ends the run, which then lacks its later figures. */
export const UNFINISHED = 'rounds that did not end';
const ROUND_MAX_MS = 200_000;
/** The time that members and connections get to come back. */
const RETURN_MS = 1_000;
const SECOND_CALLS_MAX = 500;
const EXIT_MAX_MS = 60_000;
/** A workload that reads more large values than this reads the same ones again. */
const DECIDED_BYTES_MAX = 5_000_000;

/** Runs a program on virtual time: one round with its fault, and one after it. Equal arguments give equal figures. */
export async function run(program: Program, build: Build, chance: number): Promise<Figures> {
  const world = worldOf(chance);
  const { stackTraceLimit } = Error;
  // The NATS library creates an error for each request. Their stacks would take half of the time.
  Error.stackTraceLimit = 0;
  return await withVirtualGlobals(async () => {
    const process = world.spawn(PROGRAM);
    const figures = world.spawn('director').call(async () => {
      const stele = await process.call(async () => build());
      const stage = await process.call(() => stageOf(program, stele, world));
      return await new Run(program, stele, stage, process).play(world);
    });
    let isOver = false;
    const end = () => (isOver = true);
    figures.then(end, end);
    if (await world.timeline.pass(10 * ROUND_MAX_MS, () => isOver)) return await figures;
    throw new Error(`The run got stuck: ${JSON.stringify(program)}`);
  }).finally(() => (Error.stackTraceLimit = stackTraceLimit));
}

class Run {
  readonly #program: Program;
  readonly #stele: Package;
  readonly #stage: Stage;
  readonly #process: VirtualProcess;
  readonly #figures: Figures = {};
  /** Resolves with the function that ends the fault. Undefined until it begins. */
  #fault: Promise<() => Promise<void>> | undefined;
  #returnedMs = Number.POSITIVE_INFINITY;
  #steps = 0;

  constructor(program: Program, stele: Package, stage: Stage, process: VirtualProcess) {
    this.#program = program;
    this.#stele = stele;
    this.#stage = stage;
    this.#process = process;
  }

  async play(world: ServiceWorld): Promise<Figures> {
    const [stage, process] = [this.#stage, this.#process];
    const { calls } = this.#program;
    const rounds = [
      await this.#prepare('first', calls),
      await this.#prepare('second', Math.min(calls, SECOND_CALLS_MAX)),
    ];
    const sampling = setInterval(() => this.#raise('open requests', stage.openRequests()), 250);
    if (this.#program.faultAfter === 0) await this.#beginFault();
    for (const round of rounds) {
      if (!(await this.#playRound(round))) return { ...this.#figures, [UNFINISHED]: 1 };
      this.#fault ??= Promise.resolve(async () => undefined);
      await (await this.#fault)();
    }
    clearInterval(sampling);
    this.#raise('bytes in flight', world.nats.linkOf(PROGRAM).peakBytes);
    await process.call(async () => await stage.close());
    const closedMs = performance.now();
    await until(() => ![...process.timers].some((timer) => timer.hasRef()), EXIT_MAX_MS);
    this.#raise('ms until the process can exit', performance.now() - closedMs);
    await until(() => process.timers.size === 0, EXIT_MAX_MS);
    return { ...this.#figures, 'timers left': process.timers.size };
  }

  async #prepare(scope: string, calls: number): Promise<Round> {
    const { workload, valueBytes, hasScope } = this.#program;
    const { reads } = WORKLOADS[workload] as Workload;
    const value = 'v'.repeat(valueBytes);
    const distinct = reads ? DECIDED_BYTES_MAX / valueBytes : calls;
    const names = Array.from({ length: calls }, (_, at) => `${scope}${hasScope ? '.' : '-'}${at % distinct}`);
    const decide = async (some: readonly string[]) =>
      void (await this.#process.call(() => this.#stage.decide(some, value)));
    if (reads) await decide([...new Set(names)]);
    const fail = (error: unknown) => this.#fail(scope, error);
    return {
      registers: this.#stage.registers,
      recipes: this.#stele.recipes,
      scope,
      names,
      value,
      decide,
      each: async (call) => {
        const make = (name: string) => call(name).then(() => this.#step(), fail);
        if (calls > FEW_CALLS) await Promise.all(names.map(make));
        else for (const name of names) await make(name);
      },
      loop: async (items, count = Number.POSITIVE_INFINITY) => {
        let left = count;
        for await (const item of items) {
          if ('error' in item) fail(item.error);
          await this.#step();
          if (--left === 0) return;
        }
      },
      work: async () => {
        await this.#step();
        await sleep(10);
        return value;
      },
    };
  }

  /** Returns whether the round has ended. */
  async #playRound(round: Round): Promise<boolean> {
    const startedMs = performance.now();
    const played = this.#process
      .call(async () => await WORKLOADS[this.#program.workload].run(round))
      .catch((error: unknown) => this.#fail(round.scope, error));
    const hasEnded = await Promise.race([played.then(() => true), sleep(ROUND_MAX_MS).then(() => false)]);
    this.#raise(`ms of the ${round.scope} round`, performance.now() - startedMs);
    return hasEnded;
  }

  async #step(): Promise<void> {
    this.#steps += 1;
    if (this.#steps === this.#program.faultAfter && this.#fault === undefined) await this.#beginFault();
  }

  #beginFault(): Promise<unknown> {
    const { faultMs } = this.#program;
    this.#fault = this.#process.call(async () => {
      const heal = await this.#stage.beginFault();
      const end = async () => {
        await heal?.();
        this.#returnedMs = performance.now() + RETURN_MS;
        await sleep(RETURN_MS);
      };
      let ended = faultMs === undefined ? undefined : sleep(faultMs).then(end);
      return () => (ended ??= this.#process.call(end));
    });
    return this.#fault;
  }

  #fail(round: string, error: unknown): void {
    const { name, status, isRetryable } = Object(error);
    const kind = [name, status, isRetryable && '(retryable)'].filter(Boolean).join(' ');
    const counted = [`failures in the ${round} round`, `errors ${kind}`];
    if (performance.now() > this.#returnedMs) counted.push('failures after the fault');
    for (const figure of counted) this.#figures[figure] = (this.#figures[figure] ?? 0) + 1;
  }

  #raise(figure: string, value: number): void {
    this.#figures[figure] = Math.max(this.#figures[figure] ?? 0, Math.round(value));
  }
}
