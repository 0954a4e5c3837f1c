import type { NatsConnection } from 'nats';
import { matcherOf } from '../../../../../src/common/contract/patterns.ts';
import type { Dice } from '../../dice.ts';
import { mayBeRetired } from '../../history/retirement.ts';
import { type Delivery, type Habits, Reader } from './reader.ts';
import type { Recorder } from './recorder.ts';
import { until } from './sleep.ts';

export const GETS_ALL = 'a reader gets every live decision';
export const GETS_ONCE = 'a reader is sent back only if the stream has lost its end';

const HABITS: readonly Habits[] = [
  { name: 'durable', below: '>', durable: 'durable' },
  { name: 'unnamed', below: '>' },
  { name: 'unnamed, of a mark', below: 'timed.>' },
  { name: 'durable from now', below: 'timed.>', durable: 'now', from: 'now' },
  { name: 'unnamed from now', below: 'plain.>', from: 'now' },
  { name: 'slow', below: 'plain.>', durable: 'slow', workMs: 200 },
  { name: 'often away', below: '>', durable: 'away', isOftenAway: true },
];

/** Once faults have stopped, members complete the stream and readers reach its end within this time. */
const CAUGHT_UP_WITHIN_MS = 90_000;

/** Readers of every kind on the stream of decisions, and their checker. */
export class Readers {
  readonly #all: readonly Reader[];
  readonly #recorder: Recorder;

  constructor(prefix: string, dice: Dice, recorder: Recorder) {
    this.#all = HABITS.map((habits) => new Reader(habits, prefix, dice.fork(), recorder));
    this.#recorder = recorder;
  }

  /** The number of decisions that all have got together. */
  get received(): number {
    return this.#all.reduce((sum, { received }) => sum + received.length, 0);
  }

  /** Starts them, on the connections in turn. */
  start(connections: readonly NatsConnection[]): void {
    for (const [at, reader] of this.#all.entries())
      void reader.read(connections[at % connections.length] as NatsConnection);
  }

  stop(): void {
    for (const reader of this.#all) reader.stop();
  }

  /**
   * Lets them catch up, stops them, and flags what went wrong. Call it once every register was read back.
   * @param mayForget whether JetStream may have lost the acknowledgements of a consumer, as a killed server does.
   */
  async check(mayForget: boolean): Promise<void> {
    for (const reader of this.#all) reader.isInHurry = true;
    const owed = new Map(this.#all.map((reader) => [reader, this.#owedTo(reader)]));
    const missedBy = (reader: Reader) => {
      const received = new Set(reader.received);
      return (owed.get(reader) ?? []).filter((register) => !received.has(register));
    };
    await until(() => this.#all.every((reader) => missedBy(reader).length === 0), CAUGHT_UP_WITHIN_MS);
    this.stop();
    const hasLostEnd = showsLoss(this.#all.flatMap(({ deliveries }) => deliveries));
    for (const reader of this.#all) {
      const { name, isOftenAway } = reader.habits;
      const missed = missedBy(reader);
      // A consumer that nobody reads cannot notice a lost end, as STREAM.md says.
      if (missed.length > 0 && !(hasLostEnd && isOftenAway))
        this.#recorder.flag(GETS_ALL, `the reader "${name}" misses ${missed.length}`, missed[0]);
      const repetition = hasLostEnd ? undefined : repetitionAt(reader, mayForget);
      if (repetition !== undefined) this.#recorder.flag(GETS_ONCE, `the reader "${name}" ${repetition}`);
    }
  }

  /** Lists the live decisions that a reader must get. One that starts at the end owes nothing to what was asked before. */
  #owedTo({ pattern, habits, firstAt }: Reader): string[] {
    const { calls, retirements } = this.#recorder;
    const matches = matcherOf(pattern);
    const isEarly = (invokedAt: number) => habits.from === 'now' && invokedAt < firstAt;
    const early = new Set(calls.flatMap(({ register, invokedAt }) => (isEarly(invokedAt) ? register : [])));
    const decided = new Set(calls.flatMap(({ register, outcome }) => (outcome === 'decided' ? register : [])));
    return [...decided].filter((name) => matches(name) && !early.has(name) && !mayBeRetired(retirements, name));
  }
}

/** Returns whether one sequence has had two messages. */
function showsLoss(deliveries: readonly Delivery[]): boolean {
  const messages = new Set(deliveries.map(({ sequence, register, storedMs }) => `${sequence} ${register} ${storedMs}`));
  return messages.size > new Set(deliveries.map(({ sequence }) => sequence)).size;
}

/** Describes a repetition that no lost acknowledgement explains. */
function repetitionAt({ habits, received, deliveries, deletions }: Reader, mayForget: boolean): string | undefined {
  if (deletions > 0) return 'had its durable consumer deleted';
  if (habits.durable !== undefined && mayForget) return undefined;
  // Without a name, messages may be fetched again before the loop sees them.
  const seen =
    habits.durable === undefined ? received : deliveries.flatMap(({ isFirst, register }) => (isFirst ? register : []));
  const once = new Set<string>();
  const again = seen.find((register) => once.size === once.add(register).size && !wasStoredTwice(register, deliveries));
  return again === undefined ? undefined : `got ${again} again`;
}

/** A member that lacks a rule may publish a retired decision once more. */
function wasStoredTwice(name: string, deliveries: readonly Delivery[]): boolean {
  return new Set(deliveries.flatMap(({ register, sequence }) => (register === name ? sequence : []))).size > 1;
}
