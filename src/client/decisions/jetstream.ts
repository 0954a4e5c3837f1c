import type { StreamAddress } from '../../contract/decisions-stream.ts';
import { RefusedError } from '../../contract/errors.ts';
import { isError } from '../../contract/thrown.ts';
import { ask } from '../../nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../nats-libraries/nats-errors.ts';
import { Pulse } from '../../nats-libraries/pulse.ts';
import { onAbort } from '../abort.ts';
import type { Connection, Message } from '../connection.ts';

/** Callbacks for changes of a connection. */
export interface ConnectionListener {
  /** Called when the connection is lost. */
  onLost?(): void;
  /**
   * Called when the connection and its subscriptions are back.
   * @param downSinceMs the time of the loss on the wall clock. Undefined if it was not noticed.
   */
  onBack?(downSinceMs: number | undefined): void;
  /** Called when the connection is closed for good, by the caller or because NATS rejected it. */
  onClosed(error: RefusedError): void;
}

/**
 * Follows the status of a connection, once for all followers: an iterator of the status lives until the connection
 * closes. A program may pass a connection that can only request and subscribe; then nothing is known about its
 * status.
 */
export class ConnectionWatch {
  static readonly #known = new WeakMap<Connection, ConnectionWatch>();
  readonly #connection: Connection;
  readonly #followers = new Set<ConnectionListener>();
  #downSinceMs: number | undefined;

  static of(connection: Connection): ConnectionWatch {
    const known = ConnectionWatch.#known.get(connection) ?? new ConnectionWatch(connection);
    ConnectionWatch.#known.set(connection, known);
    return known;
  }

