import { StateTable } from './table.ts';

export interface Limits {
  readonly statesMax: number;
  readonly budgetMs: number;
  /** Milliseconds since some start. */
  readonly now: () => number;
}

/** What is told of each event: the next state, in a buffer that is used again, or a rule that the code found broken. */
export interface Visitor<Event> {
  next(state: Int32Array, event: Event): void;
  broken(what: string, event: Event): void;
}

/** A model configuration whose states are a few whole numbers each. */
export interface Searched<Event> {
  /** How many numbers make a state. */
  readonly width: number;
  initial(): Int32Array;
  /** Tells the visitor everything that can happen next, and returns how many things that is, changes or not. */
  expand(state: Int32Array, visitor: Visitor<Event>): number;
  /** Puts a state into the order that stands for all equal ones. */
  arrange(state: Int32Array): void;
  /** What promise is broken in a state, in words; undefined in a good one. */
  violationIn(state: Int32Array): string | undefined;
}

/** A broken promise, and the shortest way there. */
export interface Violation<Event> {
  readonly what: string;
  /** The states on the way, the first one first. */
  readonly path: readonly Int32Array[];
  /** What happened at the end, where the code itself stopped and there is no state after it. */
  readonly last: Event | undefined;
}

export interface Found<Event> {
  readonly states: number;
  /** Things that could happen, over all states; those that change nothing too. */
  readonly transitions: number;
  /** The longest of the shortest ways to a state, in steps. */
  readonly depth: number;
  readonly tookMs: number;
  /** Whether every reachable state was looked at. */
  readonly complete: boolean;
  readonly violation: Violation<Event> | undefined;
}

const LOOK_AT_CLOCK_EVERY = 1_024;

/** Breadth first through every state that can be reached, until one breaks a promise or the limits are met. */
export function breadthFirst<Event>(config: Searched<Event>, limits: Limits): Found<Event> {
  const table = new StateTable(config.width);
  const startedMs = limits.now();
  let violation: Violation<Event> | undefined;
  let transitions = 0;
  let depth = 0;
  let levelEnd = 1;
  let index = 0;
  table.add(config.initial(), -1);
  const visitor: Visitor<Event> = {
    next(state) {
      config.arrange(state);
      if (violation !== undefined || !table.add(state, index)) return;
      const what = config.violationIn(state);
      if (what !== undefined) violation = { what, path: pathTo(table, table.size - 1), last: undefined };
    },
    broken(what, last) {
      violation ??= { what, path: pathTo(table, index), last };
    },
  };
  let stopped = false;
  for (; index < table.size && violation === undefined && !stopped; index += 1) {
    if (index === levelEnd) {
      depth += 1;
      levelEnd = table.size;
    }
    transitions += config.expand(table.at(index), visitor);
    stopped =
      table.size > limits.statesMax ||
      (index % LOOK_AT_CLOCK_EVERY === 0 && limits.now() - startedMs > limits.budgetMs);
  }
  const complete = violation === undefined && index === table.size;
  return { states: table.size, transitions, depth, tookMs: limits.now() - startedMs, complete, violation };
}

function pathTo(table: StateTable, end: number): readonly Int32Array[] {
  const path: Int32Array[] = [];
  for (let index = end; index !== -1; index = table.parentOf(index)) path.unshift(table.at(index).slice());
  return path;
}

/** The events on the way to a violation, the last one included. */
export function eventsOf<Event>(config: Searched<Event>, { path, last }: Violation<Event>): readonly Event[] {
  const events = path.slice(1).map((target, at) => {
    let found: Event | undefined;
    config.expand(path[at] as Int32Array, {
      next(next, event) {
        const arranged = next.slice();
        config.arrange(arranged);
        if (arranged.every((part, place) => part === target[place])) found ??= event;
      },
      broken() {},
    });
    if (found === undefined) throw new Error('no event leads from one state of the path to the next');
    return found;
  });
  return last === undefined ? events : [...events, last];
}
