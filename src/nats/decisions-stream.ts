import { randomUUID } from 'node:crypto';
import type { Msg } from 'nats';
import { z } from 'zod';
import {
  type StreamAddress,
  type StreamCheck,
  type StreamCheckRequest,
  type StreamErasure,
  streamAddressOf,
} from '../contract/decisions-stream.ts';
import { jsonIn } from '../contract/json-bytes.ts';
import { type Subjects, subjectsOf } from '../contract/subjects.ts';
import { asError } from '../contract/thrown.ts';
import { ask } from '../nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../nats-libraries/nats-errors.ts';
import { payloadBytesMaxOf } from '../nats-libraries/sending.ts';
import type { DecisionsStream, ErasableStream, StreamExtent, StreamFault } from '../ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import type { Decision } from '../protocol/register.ts';
import { receiveOn } from './connection.ts';
import {
  createDecisionPublisher,
  type DecisionPublisher,
  type DecisionPublisherOptions,
} from './decision-publisher.ts';
import { type AcknowledgementsOptions, StreamAcknowledgements } from './stream-acknowledgements.ts';
import { sentenceOfFault, sentenceOfStreamElsewhere } from './stream-faults.ts';
import { serveCommand } from './tools.ts';

const ANSWER_TIMEOUT_MS = 5_000;
/** A purge of millions of messages takes a while. */
const PURGE_TIMEOUT_MS = 60_000;
const STREAM_NOT_FOUND = 10_059;
const NO_MESSAGE = 404;

export interface NatsDecisionsStreamOptions
  extends Omit<DecisionPublisherOptions, 'hasStream' | 'probes'>,
    Pick<AcknowledgementsOptions, 'onGarbage' | 'onTrouble'> {
  readonly member: MemberId;
  /** The JetStream domain of the stream. Undefined for that of the member's NATS server. */
  readonly domain?: string | undefined;
  /** Returns whether NATS is known to deny requests to JetStream. */
  readonly isDenied: () => boolean;
  /** Also counts the decisions, of any member, that the stream rejects. */
  readonly counts: { published: number; unpublished: number; refusedByStream: number };
}

/** Handles messages of the stream and of the command line. */
export interface StreamListener {
  /** Called in the order of the sequences. */
  onStored(name: string, sequence: number): void;
  check(request: StreamCheckRequest): Promise<StreamCheck>;
  erasure(): Promise<StreamErasure | undefined>;
}

/**
 * The stream of decisions in JetStream. It uses the API of JetStream directly, because the library would listen for
 * answers on `_INBOX.>`, which members may not.
 */
export class NatsDecisionsStream implements DecisionsStream, ErasableStream {
  /** Publishes the decisions of the member, whether or not there is a stream. */
  readonly publisher: DecisionPublisher;
  readonly #options: NatsDecisionsStreamOptions;
  readonly #subjects: Subjects;
  readonly #stream: StreamAddress;
  readonly #acknowledgements: StreamAcknowledgements;
  #isThere = false;
  /** Whether the next decision asks for an acknowledgement, to detect a stream that requests do not reach. */
  #isProbeDue = false;

  constructor(options: NatsDecisionsStreamOptions) {
    this.#options = options;
    const hasStream = () => this.#isThere;
    this.publisher = createDecisionPublisher({ ...options, hasStream, probes: () => this.#takeProbe() });
    this.#subjects = subjectsOf(options.prefix);
    this.#stream = streamAddressOf(this.#subjects, options.domain);
    const { connection, domain } = options;
    this.#acknowledgements = new StreamAcknowledgements({
      ...options,
      stream: this.#stream.name,
      hasStream,
      domainOf: () =>
        domain ?? (connection.info?.jetstream ? (connection.info as { domain?: string }).domain : undefined),
    });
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
      const name = message.subject.slice(stored.length);
      const sequence = this.#acknowledgements.receive(name, message);
      if (sequence !== undefined) listener.onStored(name, sequence);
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
    const unexpected = this.#acknowledgements.takeUnexpected();
    if (this.#options.isDenied()) {
      this.#isThere = false;
      return undefined;
    }
    const info = await this.#askForInfo();
    const extent = info && extentOf(info);
    // A stream acknowledged a decision between two requests that found none, so requests do not reach it.
    if (extent === undefined && unexpected !== undefined)
      this.#acknowledgements.tell(sentenceOfStreamElsewhere(this.#stream.name, unexpected.domain));
    this.#isThere = extent !== undefined;
    this.#isProbeDue = !this.#isThere;
    return extent;
  }