  private constructor(connection: Connection) {
    this.#connection = connection;
    void this.#listen();
    void connection.closed?.().then((cause) => this.#end(cause));
  }

  /**
   * Adds a follower.
   * @returns a function that removes it.
   */
  follow(follower: ConnectionListener): () => void {
    this.#followers.add(follower);
    const unwatch = Pulse.of(this.#connection).watch();
    return () => {
      unwatch();
      this.#followers.delete(follower);
    };
  }

  async #listen(): Promise<void> {
    for await (const { type } of this.#connection.status?.() ?? []) {
      if (type === 'disconnect') this.#tellLost();
      if (type === 'reconnect') void this.#tellBack();
    }
  }

  #tellLost(): void {
    this.#downSinceMs ??= Date.now();
    for (const follower of [...this.#followers]) follower.onLost?.();
  }

  async #tellBack(): Promise<void> {
    try {
      await this.#connection.flush();
    } catch {
      return; // The connection was lost again: another return follows, or the end.
    }
    const downSinceMs = this.#downSinceMs;
    this.#downSinceMs = undefined;
    for (const follower of [...this.#followers]) follower.onBack?.(downSinceMs);
  }

  #end(cause: unknown): void {
    const error = closedError(cause);
    for (const follower of [...this.#followers]) follower.onClosed(error);
  }
}

export function closedError(cause?: unknown): RefusedError {
  const why = isError(cause) ? ` (${cause.message})` : '';
  return new RefusedError(
    503,
    `The connection to NATS is closed for good${why}, so no more decisions arrive. Connect again.`,
    cause,
  );
}

const ASK_TIMEOUT_MS = 5_000;
/** The longest time that the end of a loop waits for a request. */
export const ENDING_TIMEOUT_MS = 1_000;
/** The time that a pull waits for its first message. */
const PULL_MS = 5_000;
/** The extra wait after a pull expires, before it counts as lost. */
const PULL_SLACK_MS = 1_000;
/** JetStream counts durations in nanoseconds. */
export const NANOSECONDS_PER_MS = 1_000_000;

/** The settings of a consumer that the client uses, as in the API of JetStream. */
export interface ConsumerConfig {
  readonly durable_name?: string;
  readonly filter_subject?: string;
  readonly ack_policy: 'explicit' | 'none';
  readonly ack_wait?: number;
  /** -1 stands for no limit. */
  readonly max_ack_pending?: number;
  readonly deliver_policy: 'new' | 'by_start_sequence';
  readonly opt_start_seq?: number;
  readonly inactive_threshold?: number;
  readonly mem_storage?: boolean;
  readonly num_replicas?: number;
  /** Only push consumers have one. */
  readonly deliver_subject?: string;
}

export interface ConsumerInfo {
  readonly name: string;
  readonly created: string;
  readonly config: ConsumerConfig;
  readonly delivered: { readonly stream_seq: number };
  readonly ack_floor: { readonly stream_seq: number };
  /** The number of messages that it has not delivered yet. */
  readonly num_pending: number;
  /** The number of messages that it has delivered, and that are not acknowledged. */
  readonly num_ack_pending: number;
}

/** Identifies a message among all that a stream ever had. */
export interface Stored {
  /** The sequence in the stream. */
  readonly sequence: number;
  readonly storedMs: number;
}

export interface PullEnd {
  /** Whether it ended normally. */
  readonly isSound: boolean;
  /**
   * Whether it ended early and without messages. The next one should not follow at once, because it could end in the
   * same way.
   */
  readonly isVain: boolean;
}

/**
 * The JetStream API for one stream. It consists of requests and replies, which every NATS library has, so the client
 * needs no JetStream package.
 */
export class JetStream {
  readonly #connection: Connection;
  readonly #stream: string;
  readonly #api: string;

  constructor(connection: Connection, { name, api }: StreamAddress) {
    this.#connection = connection;
    this.#stream = name;
    this.#api = api;
  }

  /**
   * Reports changes of the connection.
   * @returns a function that ends this.
   */
  follow(follower: ConnectionListener): () => void {
    return ConnectionWatch.of(this.#connection).follow(follower);
  }

  /** Returns a consumer. Undefined if there is none of this name. */
  async find(consumer: string, timeoutMs?: number): Promise<ConsumerInfo | undefined> {
    const reply = await this.#ask(`CONSUMER.INFO.${this.#stream}.${consumer}`, {}, timeoutMs);
    return reply.error?.err_code === CONSUMER_NOT_FOUND ? undefined : this.#checked(reply);
  }

  async create(config: ConsumerConfig): Promise<ConsumerInfo> {
    const { durable_name: durable } = config;
    const subject = durable === undefined ? `CREATE.${this.#stream}` : `DURABLE.CREATE.${this.#stream}.${durable}`;
    return this.#checked(await this.#ask(`CONSUMER.${subject}`, { stream_name: this.#stream, config }));
  }

  async remove(consumer: string): Promise<void> {
    await this.#ask(`CONSUMER.DELETE.${this.#stream}.${consumer}`, {});
  }

  /** Deletes a consumer that JetStream would forget anyway, so a failure does not matter. */
  async discard(consumer: string): Promise<void> {
    await this.#ask(`CONSUMER.DELETE.${this.#stream}.${consumer}`, {}, ENDING_TIMEOUT_MS).catch(() => undefined);
  }

  /** Returns the sequence of the last message on a subject: 0 if there is none, undefined if JetStream does not say. */
  async lastSequence(subject: string): Promise<number | undefined> {
    const reply = await this.#ask(`STREAM.MSG.GET.${this.#stream}`, { last_by_subj: subject }).catch(() => undefined);
    return reply?.error?.err_code === MESSAGE_NOT_FOUND ? 0 : reply?.message?.seq;
  }

  /** Returns the first message at or after a sequence, by default on any subject. Undefined if there is none. */
  async nextFrom(sequence: number, subject = '>'): Promise<Stored | undefined> {
    const reply = await this.#ask(`STREAM.MSG.GET.${this.#stream}`, { seq: sequence, next_by_subj: subject });
    if (reply.error?.err_code === MESSAGE_NOT_FOUND) return undefined;
    this.#checked(reply);
    return reply.message && { sequence: reply.message.seq, storedMs: Date.parse(reply.message.time) };
  }

  /** Acknowledges a message by its sequence alone. JetStream ignores that unless the consumer waits for it. */
  async acknowledge(consumer: string, sequence: number): Promise<void> {
    const subject = `$JS.ACK.${this.#stream}.${consumer}.1.${sequence}.1.0.0`;
    const options = { timeout: ASK_TIMEOUT_MS };
    await ask(this.#connection, () => this.#connection.request(subject, new TextEncoder().encode('+ACK'), options));
  }

  /**
   * Pulls the messages that are there, or waits for the next one. Never rejects.
   * @param take gets each message as it arrives, because JetStream may send the next one only after an
   * acknowledgement. Returns whether it wants more.
   * @param signal cancels the pull.
   */
  async pull(
    consumer: string,
    messagesMax: number,
    take: (message: Message) => boolean,
    signal?: AbortSignal,
  ): Promise<PullEnd> {
    const startedMs = performance.now();
    let count = 0;
    const endOf = (isSound: boolean) => ({
      isSound,
      isVain: count === 0 && performance.now() - startedMs < PULL_MS / 2,
    });
    const subject = `${this.#api}.CONSUMER.MSG.NEXT.${this.#stream}.${consumer}`;
    const request = { batch: messagesMax, no_wait: true, expires: PULL_MS * NANOSECONDS_PER_MS };
    // Messages keep their own subjects, which needs a separate inbox.
    const options = { maxWait: PULL_MS + PULL_SLACK_MS, noMux: true };
    const pull = () => this.#connection.requestMany(subject, bytesOf(request), options);
    let letGo: () => void = () => undefined;
    try {
      const messages: AsyncIterable<Message> & { stop?(): void } = await ask(this.#connection, pull);
      // `stop` is missing in the libraries' types.
      if (signal?.aborted) messages.stop?.();
      else letGo = onAbort(signal, () => messages.stop?.());
      for await (const message of messages) {
        // A message without an acknowledgement subject reports the end of the pull.
        if (!message.reply) return endOf(PULL_ENDS.has(message.headers?.code));
        count += 1;
        if (!take(message)) return endOf(false);
        if (count === messagesMax) return endOf(true);
      }
    } catch {
      // The next request about the consumer finds out.
    } finally {
      letGo();
    }
    return endOf(false);
  }

  /** Waits until the server has read all that was sent, and its earlier messages have arrived. Never rejects. */
  async flush(waitMs = ASK_TIMEOUT_MS): Promise<void> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const flush = async () => await this.#connection.flush();
    await Promise.race([
      flush().catch(() => undefined),
      new Promise((resolve) => (timer = setTimeout(resolve, waitMs))),
    ]);
    clearTimeout(timer);
  }

  async #ask(verb: string, body: object, timeout = ASK_TIMEOUT_MS): Promise<ApiResponse> {
    try {
      const options = { timeout };
      const request = () => this.#connection.request(`${this.#api}.${verb}`, bytesOf(body), options);
      const { data } = await ask(this.#connection, request);
      return JSON.parse(new TextDecoder().decode(data)) as ApiResponse;
    } catch (error) {
      throw refusalOf(error, this.#api);
    }
  }

  #checked({ error, ...info }: ApiResponse): ConsumerInfo {
    if (error === undefined) return info;
    if (error.err_code !== STREAM_NOT_FOUND) {
      const isPassing = error.code === 503 || PASSING.has(error.err_code);
      throw new RefusedError(
        error.code,
        `JetStream refused to read decisions: ${error.description}.`,
        error,
        isPassing,
      );
    }
    throw new RefusedError(
      404,
      `JetStream has no stream ${this.#stream}, so earlier decisions are not available. If another JetStream domain has it, set jetstreamDomain or --jetstream-domain. Otherwise create it with \`stele stream create\`.`,
    );
  }
}

type ApiResponse = ConsumerInfo & {
  readonly message?: { readonly seq: number; readonly time: string };
  readonly error?: { readonly code: number; readonly err_code: number; readonly description: string };
};

const CONSUMER_NOT_FOUND = 10_014;
const MESSAGE_NOT_FOUND = 10_037;
const STREAM_NOT_FOUND = 10_059;
/** The errors for a stream, and for a consumer, whose servers are down. */
const OFFLINE: readonly unknown[] = [10_118, 10_119];
/** The errors that pass by themselves, although JetStream does not give them the status 503. */
const PASSING: ReadonlySet<unknown> = new Set([
  10_006, // JetStream is not clustered yet: the server is starting.
  10_007, // The stream is not assigned to the server yet.
  10_009, // The server is no longer the leader.
  10_026, // The stream has as many consumers as it allows, until idle ones expire.
  ...OFFLINE,
]);
/** The statuses of a normal end: no messages, or none in time. */
const PULL_ENDS: ReadonlySet<number | undefined> = new Set([404, 408]);

/** Returns whether an error says that the stream or the consumer exists, on servers that are down. */
export function isOffline(error: unknown): boolean {
  return error instanceof RefusedError && OFFLINE.includes(Object(error.cause).err_code);
}

function bytesOf(body: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(body));
}

function refusalOf(error: unknown, api: string): unknown {
  switch (natsFaultOf(error)) {
    case 'no-responders':
      return new RefusedError(
        503,
        `JetStream does not answer on ${api}, so the stream of decisions cannot be read. On a leaf node, set jetstreamDomain or --jetstream-domain to the domain of the hub. Enable JetStream only if no server has it, then run \`stele stream create\`.`,
        error,
        true,
      );
    case 'timeout':
      return new RefusedError(503, 'JetStream did not answer in time. Nothing was lost. Try again.', error, true);
    case 'permissions':
      return new RefusedError(
        403,
        `NATS does not permit this connection to read the stream of decisions. Permit it to publish on ${api}.CONSUMER.>, ${api}.STREAM.MSG.GET.> and $JS.ACK.>.`,
        error,
      );
    case 'closed':
      return closedError(error);
    default:
      return error;
  }
}
