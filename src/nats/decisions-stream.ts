import { type Msg, type NatsConnection, nuid } from 'nats';
import { z } from 'zod';
import { decisionsStreamOf, type StreamCheck, type StreamCheckRequest } from '../contract/decisions-stream.ts';
import { EXPECTED_SEQUENCE_HEADER, MESSAGE_ID_HEADER, readyHeaders } from '../contract/headers.ts';
import { jsonIn } from '../contract/json-bytes.ts';
import { problemWithName } from '../contract/names.ts';
import { natsFaultOf } from '../contract/nats-errors.ts';
import { type Subjects, subjectsOf } from '../contract/subjects.ts';
import { asError } from '../contract/thrown.ts';
import { ask } from '../contract/way-in.ts';
import { payloadBytesMaxOf, send } from '../contract/way-out.ts';
import type { MemberEvent } from '../events.ts';
import type { DecisionsStream, StreamExtent } from '../ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import type { Decision } from '../protocol/register.ts';
import { receiveOn } from './connection.ts';
import { traceOf } from './service/operations.ts';
import { decisionLines } from './service/reply.ts';
import { serveCommand } from './tools.ts';
import type { Garbage } from './transport.ts';

export interface DecisionPublisherOptions {
  readonly connection: NatsConnection;
  readonly prefix?: string;
  /** Receives an error with a sentence as its message when a decision could not be published. */
  readonly onFailure?: (error: Error) => void;
  /** The counts of the decisions that were published, and of those that were not. */
  readonly counts?: { published: number; unpublished: number };
  /** Returns whether there is a stream of decisions, which then acknowledges each one to all members. */
  readonly hasStream?: () => boolean;
}

/** Publishes the event if it is a decision. Returns whether something was sent. */
export type DecisionPublisher = (event: MemberEvent) => boolean;

/**
 * Creates a listener that publishes decisions on `register.decided.<name>`. Core NATS delivers each at most
 * once. A decision that two members reach is published twice, with the same `Nats-Msg-Id`.
 * @throws BadInputError for an invalid prefix.
 */
export function createDecisionPublisher(options: DecisionPublisherOptions): DecisionPublisher {
  const { connection, prefix, onFailure = () => undefined, hasStream = () => false } = options;
  const { counts = { published: 0, unpublished: 0 } } = options;
  const subjects = subjectsOf(prefix);
  return (event) => {
    if (event.type !== 'decided') return false;
    const { name, decision } = event;
    const { proposal } = decision;
    const isAcknowledged = hasStream();
    const expected = isAcknowledged ? `${EXPECTED_SEQUENCE_HEADER}: 0\r\n` : '';
    // Names and operation ids were checked at the edge, so neither can contain a line break.
    const headers = readyHeaders(
      `${decisionLines(decision)}${MESSAGE_ID_HEADER}: ${subjects.messageIdOf(name)}\r\n${traceOf(proposal)}${expected}`,
    );
    const sent = isAcknowledged ? { headers, reply: subjects.storedOf(name) } : { headers };
    const failure = send(connection, subjects.decidedOf(name), proposal.value, sent);
    counts[failure === undefined ? 'published' : 'unpublished'] += 1;
    if (failure !== undefined) onFailure(unpublished(name, failure));
    return failure === undefined;
  };
}

function unpublished(name: string, cause: Error): Error {
  const why =
    natsFaultOf(cause) === 'payload-too-large' ? 'it is larger than NATS carries (max_payload)' : cause.message;
  return new Error(
    `The decision on register ${name} was not published: ${why}. The register keeps it, and watchers can read it.`,
    { cause },
  );
}

const ANSWER_TIMEOUT_MS = 5_000;
const STREAM_NOT_FOUND = 10_059;
const WRONG_LAST_SEQUENCE = 10_071;
const PAST_ALL_SUBJECTS = 2 ** 31 - 1;
const NO_MESSAGE = 404;
const NO_RESPONDERS = 503;
/** The interval at which a lasting refusal of the stream is reported. */
const REFUSAL_TOLD_MS = 60_000;

export interface NatsDecisionsStreamOptions extends Omit<DecisionPublisherOptions, 'hasStream'> {
  readonly member: MemberId;
  /** Returns whether NATS is known to deny requests to JetStream. */
  readonly isDenied: () => boolean;
  /** Receives messages that were dropped because they could not be read or answered. */
  readonly onGarbage: (garbage: Garbage) => void;
  /** Also counts the decisions, of any member, that the stream rejects. */
  readonly counts: { published: number; unpublished: number; refusedByStream: number };
  /** Receives the reason for such a rejection, as a sentence, unless it was reported recently. */
  readonly onRefused: (why: string) => void;
}

