import { createRegisters, type RegisterClient, SteleError, UnknownOutcomeError } from '../../../../src/index.ts';
import * as shipped from '../../../../src/recipes/index.ts';
import { sleep, until } from '../../../faults/simulation/service/clients/sleep.ts';
import { bringFaults, lose } from '../../../faults/simulation/service/faults.ts';
import { ServiceWorld } from '../../../faults/simulation/service/service-world.ts';
import { type VirtualProcess, withVirtualGlobals } from '../../../faults/simulation/service/virtual-process.ts';
import { isLinearizable, type Operation } from './linearizable.ts';

export const LINEARIZABLE = 'the calls are linearizable';
export const CALLS_END = 'once faults stop, every call ends';
export const NO_STRANGE_ERROR = 'only outages make calls fail';

export type Recipes = Pick<typeof shipped, 'Cell' | 'UniqueKeys'>;
export type Scene = (run: Run) => Promise<void>;

/** Makes the calls of one process. It returns a function that makes one. */
type Service = (registers: RegisterClient) => () => Promise<unknown>;

const RUN_MS_MAX = 300_000;
const FAULTY_MS = 12_000;
const PROCESSES = 3;
const CALLERS = 2;
/** All callers begin at about the same moments, so that their calls collide. */
const BEAT_MS = 250;
/** Short, so that many outcomes are unknown. */
const TIMEOUT_MS = 600;

/** Processes that use a recipe, with the shipped client, service and members, on a simulated NATS and virtual time. */
export class Run {
  readonly world: ServiceWorld;
  readonly recipes: Recipes;
  readonly violations: { readonly property: string; readonly detail: string }[] = [];
  readonly counts = { returned: 0, unknown: 0 };
  #processes = 1;

  /** Plays a scene. Equal arguments give equal runs. */
  static play(seed: number, scene: Scene, recipes: Recipes = shipped): Promise<Run> {
    const run = new Run(seed, recipes);
    const { world } = run;
    const direct = async () => {
      await world.addClient();
      await world.heal();
      await scene(run);
    };
    return withVirtualGlobals(async () => {
      let isOver = false;
      void world
        .spawn('director')
        .call(direct)
        .catch((error: unknown) => run.flag(NO_STRANGE_ERROR, String(Object(error).stack ?? error)))
        .finally(() => {
          isOver = true;
        });
      if (!(await world.timeline.pass(RUN_MS_MAX, () => isOver))) run.flag(CALLS_END, 'The scene got stuck.');
      run.violations.push(...world.recorder.violations);
      return run;
    });
  }

  private constructor(seed: number, recipes: Recipes) {
    this.world = new ServiceWorld(seed, {}, false, true);
    this.recipes = recipes;
  }

  /** Connects the calling process. */
  async connect(timeoutMs = 5_000): Promise<RegisterClient> {
    return createRegisters(await this.world.nats.connect(), { timeoutMs });
  }

