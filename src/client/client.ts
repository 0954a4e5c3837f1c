import { decisionsStreamOf } from '../contract/decisions-stream.ts';
import { BadInputError, RefusedError } from '../contract/errors.ts';
import {
  isWithin,
  problemWithBlanksAround,
  problemWithName,
  problemWithOpId,
  problemWithPattern,
} from '../contract/names.ts';
import type { Subjects } from '../contract/subjects.ts';
import type { Connection } from './connection.ts';
import { type Kept, readDecisions } from './decisions/feed.ts';
import { DecidedCache, mirrorInto } from './decisions/mirror.ts';
import { startWatch, subscriptionOver, waitUntilDecided } from './decisions/watch.ts';
import { eachOf } from './many.ts';
import { bytesTold, type ClientOperations } from './operations.ts';
import {
  assertBytes,
  assertDuration,
  type CallOptions,
  type Codec,
  type DecisionsOptions,
  type ListOptions,
  type MirrorOptions,
  type WaitOptions,
  type WatchOptions,
  type WriteOptions,
} from './options.ts';
import type {
  Decided,
  Decisions,
  FailedOutcome,
  ListedOutcome,
  ReadOutcome,
  Watch,
  WatchItem,
  WriteEntry,
  WriteOutcome,
} from './outcomes.ts';
import type { Many, RegisterClient } from './registers.ts';
import type { Answer } from './requests/attempt.ts';
import {
  assertFits,
  encoded,
  fitted,
  type InputOf,
  type OutputOf,
  readBack,
  type StandardSchema,
  valueOfBytes,
} from './values.ts';

const MIRROR_BYTES_MAX = 100_000_000;

/** The parts that all registers over one connection share, typed or not. */
export interface Shared {
  readonly connection: Connection;
  readonly subjects: Subjects;
  readonly operations: ClientOperations;
  readonly codec: Codec;
  readonly newOpId: () => string;
  /** Functions that end the open subscriptions. A subscription that waits for a result fails with the error. */
  readonly subscriptions: Set<(error: unknown) => void>;
}

/** The scope and the schema of typed registers. */
interface Shape {
  readonly scope: string;
  readonly schema: StandardSchema;
}

export class Client implements RegisterClient {
  readonly #shared: Shared;
  readonly #shape: Shape | undefined;

  constructor(shared: Shared, shape?: Shape) {
    this.#shared = shared;
    this.#shape = shape;
  }

