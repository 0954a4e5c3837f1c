import type {
  CallOptions,
  DecisionsOptions,
  ListOptions,
  MirrorOptions,
  RetireOptions,
  WaitOptions,
  WatchOptions,
  WriteOptions,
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
  WriteEntry,
  WriteOutcome,
} from './outcomes.ts';
import type { InputOf, OutputOf, StandardSchema } from './schemas.ts';
import type { Decisions, Watch } from './subscriptions.ts';

/** Items in a collection, or items that arrive over time. */
export type Many<Item> = Iterable<Item> | AsyncIterable<Item>;

/**
 * Write-once registers over NATS. This is the part of a `RegisterClient` that most recipes need, and that a test double
 * provides. Disposing of them waits for running handlers and jobs, so never await it inside one.
 *
 * It waits as `drainIdempotency` does, and only while the connection is open. A handler would wait for itself, for
 * about 30 seconds. Disposing also ends all watches, readers of the stream and waits within a second, and leaves the
 * connection open.
 */
export interface Registers<Input = unknown, Value = unknown> extends AsyncDisposable {
  /**
   * Writes a register, and retries until the outcome is known or `timeoutMs` have passed.
   * @param name 1 to 255 bytes: dot-separated tokens of `A-Z a-z 0-9 _ = / -`, not starting with `_`.
   * @param value bytes, or a value for JSON, as it is at the call. A `Date` becomes text; `NaN`, `-0`, a `Map` and a
   * `BigInt` are invalid.
   * @throws BadInputError for an invalid name, value or operation id.
   * @throws RefusedError if the service or NATS refused the write. This call wrote nothing.
   * @throws RetiredError if the name is retired.
   * @throws UnknownOutcomeError if there was no certain answer. Write the same value with its `opId` to settle it.
   * @throws AnswerTooLargeError if the write lost to a value that is larger than NATS carries.
   * @example
   * const { outcome, value } = await registers.write('orders.17', { owner: 'alice' });
   * console.log(outcome === 'won' ? 'it is ours' : `it belongs to ${JSON.stringify(value)}`);
   */
  write(name: string, value: Input, options?: WriteOptions): Promise<WriteOutcome<Value>>;

  /**
   * Reads a register. Returns its value, its bytes if they are not JSON that JavaScript can hold exactly, or
   * `undefined` if it is empty.
   * @throws BadInputError for an invalid name.
   * @throws RefusedError if the service or NATS refused the read.
   * @throws RetiredError if the name is retired.
   * @throws UnavailableError if there was no answer in time. Read again.
   * @throws AnswerTooLargeError if the value is larger than NATS carries.
   * @example
   * const order = await registers.read('orders.17');
   * if (order === undefined) console.log('nobody has written it yet');
   */
  read(name: string, options?: CallOptions): Promise<Value | undefined>;

  /**
   * Reads a register as bytes. Throws the errors of `read`.
   * @example
   * const bytes = await registers.readBytes('certificates/eu-west');
   */
  readBytes(name: string, options?: CallOptions): Promise<Uint8Array | undefined>;

  /**
   * Reads a register with its ballot and the id of the operation that won. Throws the errors of `read`.
   * @example
   * const isOurs = (await registers.find('leader.epoch-9'))?.winner === ourOpId;
   */
  find(name: string, options?: CallOptions): Promise<Decided<Value> | undefined>;

  /**
   * Writes many registers, up to 2,000 at a time, and yields their outcomes in order. If one fails, its outcome is
   * `failed`, and the others continue. The writes begin with the loop.
   * @param options `timeoutMs` applies to each write. `signal` ends the loop, which throws its reason.
   * @example
   * for await (const { outcome } of registers.writeMany([{ name: 'orders.1', value: 1 }])) console.log(outcome);
   */
  writeMany(
    entries: Many<WriteEntry<Input>>,
    options?: CallOptions,
  ): AsyncIterable<WriteOutcome<Value> | FailedOutcome>;

  /**
   * Reads many registers, like `writeMany`.
   * @example
   * for await (const { name, value } of registers.readMany(['orders.1', 'orders.2'])) console.log(name, value);
   */
  readMany(names: Many<string>, options?: CallOptions): AsyncIterable<ReadOutcome<Value> | FailedOutcome>;

