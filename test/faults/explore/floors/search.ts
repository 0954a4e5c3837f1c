import { breadthFirst, eventsOf, type Found, type Limits, type Searched } from '../breadth-first.ts';
import { Interner } from '../interner.ts';
import { violationIn } from './judge.ts';
import { initialState, type Step, Steps } from './steps.ts';
import {
  MEMBERS,
  type Opener,
  type Others,
  type Rules,
  SHIPPED,
  type State,
  type Store,
  type WorldSpec,
} from './world.ts';

export interface Report extends Found<Step[1]> {
  /** The shortest way to the violation, in words; empty if there is none. */
  readonly story: readonly string[];
}

function stallIn(spec: WorldSpec, rules: Rules, state: State): string | undefined {
  const isStalled = spec.hasNoClock && state.others.told === null && new Steps(spec, rules, state).all.length === 0;
  return isStalled ? 'The member that passed a write waits for a timer.' : undefined;
}

/** Searches a world with floors. A state is the numbers of its parts. */
export function search(spec: WorldSpec, limits: Limits, rules: Rules = SHIPPED): Report {
  const parts = new Interner<object>((part) => JSON.stringify(part));
  const numbers = new WeakMap<object, number>();
  const numberOf = (part: object) => {
    const known = numbers.get(part);
    if (known !== undefined) return known;
    const number = parts.numberOf(part);
    numbers.set(parts.get(number), number);
    return number;
  };
  const pack = ({ stores, openers, others }: State) => Int32Array.from([...stores, ...openers, others].map(numberOf));
  const unpack = (packed: Int32Array): State => {
    const all = Array.from(packed, (number) => parts.get(number));
    const { length } = MEMBERS;
    return {
      stores: all.slice(0, length) as Store[],
      openers: all.slice(length, -1) as Opener[],
      others: all.at(-1) as Others,
    };
  };
  const world: Searched<Step[1]> = {
    width: 2 * MEMBERS.length + 1,
    initial: () => pack(initialState(spec, rules)),
    expand: (packed, visitor) => {
      const { all } = new Steps(spec, rules, unpack(packed));
      for (const [next, tell] of all) visitor.next(pack(next), tell);
      return all.length;
    },
    arrange: () => undefined,
    violationIn: (packed) => violationIn(unpack(packed), rules) ?? stallIn(spec, rules, unpack(packed)),
  };
  const found = breadthFirst(world, limits);
  const events = found.violation === undefined ? [] : eventsOf(world, found.violation);
  return { ...found, story: events.map((tell) => tell()) };
}
