import { AsyncLocalStorage } from 'node:async_hooks';
import { Dice } from '../dice.ts';
import type { Moment, Timeline } from '../timeline.ts';

/*
 * The library, the service and the package `nats` use the timers, clocks and random numbers of the platform. During a
 * run these globals are replaced: code that a `VirtualProcess` has started gets virtual ones, and all other code the
 * real ones.
 */

const running = new AsyncLocalStorage<VirtualProcess>();

/** A process on virtual time. While it is frozen, its timers and its input wait. After its end, they are dropped. */
export class VirtualProcess {
  readonly name: string;
  readonly timeline: Timeline;
  readonly dice: Dice;
  /** The timers that have neither fired nor been cleared. */
  readonly timers = new Set<{ hasRef(): boolean }>();
  readonly #onEnd = new Set<() => void>();
  #isAlive = true;
  #backlog: (() => void)[] | undefined;

  constructor(name: string, timeline: Timeline, dice: Dice) {
    this.name = name;
    this.timeline = timeline;
    this.dice = dice;
  }

  /** Returns the process whose code is running. */
  static current(): VirtualProcess {
    const process = running.getStore();
    if (process === undefined) throw new Error('This code runs outside of the simulation.');
    return process;
  }

  get isAlive(): boolean {
    return this.#isAlive;
  }

  get isFrozen(): boolean {
    return this.#backlog !== undefined;
  }

  /** Runs code in this process: now, after a freeze, or never. */
  enter(run: () => void): void {
    if (!this.#isAlive) return;
    if (this.#backlog === undefined) running.run(this, run);
    else this.#backlog.push(run);
  }

  /** Runs a function in this process, and passes its result to a caller in any process. */
  call<Result>(work: () => Promise<Result>): Promise<Result> {
    return new Promise((resolve) => this.enter(() => resolve(work())));
  }

  freeze(): void {
    this.#backlog ??= [];
  }

  thaw(): void {
    const backlog = this.#backlog ?? [];
    this.#backlog = undefined;
    for (const run of backlog) this.timeline.plan(0, () => this.enter(run));
  }

  /** Registers what the operating system does at the end of the process, such as closing a socket. */
  atEnd(release: () => void): void {
    this.#onEnd.add(release);
  }

  end(): void {
    this.#isAlive = false;
    for (const release of this.#onEnd) release();
  }
}

/** Leads in place of the object that `setTimeout` of Node returns. */
class VirtualTimer {
  readonly #process: VirtualProcess;
  #moment: Moment | undefined;
  #hasRef = true;

  constructor(process: VirtualProcess, run: () => void, delayMs: number, repeats: boolean) {
    this.#process = process;
    const fire = () => {
      if (this.#moment === undefined) return;
      if (repeats) arm();
      else process.timers.delete(this);
      run();
    };
    const arm = () => {
      this.#moment = process.timeline.plan(delayMs, () => process.enter(fire));
    };
    arm();
    process.timers.add(this);
  }

  clear(): void {
    if (this.#moment !== undefined) this.#process.timeline.cancel(this.#moment);
    this.#moment = undefined;
    this.#process.timers.delete(this);
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  ref(): this {
    this.#hasRef = true;
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    return this;
  }
}

type Callback = (...args: unknown[]) => void;

/** Replaces the globals for as long as `run` takes. */
export async function withVirtualGlobals<Result>(run: () => Promise<Result>): Promise<Result> {
  const timer =
    (repeats: boolean) =>
    (process: VirtualProcess, callback: Callback, delayMs = 0, ...args: unknown[]) =>
      new VirtualTimer(process, () => callback(...args), Math.max(1, delayMs), repeats);
  const immediate = (process: VirtualProcess, callback: Callback, ...args: unknown[]) =>
    new VirtualTimer(process, () => callback(...args), 0, false);
  const clear = (_: VirtualProcess, set: VirtualTimer | undefined) => set instanceof VirtualTimer && set.clear();
  // An operation id varies in length, and so decides how many writes fit into a message.
  const idDice = new Dice(0);
  const randomValues = (_: VirtualProcess, values: Uint32Array) => {
    for (const at of values.keys()) values[at] = idDice.below(2 ** 32);
    return values;
  };
  const restores = [
    replace(globalThis, 'setTimeout', timer(false)),
    replace(globalThis, 'setInterval', timer(true)),
    replace(globalThis, 'setImmediate', immediate),
    replace(globalThis, 'clearTimeout', clear),
    replace(globalThis, 'clearInterval', clear),
    replace(globalThis, 'clearImmediate', clear),
    replace(performance, 'now', ({ timeline }) => timeline.nowMs),
    replace(Date, 'now', ({ timeline }) => Date.UTC(2030, 0) + Math.floor(timeline.nowMs)),
    replace(Math, 'random', ({ dice }) => dice.next()),
    replace(crypto, 'getRandomValues', randomValues),
  ];
  try {
    return await run();
  } finally {
    for (const restore of restores) restore();
    running.disable();
  }
}

/** @returns a function that puts the real function back. */
function replace<Args extends unknown[]>(
  owner: object,
  key: string,
  virtual: (process: VirtualProcess, ...args: Args) => unknown,
): () => void {
  const real = Reflect.get(owner, key);
  Reflect.set(owner, key, (...args: Args) => {
    const process = running.getStore();
    return process === undefined ? Reflect.apply(real, owner, args) : virtual(process, ...args);
  });
  return () => void Reflect.set(owner, key, real);
}
