import { breadthFirst, eventsOf, type Found, type Limits, type Searched } from '../breadth-first.ts';
import { Interner } from '../interner.ts';
import { violationIn } from './checker.ts';
import {
  type FastProposer,
  MEMBERS,
  type ModelConfig,
  type Others,
  type Rules,
  SHIPPED,
  type State,
  type Store,
} from './config.ts';
import { initialState, type Step, Steps } from './steps.ts';

export interface Report extends Found<Step[1]> {
  /** The shortest way to the violation, in words; empty if there is none. */
  readonly story: readonly string[];
}

function stallIn(spec: ModelConfig, rules: Rules, state: State): string | undefined {
  const isStalled = spec.hasNoClock && state.others.told === null && new Steps(spec, rules, state).all.length === 0;
  return isStalled ? 'The member that passed a write waits for a timer.' : undefined;
}

/** Searches a model configuration with floors. A state is the numbers of its parts. */
export function search(spec: ModelConfig, limits: Limits, rules: Rules = SHIPPED): Report {
  const parts = new Interner<object>((part) => JSON.stringify(part));
  const numbers = new WeakMap<object, number>();
  const numberOf = (part: object) => {
    const known = numbers.get(part);
    if (known !== undefined) return known;
    const number = parts.numberOf(part);
    numbers.set(parts.get(number), number);
    return number;
  };
  const pack = ({ stores, fastProposers, others }: State) =>
    Int32Array.from([...stores, ...fastProposers, others].map(numberOf));
  const unpack = (packed: Int32Array): State => {
    const all = Array.from(packed, (number) => parts.get(number));
    const { length } = MEMBERS;
    return {
      stores: all.slice(0, length) as Store[],
      fastProposers: all.slice(length, -1) as FastProposer[],
      others: all.at(-1) as Others,
    };
  };
  const config: Searched<Step[1]> = {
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
  const found = breadthFirst(config, limits);
  const events = found.violation === undefined ? [] : eventsOf(config, found.violation);
  return { ...found, story: events.map((tell) => tell()) };
}
