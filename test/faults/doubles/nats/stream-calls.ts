import { type ConsumerInfo, NANOSECONDS_PER_MS } from '../../../../src/client/decisions/jetstream.ts';
import { matcherOf } from '../../../../src/common/contract/patterns.ts';
import { Dice } from '../../simulation/dice.ts';
import type { Pair } from '../pair.ts';
import { type StreamSide, SUBJECTS } from './stream-side.ts';

const STEPS = 80;
const HOUR_NS = 3_600_000 * NANOSECONDS_PER_MS;

/** The consumers that may exist. A durable one keeps its pattern, because releases of the server differ about a change. */
const READERS = [
  { label: 'all', pattern: '>', isDurable: true, unacknowledgedMax: 1_000 },
  { label: 'limited', pattern: 'a.*', isDurable: true, unacknowledgedMax: 3 },
  { label: 'ordered', pattern: '*.*', isDurable: false, unacknowledgedMax: Number.POSITIVE_INFINITY },
  { label: 'ordered-a', pattern: 'a.>', isDurable: false, unacknowledgedMax: Number.POSITIVE_INFINITY },
] as const;

type Reader = (typeof READERS)[number];

/** The messages of a consumer, by their sequences. */
interface Progress {
  readonly delivered: Set<number>;
  readonly unacknowledged: Set<number>;
  readonly givenBack: Set<number>;
}

/** Makes the random calls of a seed to a stream of decisions and its consumers. */
export class StreamCalls {
  readonly #pair: Pair<StreamSide>;
  readonly #dice: Dice;
  /** The names in the stream, in order. */
  readonly #names: string[] = [];
  readonly #open = new Map<Reader, Progress>();

  constructor(pair: Pair<StreamSide>, seed: number) {
    this.#pair = pair;
    this.#dice = new Dice(seed);
  }

