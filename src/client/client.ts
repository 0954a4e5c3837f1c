import type { StreamAddress } from '../common/contract/decisions-stream.ts';
import { BadInputError, RefusedError } from '../common/contract/errors.ts';
import { isWithin, problemWithBlanksAround, problemWithName, problemWithOpId } from '../common/contract/names.ts';
import { problemWithPattern } from '../common/contract/patterns.ts';
import { problemWithRetiredName } from '../common/contract/retirement.ts';
import type { Subjects } from '../common/contract/subjects.ts';
import { within } from '../common/timing/timers.ts';
import { type Connection, IS_OUTAGE_LASTING } from './connection.ts';
import { DecidedCache, mirrorInto } from './decisions/mirror.ts';
import { type Kept, readDecisions } from './decisions/reader.ts';
import { waitUntilDecided } from './decisions/wait.ts';
import { startWatch } from './decisions/watch.ts';
import { listingOf } from './lists/listing.ts';
import { awaitable, Loop, subscriptionOver } from './loops.ts';
import { eachOf } from './many/each.ts';
import { bytesTold, type ClientOperations } from './operations.ts';
import {
  assertBytes,
  assertMany,
  assertOptions,
  type CallOptions,
  type Codec,
  type DecisionsOptions,
  type ListOptions,
  type MirrorOptions,
  type RetireOptions,
  type WaitOptions,
  type WatchOptions,
  type WriteOptions,
} from './options.ts';
import type {
  AwaitableLoop,
  Decided,
  FailedOutcome,
  ListedOutcome,
  Listing,
  PingOutcome,
  ReadOutcome,
  RetireOutcome,
  RetirePreview,
  WatchItem,
  WriteEntry,
  WriteOutcome,
} from './outcomes.ts';
import { Outgoing } from './outgoing.ts';
import { answerPings, type Pinged, ping } from './pings.ts';
import type { Many, RegisterClient } from './registers.ts';
import type { Answer } from './requests/attempt.ts';
import { untilItsTurn } from './requests/refetches.ts';
import { ruleOf } from './retiring/rule.ts';
import { assertSchema, fitted, type InputOf, type OutputOf, outputOf, type StandardSchema } from './schemas.ts';
import type { Decisions, Watch } from './subscriptions.ts';
import { valueOfBytes } from './values.ts';

const MIRROR_BYTES_MAX = 100_000_000;
/** The longest time that writes wait for a reader of new decisions to find its start. */
const READER_START_MS = 500;
/** The time that disposal leaves to the watches and waits of running handlers. */
const DISPOSAL_GRACE_MS = 1_000;

/** The key of a method for the recipes, which repeat this name, since they import nothing internal. */
const DELAY_DISPOSAL = Symbol.for('stele.delayDisposal');

/** The parts that all registers over one connection share, typed or not. */
export interface Shared {
  readonly connection: Connection;
  readonly subjects: Subjects;
  readonly stream: StreamAddress;
  readonly operations: ClientOperations;
  readonly codec: Codec;
  readonly newOpId: () => string;
  /** Functions that end the open subscriptions. A subscription that waits for a result fails with the error. */
  readonly subscriptions: Set<(error: unknown) => void>;
  /**
   * The calls of recipes that disposal waits for: those of this client first, then those of each that it mirrors. Empty if
   * it never waits.
   */
  readonly calls: readonly Set<Promise<void>>[];
  /** The starts of readers of new decisions, which writes wait for. */
  readonly startingReaders: Set<Promise<void>>;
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

  write(name: string, value: unknown, options: WriteOptions = {}): Promise<WriteOutcome> {
    return this.#write(name, value, options);
  }

