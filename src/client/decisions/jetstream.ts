import type { StreamAddress } from '../../common/contract/decisions-stream.ts';
import { RefusedError } from '../../common/contract/errors.ts';
import { JETSTREAM_CODES } from '../../common/contract/jetstream-codes.ts';
import { ask } from '../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { withPromptStop } from '../../common/nats-libraries/prompt-stop.ts';
import { within } from '../../common/timing/timers.ts';
import { onAbort } from '../abort.ts';
import type { Connection, Message } from '../connection.ts';
import { type ConnectionListener, ConnectionWatch, closedError } from './connection-watch.ts';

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
  readonly description?: string;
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
  /** The number of pulls that wait for a message. */
  readonly num_waiting: number;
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
    return reply.error?.err_code === JETSTREAM_CODES.consumerNotFound ? undefined : this.#checked(reply);
  }

  async create(config: ConsumerConfig): Promise<ConsumerInfo> {
    const { durable_name: durable } = config;
    const subject = durable === undefined ? `CREATE.${this.#stream}` : `DURABLE.CREATE.${this.#stream}.${durable}`;
    return this.#checked(await this.#ask(`CONSUMER.${subject}`, { stream_name: this.#stream, config }));
  }

  /** Changes the settings of a durable consumer, if that is quick. nats-server 2.9 creates one that is missing. */
  async updateIfQuick(config: ConsumerConfig): Promise<void> {
    const subject = `CONSUMER.DURABLE.CREATE.${this.#stream}.${config.durable_name}`;
    const request = { stream_name: this.#stream, config, action: 'update' };
    await this.#ask(subject, request, ENDING_TIMEOUT_MS).catch(() => undefined);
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
    return reply?.error?.err_code === JETSTREAM_CODES.messageNotFound ? 0 : reply?.message?.seq;
  }

  /** Returns the first message at or after a sequence, by default on any subject. Undefined if there is none. */
  async nextFrom(sequence: number, subject = '>'): Promise<Stored | undefined> {
    const reply = await this.#ask(`STREAM.MSG.GET.${this.#stream}`, { seq: sequence, next_by_subj: subject });
    if (reply.error?.err_code === JETSTREAM_CODES.messageNotFound) return undefined;
    this.#checked(reply);
    return reply.message && { sequence: reply.message.seq, storedMs: Date.parse(reply.message.time) };
  }

  /** Acknowledges a message by its sequence alone. JetStream ignores that unless the consumer waits for it. */
  async acknowledge(consumer: string, sequence: number): Promise<void> {
    // No delivery has the number 0. A real number could move the acknowledged position past an open message.
    const subject = `$JS.ACK.${this.#stream}.${consumer}.1.${sequence}.0.0.0`;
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
      // An acknowledgement that got ahead of the end would make room for a message that nobody hears, until its `ack_wait`.
      const messages = await withPromptStop(this.#connection, subject, ask(this.#connection, pull));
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
    const flush = async () => await this.#connection.flush();
    await within(flush(), waitMs);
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
    if (error.err_code !== JETSTREAM_CODES.streamNotFound) {
      const isTransient = error.code === 503 || TRANSIENT.has(error.err_code);
      throw new RefusedError(
        error.code,
        `JetStream refused to read decisions: ${error.description}.`,
        error,
        isTransient,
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

/** The errors for a stream, and for a consumer, whose servers are down. */
const OFFLINE: readonly unknown[] = [JETSTREAM_CODES.streamOffline, JETSTREAM_CODES.consumerOffline];
/** Transient errors to which JetStream does not give the status 503. */
const TRANSIENT: ReadonlySet<unknown> = new Set([
  JETSTREAM_CODES.clusterNotActive,
  JETSTREAM_CODES.notAssigned,
  JETSTREAM_CODES.notLeader,
  JETSTREAM_CODES.tooManyConsumers, // Idle consumers expire.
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