  async write(name: string, value: unknown, options: WriteOptions = {}): Promise<WriteOutcome> {
    const { operations, codec, newOpId } = this.#shared;
    const { opId = newOpId() } = options;
    this.#assertCall(name, options);
    if (options.opId !== undefined) assertFine(problemWithOpId(opId) ?? problemWithBlanksAround(opId));
    if (this.#shape !== undefined) await assertFits(this.#shape.schema, name, value);
    const sent = encoded(codec, value);
    const answer = await operations.write({ name, opId, value: sent.bytes }, options);
    if (answer.outcome !== 'won') return { outcome: 'lost', ...(await this.#decidedBy(name, answer)), opId };
    // The value that won is the one that was sent, even if the reply had no room for it.
    const { bytes } = sent;
    const { ballot } = answer;
    const won = { outcome: 'won', name, value: readBack(codec, sent), bytes, ballot, winner: opId, opId } as const;
    return this.#shape === undefined ? won : await this.#fitted(won);
  }

  async find(name: string, options: CallOptions = {}): Promise<Decided | undefined> {
    this.#assertCall(name, options);
    const answer = await this.#shared.operations.read(name, options);
    return answer.outcome === 'empty' ? undefined : await this.#decidedBy(name, answer);
  }

  async read(name: string, options?: CallOptions): Promise<unknown> {
    return (await this.find(name, options))?.value;
  }

  async readBytes(name: string, options: CallOptions = {}): Promise<Uint8Array | undefined> {
    this.#assertCall(name, options);
    const answer = await this.#shared.operations.read(name, options);
    return answer.outcome === 'empty' ? undefined : bytesTold(name, answer);
  }

  writeMany(entries: Many<WriteEntry>, options: CallOptions = {}): AsyncIterable<WriteOutcome | FailedOutcome> {
    // Programs without types may pass null for an entry. It fails like one without a name.
    const nameOf = (entry: WriteEntry) => entry?.name;
    const write = (entry: WriteEntry) => this.write(nameOf(entry), entry?.value, { ...options, opId: entry?.opId });
    return eachOf(entries, nameOf, write);
  }

  readMany(names: Many<string>, options: CallOptions = {}): AsyncIterable<ReadOutcome | FailedOutcome> {
    const read = async (name: string): Promise<ReadOutcome> => {
      const found = await this.find(name, options);
      return found === undefined ? { outcome: 'empty', name, value: undefined } : { outcome: 'decided', ...found };
    };
    return eachOf(names, (name) => name, read);
  }

  list(
    pattern?: string,
    { values = false, ...options }: ListOptions = {},
  ): AsyncIterable<ListedOutcome | ReadOutcome | FailedOutcome> {
    const listed = this.#checked(pattern);
    assertDuration('timeoutMs', options.timeoutMs);
    const names = this.#shared.operations.list(listed, options);
    return values ? this.readMany(names, options) : eachListed(names);
  }

  waitFor(name: string, options: WaitOptions = {}): Promise<Decided> {
    const decided = this.#waitFor(name, options);
    // If nobody observes the promise when it rejects, that must not end the process.
    decided.catch(() => undefined);
    return decided;
  }

  async #waitFor(name: string, options: WaitOptions): Promise<Decided> {
    this.#assertCall(name, options);
    const { connection, subjects } = this.#shared;
    const hold = this.#hold;
    const found = { name, subject: subjects.decidedOf(name), find: () => this.find(name), hold };
    return await waitUntilDecided(connection, found, options);
  }

  watch(pattern?: string, options?: WatchOptions): Watch {
    const watched = this.#published(pattern);
    assertDuration('timeoutMs', options?.timeoutMs);
    if (!((options?.queueMax ?? 1) > 0))
      assertFine('The option queueMax must be a number above 0. Nothing is watched.');
    const watch = startWatch(this.#shared.connection, watched, options);
    return this.#shape === undefined ? watch : (subscriptionOver(this.#eachFitted(watch), watch.stop) as Watch);
  }

  decisions({ pattern, ...options }: DecisionsOptions = {}): Decisions {
    return readDecisions(this.#shared.connection, this.#published(pattern), options);
  }

  async mirror(pattern?: string, { bytesMax = MIRROR_BYTES_MAX }: MirrorOptions = {}): Promise<RegisterClient> {
    const published = this.#published(pattern);
    assertBytes('bytesMax', bytesMax);
    const cache = new DecidedCache(bytesMax);
    const operations = this.#shared.operations.withCache(cache);
    const mirror = new Client({ ...this.#shared, operations, subscriptions: new Set() }, this.#shape);
    const letGo = this.#hold(() => void mirror[Symbol.asyncDispose]());
    mirror.#shared.subscriptions.add(letGo);
    await mirrorInto(cache, this.#shared.connection, { ...published, hold: mirror.#hold }).catch((error: unknown) => {
      letGo();
      throw error;
    });
    return mirror;
  }

  typed<Schema extends StandardSchema>(
    scope: string,
    schema: Schema,
  ): RegisterClient<InputOf<Schema>, OutputOf<Schema>> {
    assertFine(problemWithName(scope));
    // Every value passes the schema when it is written and when it is read.
    return new Client(this.#shared, { scope, schema }) as RegisterClient<InputOf<Schema>, OutputOf<Schema>>;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const error = new RefusedError(503, 'These registers were disposed, so the wait has ended.');
    for (const end of [...this.#shared.subscriptions]) end(error);
  }

  /** Returns where the decisions that match a pattern are published and kept, and how to read them. */
  #published(pattern?: string): Kept {
    const { subjects } = this.#shared;
    return {
      stream: decisionsStreamOf(subjects),
      subject: subjects.decidedOf(this.#checked(pattern)),
      nameIn: subjects.nameIn,
      decode: this.#decode,
      shape: (decided) => this.#fitted(decided),
      hold: this.#hold,
    };
  }

  /**
   * Checks a pattern.
   * @throws BadInputError if it is invalid, or outside the scope of typed registers.
   */
  #checked(pattern = this.#shape === undefined ? '>' : `${this.#shape.scope}.>`): string {
    const problem = problemWithPattern(pattern);
    if (problem !== undefined) throw new BadInputError(problem);
    this.#assertWithin(pattern);
    return pattern;
  }

  readonly #decode = (bytes: Uint8Array) => valueOfBytes(this.#shared.codec, bytes);

  readonly #hold = (end: (error: unknown) => void) => {
    this.#shared.subscriptions.add(end);
    return () => void this.#shared.subscriptions.delete(end);
  };

  #assertCall(name: string, { timeoutMs }: CallOptions): void {
    assertFine(problemWithName(name));
    this.#assertWithin(name);
    assertDuration('timeoutMs', timeoutMs);
  }

  #assertWithin(name: string): void {
    if (this.#shape === undefined || isWithin(this.#shape.scope, name)) return;
    const { scope } = this.#shape;
    throw new BadInputError(
      `${name} is outside the scope ${scope}, so it may have another type. Use the whole name, such as "${scope}.17". Nothing was sent.`,
    );
  }

  #decidedBy(name: string, answer: Answer): Decided | Promise<Decided> {
    const bytes = bytesTold(name, answer);
    const { ballot, winner } = answer;
    const decided = { name, value: this.#decode(bytes), bytes, ballot, winner };
    return this.#shape === undefined ? decided : this.#fitted(decided);
  }

  /** Replaces the value with the output of the schema. */
  async #fitted<Held extends Decided>(decided: Held): Promise<Held> {
    const { schema } = this.#shape ?? {};
    return schema === undefined ? decided : { ...decided, value: await fitted(schema, decided) };
  }

  async *#eachFitted(items: AsyncIterable<WatchItem>): AsyncGenerator<WatchItem, void> {
    for await (const item of items) yield item.type === 'gap' ? item : await this.#fitted(item);
  }
}

async function* eachListed(names: AsyncIterable<string>): AsyncGenerator<ListedOutcome, void> {
  for await (const name of names) yield { outcome: 'listed', name, value: undefined };
}

function assertFine(problem: string | undefined): void {
  if (problem !== undefined) throw new BadInputError(`${problem} Nothing was sent.`);
}