  /**
   * Waits until a register is decided.
   *
   * Also reads it every five seconds and after each reconnect, so it misses nothing. You can ignore the promise: it
   * never causes an unhandled rejection.
   * @throws WaitTimeoutError after `timeoutMs`. An aborted signal throws its reason.
   * @throws the errors of `read`, except UnavailableError.
   * @example
   * const { value } = await registers.waitFor('leader.epoch-9', { timeoutMs: 60_000 });
   */
  waitFor(name: string, options?: WaitOptions): Promise<Decided<Value>>;

  /**
   * Yields new decisions, usually once each, and an item of type `gap` when it notices that some may be missing. Test
   * `type` first. It does not notice every loss: use `decisions` if you must miss none.
   *
   * Decisions can be missing after a lost connection, across a cut link or in a slow loop. Old ones come again when the
   * members fill a stream of decisions.
   * @param pattern a name, with `*` for one token and `>` at the end for all that follow. All registers by default.
   * @throws BadInputError for an invalid pattern. The loop throws a RefusedError if NATS forbids it or the connection
   * is closed.
   * @example
   * for await (const item of registers.watch('orders.>')) {
   *   if (item.type === 'gap') await readAgain();
   *   else console.log(item.name, item.value);
   * }
   */
  watch(pattern?: string, options?: WatchOptions): Watch<Value>;

  /**
   * Yields all decisions in the stream that `stele stream create` makes, and waits for new ones. Asking for the next
   * one acknowledges the last one, unless `ack` is `manual`. A decision can come twice: deduplicate by name.
   * @throws BadInputError for invalid options, or if the `durable` reads another pattern.
   * @throws RefusedError if there is no stream (404), NATS forbids to read it (403), JetStream does not answer, or the
   * connection is closed.
   * @example
   * for await (const { name, value } of registers.decisions({ durable: 'billing' })) {
   *   await database.query('INSERT INTO bills VALUES ($1, $2) ON CONFLICT (name) DO NOTHING', [name, value]);
   * }
   */
  decisions(options?: DecisionsOptions): Decisions<Value>;

  /**
   * Returns the same registers with a copy of their decisions in memory, once it has everything that the stream of
   * decisions held. Registers that the copy lacks are read from the members, so every read is linearizable.
   * @param pattern as in `watch`.
   * @throws BadInputError for an invalid pattern or options.
   * @throws RefusedError if there is no stream of decisions, or it cannot be read.
   * @example
   * const orders = await registers.mirror('orders.>');
   * const order = await orders.read('orders.17');
   */
  mirror(pattern?: string, options?: MirrorOptions): Promise<Registers<Input, Value>>;

  /**
   * Returns the registers at or below a name, with values of one type. Writing a value whose stored form does not match
   * the schema throws a BadInputError with `issues`, and reading one a ValueError with its `bytes`.
   *
   * A write that leaves a generated default to the schema is refused too.
   * @param schema any Standard Schema, such as one of zod, valibot or arktype. Registers hold its input, and reads
   * return its output.
   * @example
   * const orders = registers.typed('orders', z.object({ owner: z.string() }));
   * const order = await orders.read('orders.17'); // { owner: string } | undefined
   */
  typed<Schema extends StandardSchema>(scope: string, schema: Schema): Registers<InputOf<Schema>, OutputOf<Schema>>;
}

/** The methods that a `RegisterClient` has beyond those of `Registers`. */
export interface ClientMethods<Input = unknown, Value = unknown> {
  /**
   * Lists the decided registers that match a pattern, and reads them. If a read fails, its outcome is `failed`.
   * @example
   * for await (const item of registers.list('orders.>', { values: true })) {
   *   if (item.outcome === 'failed') throw item.error;
   *   console.log(item.name, item.value);
   * }
   */
  list(
    pattern: string | undefined,
    options: ListOptions & { readonly values: true },
  ): Listing<(Decided<Value> & { readonly outcome: 'decided' }) | FailedOutcome>;
  /**
   * Lists the decided registers that match a pattern, in the byte order of their names and each once. Misses none that
   * was decided before the loop began.
   * @param pattern as in `watch`.
   * @param options `limit` and `after` select a part of the list, which is short only at the end of the list.
   * `timeoutMs` is for each request.
   * @throws BadInputError for an invalid pattern or option. The loop throws the errors of `read`.
   * @example
   * for await (const { name } of registers.list('orders.>')) console.log(name);
   * for await (const { name } of registers.list('orders.>', { after: 'orders.17', limit: 100 })) console.log(name);
   */
  list(pattern?: string, options?: ListOptions): Listing<ListedOutcome | ReadOutcome<Value> | FailedOutcome>;