  async run(): Promise<void> {
    const common = [this.#publish, this.#pull, this.#acknowledge];
    const steps = [...common, ...common, ...common, this.#create, this.#look, this.#remove];
    for (let step = 0; step < STEPS; step += 1) {
      const reader = this.#dice.pick(READERS);
      const progress = this.#open.get(reader);
      if (progress === undefined) await this.#dice.pick([this.#create, this.#publish]).call(this, reader);
      else await this.#dice.pick(steps).call(this, reader, progress);
      for (const one of READERS) await this.#stateOf(one);
    }
  }

  async #publish(): Promise<void> {
    for (let count = this.#dice.below(4); count >= 0; count -= 1) {
      const name = `${this.#dice.pick(['a', 'a', 'b', 'a.b'])}.${this.#dice.below(30)}`;
      const [value, expectsNone] = [this.#dice.pick(['', 'one', 'other']), this.#dice.chance(0.5)];
      const answer = await this.#pair.call('publishing', name, (side) => side.publish(name, value, expectsNone));
      if (answer !== 'rejected') this.#names.push(name);
    }
  }

  /** Starts a consumer within the stream or at its end, as the client does. A durable one may exist already. */
  async #create(reader: Reader): Promise<void> {
    const { label, pattern, isDurable, unacknowledgedMax } = reader;
    const start = this.#dice.pick(['new', 1, 1 + this.#dice.below(this.#names.length + 1)] as const);
    const config = {
      filter_subject: SUBJECTS.decidedOf(pattern),
      ...(start === 'new'
        ? ({ deliver_policy: 'new' } as const)
        : ({ deliver_policy: 'by_start_sequence', opt_start_seq: start } as const)),
      ...(isDurable
        ? ({
            durable_name: label,
            ack_policy: 'explicit',
            ack_wait: HOUR_NS,
            max_ack_pending: unacknowledgedMax,
          } as const)
        : ({ ack_policy: 'none', inactive_threshold: HOUR_NS, mem_storage: true, num_replicas: 1 } as const)),
    };
    const isNew = !isDurable || !this.#open.has(reader);
    if (isNew) this.#open.set(reader, { delivered: new Set(), unacknowledged: new Set(), givenBack: new Set() });
    await this.#pair.call('creating', `${label} at ${start}`, async (side) => {
      const info = await side.create(label, config);
      return info === 'refused' ? info : this.#shown(reader, info);
    });
  }

  /** Deletes a consumer, at which a pull may be waiting. */
  async #remove(reader: Reader, progress: Progress): Promise<void> {
    const { label } = reader;
    const isPulling = !(await this.#hasMessages(reader, progress));
    await this.#pair.call('deleting', `${label}, pulling: ${isPulling}`, async (side) => {
      const pulling = isPulling ? side.pull(label, 1) : undefined;
      if (isPulling) await side.untilPulled(label);
      await side.remove(label);
      return await pulling;
    });
    this.#open.delete(reader);
  }

  async #pull(reader: Reader, progress: Progress): Promise<void> {
    const { label } = reader;
    // A pull that the limit cuts short stays open for seconds.
    const batch = Math.min(this.#dice.pick([1, 2, 16]), roomOf(reader, progress) + progress.givenBack.size);
    if (await this.#hasMessages(reader, progress)) {
      const { messages } = await this.#pair.call('pulling', `${batch} of ${label}`, (side) => side.pull(label, batch));
      this.#take(reader, progress, messages);
    } else if (batch === 0 || this.#dice.chance(0.3)) {
      await this.#pair.call('pulling in vain', label, (side) => side.pullBriefly(label));
    } else await this.#pullAhead(reader, progress, batch);
  }

  /** Pulls first, and then publishes the message. */
  async #pullAhead(reader: Reader, progress: Progress, batch: number): Promise<void> {
    const name = `a.new-${this.#names.length}`;
    this.#names.push(name);
    const messages = await this.#pair.call('pulling ahead', `${batch} of ${reader.label}`, async (side) => {
      const pulling = side.pull(reader.label, batch);
      await side.untilPulled(reader.label);
      await side.publish(name, 'awaited', true);
      const { isSound, messages } = await pulling;
      return messages.map((message) => ({ ...message, isSound }));
    });
    this.#take(reader, progress, messages);
  }

  #take({ isDurable }: Reader, progress: Progress, messages: readonly { readonly sequence: number }[]): void {
    for (const { sequence } of messages) {
      progress.delivered.add(sequence);
      progress.givenBack.delete(sequence);
      if (isDurable) progress.unacknowledged.add(sequence);
    }
  }

  /** Acknowledges some messages in any order, and now and then one that is done already. */
  async #acknowledge({ label, isDurable }: Reader, { delivered, unacknowledged, givenBack }: Progress): Promise<void> {
    if (!isDurable) return;
    const some = [...delivered].filter((sequence) => this.#dice.chance(unacknowledged.has(sequence) ? 0.6 : 0.05));
    for (const sequence of this.#dice.shuffle(some)) {
      const kind = this.#dice.pick(['+ACK', '+ACK', '-NAK', '+WPI']);
      await this.#pair.call('acknowledging', `${kind} ${sequence} of ${label}`, (side) =>
        side.acknowledge(label, sequence, kind),
      );
      if (kind === '-NAK' && unacknowledged.has(sequence)) givenBack.add(sequence);
      if (kind === '+ACK') for (const set of [unacknowledged, givenBack]) set.delete(sequence);
    }
  }

  async #look({ label }: Reader, { delivered }: Progress): Promise<void> {
    for (const pattern of ['>', 'a.*', '*.b.>', 'c.>', this.#dice.pick([...this.#names, 'never'])]) {
      await this.#pair.call('the last message', pattern, (side) =>
        side.client.lastSequence(SUBJECTS.decidedOf(pattern)),
      );
    }
    const sequence = this.#names.length + 1;
    await this.#pair.call('a message beyond the end', '', (side) => side.client.nextFrom(sequence));
    for (const one of this.#dice.shuffle([...delivered]).slice(0, 2)) {
      await this.#pair.call('a message by its sequence', `${one}`, (side) => side.nextFrom(label, one));
    }
  }

  async #hasMessages(reader: Reader, progress: Progress): Promise<boolean> {
    const pending = (await this.#stateOf(reader))?.pending ?? 0;
    return progress.givenBack.size > 0 || (pending > 0 && roomOf(reader, progress) > 0);
  }

  #stateOf(reader: Reader) {
    return this.#pair.read(`the state of ${reader.label}`, async (side) => {
      const info = await side.find(reader.label);
      return info && this.#shown(reader, info);
    });
  }

  /**
   * Counts the messages up to a position. A server moves it past other subjects when it likes, and before the first
   * acknowledgement nats-server 2.9 has the floor at 0, where later releases have it at the start.
   */
  #shown(reader: Reader, { config, delivered, ack_floor, num_pending, num_ack_pending: open }: ConsumerInfo) {
    const passed = this.#names.slice(0, delivered.stream_seq).filter(matcherOf(reader.pattern)).length;
    const done = [...(this.#open.get(reader)?.delivered ?? [])].filter((one) => one <= ack_floor.stream_seq).length;
    return { subject: config.filter_subject, policy: config.ack_policy, passed, done, pending: num_pending, open };
  }
}

/** Returns the number of new messages that a consumer may deliver before it needs an acknowledgement. */
function roomOf({ unacknowledgedMax }: Reader, { unacknowledged }: Progress): number {
  return unacknowledgedMax - unacknowledged.size;
}