  /**
   * Writes a register.
   * @param sends takes the size of the value. Only `writeMany` passes it.
   */
  async #write(
    name: string,
    value: unknown,
    given: WriteOptions,
    sends?: (bytes: number) => void,
  ): Promise<WriteOutcome> {
    const { operations, codec, newOpId, startingReaders } = this.#shared;
    const schema = this.#shape?.schema;
    this.#assertCall(name, given);
    const options = { signal: given.signal, timeoutMs: given.timeoutMs, opId: given.opId };
    const { opId = newOpId() } = options;
    if (options.opId !== undefined) assertFine(problemWithOpId(opId) ?? problemWithBlanksAround(opId));
    let outgoing: Outgoing;
    try {
      outgoing = new Outgoing(codec, name, value);
    } catch (error) {
      // The issues of a schema say more than the error of the codec.
      if (schema !== undefined) await outputOf(schema, name, value);
      throw error;
    }
    const { bytes } = outgoing;
    sends?.(bytes.length);
    const output = schema === undefined ? undefined : await outgoing.fit(schema);
    if (startingReaders.size > 0) await Promise.all(startingReaders);
    const write = () => operations.write({ name, opId, value: bytes }, options);
    const answer = await (sends === undefined ? write() : untilItsTurn(write));
    if (answer.outcome !== 'won') return { outcome: 'lost', ...(await this.#decidedBy(name, answer)), opId };
    // The value that won is the one that was sent, even if the reply had no room for it.
    const won = schema === undefined ? outgoing.stored() : output;
    return { outcome: 'won', name, value: won, bytes, ballot: answer.ballot, winner: opId, opId };
  }

  async encodeExactly(name: string, value: unknown, options?: { readonly mayConvert?: boolean }): Promise<Uint8Array> {
    this.#assertCall(name, {});
    const outgoing = new Outgoing(this.#shared.codec, name, value);
    const schema = this.#shape?.schema;
    if (options?.mayConvert !== true) await outgoing.assertExact(schema);
    else if (schema !== undefined) await outgoing.fit(schema);
    return outgoing.bytes;
  }

  async decode(name: string, bytes: Uint8Array): Promise<unknown> {
    this.#assertCall(name, {});
    if (!ArrayBuffer.isView(bytes)) assertFine('The argument bytes must be a Uint8Array.');
    // The value may be these bytes, or a view of them.
    const own = new Uint8Array(bytes);
    const value = this.#decode(own);
    return this.#shape === undefined ? value : await fitted(this.#shape.schema, { name, value, bytes: own });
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

  writeMany(entries: Many<WriteEntry>, options: CallOptions = {}): AwaitableLoop<WriteOutcome | FailedOutcome> {
    assertMany('entries', entries);
    assertOptions(options);
    const loop = new Loop(options?.signal);
    const { signal } = loop;
    const timeoutMs = options?.timeoutMs;
    // Programs without types may pass null for an entry. It fails like one without a name.
    const nameOf = (entry: WriteEntry) => entry?.name;
    const write = (entry: WriteEntry, sends: (bytes: number) => void) =>
      this.#write(nameOf(entry), entry?.value, { signal, timeoutMs, opId: entry?.opId }, sends);
    const taken = Array.isArray(entries) ? entries.map(copyOfEntry) : entries;
    return awaitable(loop.once(eachOf(taken, nameOf, write, { loop })));
  }

  readMany(names: Many<string>, options: CallOptions = {}): AsyncIterable<ReadOutcome | FailedOutcome> {
    assertMany('names', names);
    assertOptions(options);
    const loop = new Loop(options?.signal);
    return loop.once(this.#readEach(Array.isArray(names) ? [...names] : names, loop, options?.timeoutMs));
  }

  #readEach(
    names: Many<string>,
    loop: Loop,
    timeoutMs: number | undefined,
  ): AsyncGenerator<ReadOutcome | FailedOutcome, void> {
    const read = async (name: string): Promise<ReadOutcome> => {
      const found = await untilItsTurn(() => this.find(name, { signal: loop.signal, timeoutMs }));
      return found === undefined ? { outcome: 'empty', name, value: undefined } : { outcome: 'decided', ...found };
    };
    return eachOf(names, (name) => name, read, { loop, readsOver: this.#shared.connection });
  }

  list(
    pattern: string | undefined,
    options: ListOptions & { readonly values: true },
  ): Listing<Exclude<ReadOutcome, { outcome: 'empty' }> | FailedOutcome>;
  list(pattern?: string, options?: ListOptions): Listing<ListedOutcome | ReadOutcome | FailedOutcome>;
  list(pattern?: string, options?: ListOptions): Listing<ListedOutcome | ReadOutcome | FailedOutcome> {
    const listed = this.#checked(pattern);
    assertOptions(options);
    const names = (part: ListOptions) => this.#shared.operations.list(listed, part);
    return listingOf({ names, read: (...given) => this.#readEach(...given) }, options ?? {});
  }

  retire(name: string, options?: RetireOptions & { readonly dryRun?: false | undefined }): Promise<RetireOutcome>;
  retire(name: string, options: RetireOptions & { readonly dryRun: true }): Promise<RetirePreview>;
  retire(name: string, options?: RetireOptions): Promise<RetireOutcome | RetirePreview>;
  async retire(name: string, options: RetireOptions = {}): Promise<RetireOutcome | RetirePreview> {
    assertFine(problemWithRetiredName(name));
    this.#assertCall(name, options);
    const { operations } = this.#shared;
    const asked = ruleOf(name, options);
    const call = { signal: options.signal, timeoutMs: options.timeoutMs };
    return await (options.dryRun ? operations.preview(asked, call) : operations.retire(asked, call));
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
    assertOptions(options);
    if (!((options?.queueMax ?? 1) > 0))
      assertFine('The option queueMax must be a number above 0. Nothing is watched.');
    const watch = startWatch(this.#shared.connection, watched, options);
    return this.#shape === undefined ? watch : subscriptionOver(this.#eachFitted(watch), watch.stop, options?.signal);
  }

  decisions(options: DecisionsOptions = {}): Decisions {
    assertOptions(options);
    return readDecisions(this.#shared.connection, this.#published(options.pattern), options);
  }

  async mirror(pattern?: string, options: MirrorOptions = {}): Promise<RegisterClient> {
    const published = this.#published(pattern);
    assertOptions(options);
    const { bytesMax = MIRROR_BYTES_MAX } = options;
    assertBytes('bytesMax', bytesMax);
    const cache = new DecidedCache(bytesMax);
    const operations = this.#shared.operations.withCache(cache);
    const calls = this.#shared.calls.length === 0 ? [] : [new Set<Promise<void>>(), ...this.#shared.calls];
    const mirror = new Client({ ...this.#shared, operations, subscriptions: new Set(), calls }, this.#shape);
    const letGo = this.#hold(() => void mirror[Symbol.asyncDispose]());
    mirror.#shared.subscriptions.add(letGo);
    await mirrorInto(cache, this.#shared.connection, { ...published, hold: mirror.#hold }).catch((error: unknown) => {
      letGo();
      throw error;
    });
    return mirror;
  }

  async ping(name: string, options: CallOptions = {}): Promise<PingOutcome> {
    this.#assertCall(name, options);
    return await ping(this.#pinged(name), this.#shared.newOpId().replace('.', '-'), options ?? {});
  }

  async answerPings(name: string, options: Pick<CallOptions, 'signal'> = {}): Promise<never> {
    this.#assertCall(name, options);
    return await answerPings(this.#pinged(name), options?.signal);
  }

  typed<Schema extends StandardSchema>(
    scope: string,
    schema: Schema,
  ): RegisterClient<InputOf<Schema>, OutputOf<Schema>> {
    assertFine(problemWithName(scope));
    assertSchema(schema);
    // Every value passes the schema when it is written and when it is read.
    return new Client(this.#shared, { scope, schema }) as RegisterClient<InputOf<Schema>, OutputOf<Schema>>;
  }

  untyped(): RegisterClient {
    return this.#shape === undefined ? this : new Client(this.#shared);
  }

  get [IS_OUTAGE_LASTING](): boolean {
    // A program that wraps all methods reads this on the prototype too.
    return #shared in this && Object(this.#shared.connection)[IS_OUTAGE_LASTING]?.() === true;
  }

  [DELAY_DISPOSAL](ended: Promise<void>): void {
    for (const calls of this.#shared.calls) {
      calls.add(ended);
      void ended.then(() => calls.delete(ended));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { calls, connection } = this.#shared;
    if (!calls[0]?.size) return this.#endSubscriptions();
    // The result of a handler needs the connection, which is usually closed next. It needs no subscription, and the
    // handler may not end before its watch does.
    const ended = Promise.all(calls[0]);
    let isOver = false;
    const over = Promise.race([ended, connection.closed?.() ?? ended]).finally(() => {
      isOver = true;
    });
    while (!isOver) {
      await within(over, DISPOSAL_GRACE_MS);
      this.#endSubscriptions();
    }
  }

  #endSubscriptions(): void {
    const error = new RefusedError(503, 'These registers were disposed, so the wait has ended.');
    for (const end of [...this.#shared.subscriptions]) end(error);
  }

  /** Returns where the decisions that match a pattern are published and kept, and how to read them. */
  #published(pattern?: string): Kept {
    const { subjects, stream } = this.#shared;
    return {
      stream,
      subject: subjects.decidedOf(this.#checked(pattern)),
      nameIn: subjects.nameIn,
      decode: this.#decode,
      shape: (decided) => this.#fitted(decided),
      hold: this.#hold,
      onStarting: (started) => void this.#delayWrites(started),
    };
  }

  #pinged(name: string): Pinged {
    const { connection, subjects } = this.#shared;
    return { connection, subject: `${subjects.prefix}.ping.${name}`, hold: this.#hold };
  }

  async #delayWrites(started: Promise<void>): Promise<void> {
    const over = within(started, READER_START_MS);
    this.#shared.startingReaders.add(over);
    await over;
    this.#shared.startingReaders.delete(over);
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

  #assertCall(name: string, options: CallOptions): void {
    assertFine(problemWithName(name));
    this.#assertWithin(name);
    assertOptions(options);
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

/** Copies an entry of an array, which may also be invalid or a promise of an entry. */
function copyOfEntry(entry: WriteEntry): WriteEntry {
  return typeof entry?.name === 'string' ? { name: entry.name, value: entry.value, opId: entry.opId } : entry;
}

function assertFine(problem: string | undefined): void {
  if (problem !== undefined) throw new BadInputError(`${problem} Nothing was sent.`);
}