  /**
   * Returns the bytes that `write` would store for a value, if a read returns that value unchanged. It sends nothing.
   * @param options `mayConvert` also accepts a value that would come back changed, as `write` does.
   * @throws BadInputError as `write` does, and for a value that would come back changed, such as a `Date` under JSON.
   * @example
   * await registers.write('orders.17', await registers.encodeExactly('orders.17', order));
   */
  encodeExactly(name: string, value: Input, options?: { readonly mayConvert?: boolean }): Promise<Uint8Array>;

  /**
   * Returns a new copy of the value that `read` would return for the bytes of a register. It sends nothing.
   * @throws ValueError if the value does not match the schema.
   * @example
   * const order = await registers.decode('orders.17', bytes);
   */
  decode(name: string, bytes: Uint8Array): Promise<Value>;

  /**
   * Closes names for ever, and has their values erased. It cannot be undone, and repeating it is harmless.
   * @throws BadInputError for an invalid name or mark, an unknown option, or `before` or `keep` set to `undefined`;
   * for the first time mark of a name, if it would erase random ids by chance; and for a time mark or `keep` of a scope
   * whose idempotency keys have their mark on `<scope>._keys`.
   * @throws RefusedError with status 503 if those checks got no answer. It is retryable.
   * @throws RefusedError if this call retired nothing: NATS does not permit it (403), the mark is in the future (400),
   * or the limit of rules is reached (413).
   * @throws UnknownOutcomeError if there was no certain answer. Call it again.
   * @example
   * await registers.retire('orders.2024'); // that name, and all below it
   * await registers.retire('ledger', { before: 5000 }); // ledger.0 to ledger.4999
   */
  retire(name: string, options?: RetireOptions & { readonly dryRun?: false | undefined }): Promise<RetireOutcome>;
  /**
   * Counts the registers that a rule would retire, says what looks wrong, and changes nothing.
   *
   * It needs the right to list them, and throws the errors of `list`. For a time mark it also asks the members, if this
   * user may retire.
   * @example
   * const { covered, warnings = [] } = await registers.retire('pay', { keep: '7d', dryRun: true });
   */
  retire(name: string, options: RetireOptions & { readonly dryRun: true }): Promise<RetirePreview>;
  /** Does either, as `dryRun` says. */
  retire(name: string, options?: RetireOptions): Promise<RetireOutcome | RetirePreview>;

  /** Returns the same registers without the scope and the schema of `typed`. */
  untyped(): RegisterClient;
}

/** Pings between clients, which the recipe `lead` uses. */
export interface PingMethods {
  /**
   * Asks whether another client answers pings for a name. It uses NATS alone, and no register. Its outcome proves
   * nothing: a client that lives may be out of reach.
   * @param options `timeoutMs` is 1,000 by default.
   * @throws BadInputError for an invalid name.
   * @throws RefusedError if NATS does not permit it (403), or the connection is closed.
   * @example
   * if ((await registers.ping('billing.epoch-9')) === 'nobody') console.log('its leader seems to be gone');
   */
  ping(name: string, options?: CallOptions): Promise<PingOutcome>;

  /**
   * Answers the pings for a name until the signal aborts, and then throws its reason. Throws the errors of `ping`.
   * @example
   * await registers.answerPings('billing.epoch-9', { signal });
   */
  answerPings(name: string, options?: Pick<CallOptions, 'signal'>): Promise<never>;
}

/** The client that `createRegisters` returns. Most of its methods are those of `Registers` and `ClientMethods`. */
export interface RegisterClient<Input = unknown, Value = unknown>
  extends Registers<Input, Value>,
    ClientMethods<Input, Value>,
    PingMethods {
  /** As in `Registers`. `await` runs the loop, and returns all outcomes. */
  writeMany(
    entries: Many<WriteEntry<Input>>,
    options?: CallOptions,
  ): AwaitableLoop<WriteOutcome<Value> | FailedOutcome>;

  /** As in `Registers`. */
  mirror(pattern?: string, options?: MirrorOptions): Promise<RegisterClient<Input, Value>>;

  /** As in `Registers`. */
  typed<Schema extends StandardSchema>(
    scope: string,
    schema: Schema,
  ): RegisterClient<InputOf<Schema>, OutputOf<Schema>>;
}