/** Handles messages of the stream and of the command line. */
export interface StreamListener {
  /** Called in the order of the sequences. */
  onStored(name: string, sequence: number): void;
  check(request: StreamCheckRequest): Promise<StreamCheck>;
}

/**
 * The stream of decisions in JetStream. It uses the API of JetStream directly, because the library would listen for
 * answers on `_INBOX.>`, which members may not.
 */
export class NatsDecisionsStream implements DecisionsStream {
  /** Publishes the decisions of the member, whether or not there is a stream. */
  readonly publisher: DecisionPublisher;
  readonly #options: NatsDecisionsStreamOptions;
  readonly #subjects: Subjects;
  readonly #stream: string;
  #isThere = false;
  #hasHeardStranger = false;
  /** The reason why the stream rejects decisions. Undefined once it has accepted one. */
  #refusal: string | undefined;
  #refusalToldMs = Number.NEGATIVE_INFINITY;

  constructor(options: NatsDecisionsStreamOptions) {
    this.#options = options;
    this.publisher = createDecisionPublisher({ ...options, hasStream: () => this.#isThere });
    this.#subjects = subjectsOf(options.prefix);
    this.#stream = decisionsStreamOf(this.#subjects);
  }

  get payloadBytesMax(): number {
    return payloadBytesMaxOf(this.#options.connection);
  }

  /**
   * Starts to handle messages.
   * @returns a function that stops it.
   */
  serve(listener: StreamListener): () => void {
    const { connection, member } = this.#options;
    const subjects = this.#subjects;
    const stored = subjects.storedOf('');
    const onStored = (message: Msg) => {
      const sequence = this.#sequenceIn(message);
      if (sequence !== undefined) listener.onStored(message.subject.slice(stored.length), sequence);
    };
    const subscription = receiveOn(connection, `${stored}>`, onStored, (error) => this.#drop(`${stored}>`, error));
    const checks = subjects.streamCheckOf(member);
    const onFailure = (error: unknown) => this.#drop(checks, error);
    const stopChecks = serveCommand({ connection, subjects, onFailure }, checks, async ({ data }, answer) => {
      const checked = await this.#check(data, listener);
      // The shorter answer leaves out the names, which are examples.
      answer(checked, { ...checked, names: [] });
    });
    return () => {
      subscription.unsubscribe();
      stopChecks();
    };
  }

  #drop(subject: string, error: unknown): void {
    this.#options.onGarbage({ subject, reason: asError(error).message });
  }

  async look(): Promise<StreamExtent | undefined> {
    const extent = await this.#look();
    this.#isThere = extent !== undefined;
    return extent;
  }

  publish(name: string, decision: Decision): boolean {
    return this.publisher({ type: 'decided', name, decision });
  }

  async #look(): Promise<StreamExtent | undefined> {
    if (this.#options.isDenied()) return undefined;
    try {
      const answer = await this.#ask(`$JS.API.STREAM.INFO.${this.#stream}`);
      const { error, created, state } = answer.json<StreamInfo>();
      if (error === undefined) return { created, lastSequence: state.last_seq };
      if (error.err_code === STREAM_NOT_FOUND) return undefined;
      throw new Error(`JetStream did not return the state of the stream of decisions: ${error.description}`);
    } catch (error) {
      // JetStream is off.
      if (natsFaultOf(error) === 'no-responders') return undefined;
      throw error;
    }
  }

  async find(pattern: string, namesMax: number): ReturnType<DecisionsStream['find']> {
    if (!this.#isThere) return undefined;
    const subjectsFrom = async (offset: number) => {
      const request = JSON.stringify({ subjects_filter: this.#subjects.decidedOf(pattern), offset });
      return (await this.#ask(`$JS.API.STREAM.INFO.${this.#stream}`, request)).json<StreamInfo>();
    };
    // Counts first: an answer with all subjects could take megabytes of the connection that votes share.
    if (((await subjectsFrom(PAST_ALL_SUBJECTS)).total ?? 0) > namesMax) return undefined;
    const { error, created, state, total } = await subjectsFrom(0);
    if (error !== undefined || state.messages !== state.last_seq) return undefined;
    const names = Object.keys(state.subjects ?? {}).map((subject) => this.#subjects.nameIn(subject));
    if (names.length !== total) return undefined;
    return {
      created,
      lastSequence: state.last_seq,
      names: names.filter((name) => problemWithName(name) === undefined),
    };
  }

  async placeOf(name: string): ReturnType<DecisionsStream['placeOf']> {
    const subject = this.#subjects.decidedOf(name);
    const { headers } = await this.#ask(`$JS.API.DIRECT.GET.${this.#stream}.${subject}`);
    if (headers?.get('Nats-Subject') === subject) {
      // Releases of the server write the same time with other separators, and with or without a zone of zeros.
      const stamp = headers.get('Nats-Time-Stamp').replace(/\D/g, '').replace(/0+$/, '');
      return { sequence: Number(headers.get('Nats-Sequence')), stamp };
    }
    if (headers?.code === NO_MESSAGE) return undefined;
    throw new Error(
      `JetStream did not say whether the stream of decisions has register ${name}: ${headers?.description}`,
    );
  }

  async #ask(subject: string, payload?: string): Promise<Msg> {
    const reply = this.#subjects.answerTo(this.#options.member, nuid.next());
    try {
      const options = { timeout: ANSWER_TIMEOUT_MS, noMux: true, reply };
      const request = () => this.#options.connection.request(subject, payload, options);
      return await ask(this.#options.connection, request, (error) => this.#drop(subject, error));
    } catch (error) {
      if (natsFaultOf(error) !== 'timeout') throw error;
      const api = `$JS.API.STREAM.INFO.${this.#stream} and $JS.API.DIRECT.GET.${this.#stream}.>`;
      const sentence = `JetStream gave no answer. If NATS restricts the members, permit them to publish to ${api}.`;
      throw new Error(sentence, { cause: error });
    }
  }

  /**
   * Returns the sequence at which this stream stored a message, if its acknowledgement has one. A duplicate may refer
   * to a message that was lost since, and a refusal to one that is never stored: the next sweep asks for those.
   */
  #sequenceIn(message: Msg): number | undefined {
    const { subject, data } = message;
    if (data.length === 0) {
      // NATS reports that no stream received it.
      if (this.#isThere && message.headers?.code === NO_RESPONDERS)
        this.#refuse('JetStream is off, or the stream is gone');
      return undefined;
    }
    const { stream, seq, duplicate, error } = Object(jsonIn(data)) as PublishAck;
    if (typeof stream !== 'string') {
      // It may arrive with every decision, so it is explained once.
      this.#options.onGarbage({ subject, reason: this.#hasHeardStranger ? undefined : STRANGER });
      this.#hasHeardStranger = true;
      return undefined;
    }
    if (stream !== this.#stream || duplicate === true) return undefined;
    if (error !== undefined) {
      if (!isHeld(error)) this.#refuse(error.description ?? 'JetStream gave no reason');
      return undefined;
    }
    this.#refusal = undefined;
    return Number.isSafeInteger(seq) ? seq : undefined;
  }

  #refuse(why: string): void {
    const nowMs = performance.now();
    const isNews = this.#refusal !== why || nowMs - this.#refusalToldMs > REFUSAL_TOLD_MS;
    this.#refusal = why;
    this.#options.counts.refusedByStream += 1;
    if (!isNews) return;
    this.#refusalToldMs = nowMs;
    this.#options.onRefused(refusedSentence(this.#stream, why));
  }

  async #check(data: Uint8Array, listener: StreamListener): Promise<object> {
    const { data: request } = CHECK.safeParse(jsonIn(data));
    if (request === undefined) return { error: 'The request is ill-formed. Use "stele stream" of the same release.' };
    return await listener.check(request).then(
      (check) => (this.#refusal === undefined ? check : { ...check, refusal: this.#refusal }),
      (error: unknown) => ({ error: asError(error).message }),
    );
  }
}

const STRANGER =
  'it is not from JetStream, whose acknowledgements arrive here. Another program responds to the decisions that members publish: find that subscriber, and stop it.';

/** An acknowledgement of JetStream. */
interface PublishAck {
  readonly stream?: string;
  readonly seq?: number;
  readonly duplicate?: boolean;
  readonly error?: { readonly err_code?: number; readonly description?: string };
}

/**
 * Returns whether JetStream rejected a decision because it already has one for that register: another member was
 * first.
 */
function isHeld({ err_code, description = '' }: NonNullable<PublishAck['error']>): boolean {
  return err_code === WRONG_LAST_SEQUENCE || description.includes('per subject');
}

function refusedSentence(stream: string, why: string): string {
  return `The stream ${stream} rejects decisions (${why}), so its readers miss them. The registers keep them, and the members retry. Check the limits of the stream and of its account, and the disks of the NATS servers.`;
}

const CHECK: z.ZodType<StreamCheckRequest> = z.object({ after: z.int().nonnegative(), repairs: z.boolean() });

interface StreamInfo {
  readonly error?: { readonly err_code: number; readonly description: string };
  readonly created: string;
  readonly state: { readonly last_seq: number; readonly messages: number; readonly subjects?: object };
  /** The number of subjects that match the filter of the request. */
  readonly total?: number;
}