  /** Runs a service in several processes, while those and the members suffer faults. Then heals all. */
  async underFaults(service: Service): Promise<void> {
    const { world } = this;
    const { dice, timeline } = world;
    const endMs = timeline.nowMs + FAULTY_MS;
    const busy = new Set<VirtualProcess>();
    const untilBeat = () => sleep(BEAT_MS - (timeline.nowMs % BEAT_MS) + dice.wait(2 * world.wayMs));
    const start = () => {
      this.#processes += 1;
      const process = world.spawn(`c${this.#processes}`);
      const loop = async (call: () => Promise<unknown>) => {
        for (; timeline.nowMs < endMs; await untilBeat()) await call().catch(this.#onError);
      };
      const serve = async () => {
        const call = service(await this.connect(TIMEOUT_MS));
        await Promise.all(Array.from({ length: CALLERS }, () => loop(call)));
      };
      busy.add(process);
      // A process that cannot connect ends.
      void process
        .call(serve)
        .catch(() => undefined)
        .then(() => busy.delete(process));
    };
    const struck: Promise<unknown>[] = dice.chance(0.7) ? [bringFaults(world, FAULTY_MS)] : [];
    for (; timeline.nowMs < endMs; await sleep(dice.wait(400))) {
      while (busy.size < PROCESSES) start();
      struck.push(this.#strike(dice.pick([...busy]), busy));
    }
    await Promise.all(struck);
    await world.heal();
    if (!(await until(() => busy.size === 0, 30_000))) this.flag(CALLS_END, `${busy.size} processes still wait.`);
  }

  /** Strikes just after a process has sent a write, which is when a fault matters most. */
  async #strike(process: VirtualProcess, busy: Set<VirtualProcess>): Promise<void> {
    const { world } = this;
    const { dice, nats } = world;
    await new Promise<void>((resolve) => {
      const watch = (from: string, _: string, subject = '') => {
        if (from === process.name && subject.includes('.write.')) resolve();
        return false;
      };
      nats.losses.add(watch);
      void sleep(500).then(() => {
        nats.losses.delete(watch);
        resolve();
      });
    });
    const durationMs = 100 * 30 ** dice.next();
    const fault = dice.pick(['killed', 'paused', 'deaf']);
    world.count(`${fault} service`);
    if (fault === 'deaf') return await lose(world, durationMs, (_, to) => to === process.name);
    if (fault === 'killed') {
      busy.delete(process);
      return process.end();
    }
    process.freeze();
    await sleep(durationMs);
    process.thaw();
  }

  /**
   * Makes a call, and adds it to a history. One that fails with any error but an unknown outcome must have no effect.
   * @param model gets the result, or undefined if that is unknown.
   */
  async record<State, Result>(
    history: Operation<State>[],
    text: string,
    call: () => Promise<Result>,
    model: (state: State, outcome: { readonly result: Result } | undefined) => readonly State[],
  ): Promise<Result> {
    const { timeline } = this.world;
    const open = { text, fromMs: timeline.nowMs, toMs: Infinity, apply: (state: State) => model(state, undefined) };
    history.push(open);
    try {
      const result = await call();
      const apply = (state: State) => model(state, { result });
      Object.assign(open, { text: `${text}: ${JSON.stringify(result)}`, toMs: timeline.nowMs, apply });
      this.counts.returned += 1;
      return result;
    } catch (error) {
      if (UnknownOutcomeError.is(error)) this.counts.unknown += 1;
      else history.splice(history.indexOf(open), 1);
      throw error;
    }
  }

  check<State>(history: readonly Operation<State>[], initial: State): void {
    if (isLinearizable(history, initial)) return;
    const lines = history.map(({ fromMs, toMs, text }) => `${fromMs.toFixed(1)} to ${toMs.toFixed(1)}  ${text}`);
    this.flag(LINEARIZABLE, lines.join('\n'));
  }

  flag(property: string, detail: string): void {
    this.violations.push({ property, detail });
  }

  readonly #onError = (error: unknown): void => {
    if (UnknownOutcomeError.is(error) || (SteleError.is(error) && error.isRetryable)) return;
    this.flag(NO_STRANGE_ERROR, String(Object(error).stack ?? error));
  };
}

/** Hands out one subject after another, each for a few calls, so that its history is short enough to search. */
export class Subjects<State> {
  readonly all: { readonly name: string; readonly history: Operation<State>[] }[] = [];
  readonly #prefix: string;
  readonly #callsEach: number;
  #calls = 0;

  constructor({ world }: Run, callsEach: number) {
    this.#callsEach = callsEach;
    this.#prefix = world.registers.prefix;
  }

  /** Returns the subject for a call, and a number that no other call has. */
  next(): Subjects<State>['all'][number] & { readonly call: number } {
    const at = Math.floor(this.#calls++ / this.#callsEach);
    const subject = this.all[at] ?? { name: `${this.#prefix}.s${at}`, history: [] };
    this.all[at] = subject;
    return { ...subject, call: this.#calls };
  }
}
