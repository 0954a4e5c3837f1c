import type { NatsConnection } from 'nats';
import type { Connection, Message } from '../../../../../src/client/connection.ts';
import { placeOf } from '../../../../../src/client/decisions/consumers.ts';
import { createRegisters, type Decisions, type DecisionsOptions } from '../../../../../src/client/index.ts';
import { SteleError } from '../../../../../src/common/contract/errors.ts';
import type { Dice } from '../../dice.ts';
import type { Recorder } from './recorder.ts';
import { sleep } from './sleep.ts';

/** How a reader of the stream of decisions behaves. */
export interface Habits extends Pick<DecisionsOptions, 'durable' | 'from'> {
  readonly name: string;
  /** The part of the names that it reads, such as `plain.>`. */
  readonly below: string;
  /** The longest time that it takes for a decision. */
  readonly workMs?: number;
  /** Whether it leaves its loop now and then, and comes back seconds later. */
  readonly isOftenAway?: boolean;
}

/** A message as JetStream delivered it. */
export interface Delivery {
  readonly register: string;
  readonly sequence: number;
  readonly storedMs: number;
  /** Whether its consumer delivers it for the first time. */
  readonly isFirst: boolean;
}

const DECIDED = 'register.decided.';
const AWAY_MAX_MS = 5_000;

/** A program that reads the stream as STREAM.md shows, and records what passes between the library and JetStream. */
export class Reader {
  readonly habits: Habits;
  readonly pattern: string;
  /** The registers that the loop has got, in order. */
  readonly received: string[] = [];
  readonly deliveries: Delivery[] = [];
  /** The instant of its first decision. */
  firstAt = Number.POSITIVE_INFINITY;
  /** The number of times that the library has deleted its durable consumer. */
  deletions = 0;
  /** Makes it quick, and keeps it from leaving. */
  isInHurry = false;
  readonly #dice: Dice;
  readonly #recorder: Recorder;
  #decisions: Decisions | undefined;
  #isOver = false;

  constructor(habits: Habits, prefix: string, dice: Dice, recorder: Recorder) {
    this.habits = habits;
    this.pattern = `${prefix}.${habits.below}`;
    this.#dice = dice;
    this.#recorder = recorder;
  }

  /** Reads until `stop` is called. */
  async read(nats: NatsConnection): Promise<void> {
    const { name, durable, from } = this.habits;
    const library = createRegisters(this.#tap(nats));
    while (!this.#isOver) {
      try {
        this.#decisions = library.decisions({ pattern: this.pattern, durable, from });
        await this.#loop(this.#decisions);
      } catch (error) {
        // Only the start of a loop may fail for a reason that passes.
        const mayFail =
          SteleError.is(error) && error.isRetryable && (durable !== undefined || this.received.length === 0);
        if (!mayFail) return this.#recorder.flag('a reader goes on', `${name}: ${error}`);
      }
      if (!this.#isOver) await sleep(this.#dice.between(0, this.isInHurry ? 100 : AWAY_MAX_MS));
    }
  }

  stop(): void {
    this.#isOver = true;
    this.#decisions?.stop();
  }

  async #loop(decisions: Decisions): Promise<void> {
    const { workMs, isOftenAway } = this.habits;
    for await (const { name } of decisions) {
      // A loop that is left has not dealt with its last decision.
      if (isOftenAway && !this.isInHurry && this.#dice.chance(0.03)) return;
      this.firstAt = Math.min(this.firstAt, this.#recorder.instant());
      this.received.push(name);
      if (workMs !== undefined && !this.isInHurry) await sleep(this.#dice.between(0, workMs));
    }
  }

  #tap(nats: NatsConnection): NatsConnection {
    const tapped: Pick<Connection, 'request' | 'requestMany'> = {
      request: (subject, ...rest) => {
        if (subject.includes('.CONSUMER.DELETE.') && subject.endsWith(`.${this.habits.durable}`)) this.deletions += 1;
        return (nats as Connection).request(subject, ...rest);
      },
      requestMany: async (...args) => this.#recorded(await (nats as Connection).requestMany(...args)),
    };
    return Object.assign(Object.create(nats) as NatsConnection, tapped);
  }

  async *#recorded(messages: AsyncIterable<Message>): AsyncGenerator<Message> {
    for await (const message of messages) {
      if (message.reply) {
        const { sequence, storedMs } = placeOf(message);
        const isFirst = message.reply.split('.').at(-5) === '1';
        this.deliveries.push({ register: message.subject.slice(DECIDED.length), sequence, storedMs, isFirst });
      }
      yield message;
    }
  }
}