  #takeProbe(): boolean {
    const isDue = this.#isProbeDue;
    this.#isProbeDue = false;
    return isDue;
  }

  publish(name: string, decision: Decision): boolean {
    this.#acknowledgements.duplicates.delete(name);
    return this.publisher({ type: 'decided', name, decision });
  }

  wasDuplicate(name: string): boolean {
    return this.#acknowledgements.duplicates.has(name);
  }

  report(fault: StreamFault): void {
    // If JetStream has given a reason, that was reported already.
    if (fault.type === 'ignored' && this.#acknowledgements.refusal !== undefined) return;
    this.#acknowledgements.tell(sentenceOfFault(fault, this.#stream.name, this.#subjects), fault.type);
    if (fault.type !== 'lost')
      this.#options.counts.refusedByStream += fault.type === 'blocked' ? fault.names.length : 1;
  }

  async inspect(): ReturnType<ErasableStream['inspect']> {
    const info = this.#options.isDenied() ? undefined : await this.#askForInfo();
    return info && { ...extentOf(info), deniesPurge: info.config.deny_purge === true };
  }

  async nextFrom(sequence: number): ReturnType<ErasableStream['nextFrom']> {
    const request = { seq: sequence, next_by_subj: this.#subjects.decidedOf('>') };
    const { headers } = await this.#askToErase('DIRECT.GET', request, ANSWER_TIMEOUT_MS);
    if (headers?.code === NO_MESSAGE) return undefined;
    const found = Number(headers?.get('Nats-Sequence'));
    if (headers && found >= sequence)
      return { name: this.#subjects.nameIn(headers.get('Nats-Subject')), sequence: found };
    throw new Error(`JetStream did not return message ${sequence} of the stream of decisions: ${headers?.description}`);
  }

  async purge(pattern: string, before?: number): Promise<number> {
    const request = { filter: this.#subjects.decidedOf(pattern), seq: before };
    const answer = await this.#askToErase('STREAM.PURGE', request, PURGE_TIMEOUT_MS);
    const { error, purged = 0 } = answer.json<Pick<StreamInfo, 'error'> & { readonly purged?: number }>();
    if (error !== undefined) throw new Error(`JetStream did not purge the stream of decisions: ${error.description}`);
    return purged;
  }

  #askToErase(verb: string, request: object, timeoutMs: number): Promise<Msg> {
    const { api, name } = this.#stream;
    return this.#ask(`${api}.${verb}.${name}`, JSON.stringify(request), timeoutMs).catch((cause: unknown) => {
      const sentence = `JetStream gave no answer. If NATS restricts the members, permit them to publish to ${api}.STREAM.PURGE.${name} and ${api}.DIRECT.GET.${name}.`;
      throw new Error(sentence, { cause });
    });
  }

  async #askForInfo(): Promise<StreamInfo | undefined> {
    try {
      const answer = await this.#ask(`${this.#stream.api}.STREAM.INFO.${this.#stream.name}`);
      const { error, ...info } = answer.json<StreamInfo>();
      if (error === undefined) return info;
      if (error.err_code === STREAM_NOT_FOUND) return undefined;
      throw new Error(`JetStream did not return the state of the stream of decisions: ${error.description}`);
    } catch (error) {
      // JetStream is off.
      if (natsFaultOf(error) === 'no-responders') return undefined;
      throw error;
    }
  }

  async placeOf(name: string): ReturnType<DecisionsStream['placeOf']> {
    const subject = this.#subjects.decidedOf(name);
    const { headers } = await this.#ask(`${this.#stream.api}.DIRECT.GET.${this.#stream.name}.${subject}`);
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

  async #ask(subject: string, payload?: string, timeout = ANSWER_TIMEOUT_MS): Promise<Msg> {
    const reply = this.#subjects.answerTo(this.#options.member, randomUUID());
    try {
      const options = { timeout, noMux: true, reply };
      const request = () => this.#options.connection.request(subject, payload, options);
      return await ask(this.#options.connection, request, (error) => this.#drop(subject, error));
    } catch (error) {
      if (natsFaultOf(error) !== 'timeout') throw error;
      const { api, name } = this.#stream;
      const sentence = `JetStream gave no answer. If NATS restricts the members, permit them to publish to ${api}.STREAM.INFO.${name} and ${api}.DIRECT.GET.${name}.>.`;
      throw new Error(sentence, { cause: error });
    }
  }

  async #check(data: Uint8Array, listener: StreamListener): Promise<object> {
    if (ERASURE.safeParse(jsonIn(data)).success) {
      return await listener.erasure().then(
        (erasure) => ({ erasure }),
        (error: unknown) => ({ error: asError(error).message }),
      );
    }
    const { data: request } = CHECK.safeParse(jsonIn(data));
    if (request === undefined) return { error: 'The request is ill-formed. Use "stele stream" of the same release.' };
    return await listener.check(request).then(
      (check) => ({ ...check, refusal: this.#acknowledgements.refusal }),
      (error: unknown) => ({ error: natsFaultOf(error) === 'no-responders' ? UNREACHED : asError(error).message }),
    );
  }
}

const UNREACHED =
  'its requests do not reach the stream. If it runs on a leaf node, start it with the --jetstream-domain of the stream.';

const CHECK: z.ZodType<StreamCheckRequest> = z.object({ after: z.int().nonnegative(), repairs: z.boolean() });

const ERASURE = z.object({ erasure: z.literal(true) });

interface StreamInfo {
  readonly error?: { readonly err_code: number; readonly description: string };
  readonly created: string;
  readonly config: {
    readonly retention: string;
    readonly discard: string;
    readonly max_age: number;
    readonly deny_purge?: boolean;
  };
  readonly state: { readonly last_seq: number; readonly messages: number };
}

function extentOf({ created, config, state }: StreamInfo): StreamExtent {
  // If an operator has told the stream to drop old messages, those are not lost, and must not be published again.
  const keepsAll = config.retention === 'limits' && config.discard === 'new' && config.max_age === 0;
  return { created, lastSequence: state.last_seq, holes: keepsAll ? state.last_seq - state.messages : undefined };
}
