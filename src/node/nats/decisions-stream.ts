import type { Msg } from 'nats';
import * as z from 'zod';
import {
  type StreamCheck,
  type StreamCheckRequest,
  type StreamErasure,
  streamAddressOf,
} from '../../common/contract/decisions-stream.ts';
import { JETSTREAM_CODES } from '../../common/contract/jetstream-codes.ts';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import { copyOf, keepsAll, type StreamInfo, storageOf } from '../../common/contract/stream-storage.ts';
import { type Subjects, subjectsOf } from '../../common/contract/subjects.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { payloadBytesMaxOf } from '../../common/nats-libraries/sending.ts';
import type {
  DecisionsStream,
  ErasableStream,
  Sightings,
  StreamExtent,
  StreamFault,
} from '../../common/stream-ports.ts';
import { asError } from '../../common/thrown.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import type { Decision } from '../../protocol/register.ts';
import { receiveOn } from './connection.ts';
import {
  createDecisionPublisher,
  type DecisionPublisher,
  type DecisionPublisherOptions,
} from './decision-publisher.ts';
import type { Finding } from './missing-stream.ts';
import { type AcknowledgementsOptions, StreamAcknowledgements } from './stream-acknowledgements.ts';
import { OutOfReachError, type Refusable, StreamApi } from './stream-api.ts';
import {
  sentenceOfFailedDelete,
  sentenceOfFault,
  sentenceOfStreamElsewhere,
  sentenceOfStreamOutOfReach,
} from './stream-faults.ts';
import { StreamMessages } from './stream-messages.ts';
import { serveCommand } from './tools.ts';

const NOT_ENABLED: readonly unknown[] = [JETSTREAM_CODES.notEnabled, JETSTREAM_CODES.notEnabledForAccount];
/** JetStream's words for a message that is gone, where it has only a general code. */
const NOTHING_TO_DELETE = /no message found|stream store EOF|message not found/;

export interface NatsDecisionsStreamOptions
  extends Omit<DecisionPublisherOptions, 'hasStream' | 'probes'>,
    Pick<AcknowledgementsOptions, 'onGarbage' | 'onTrouble'> {
  readonly member: MemberId;
  /** The JetStream domain of the stream. Undefined for that of the member's NATS server. */
  readonly domain?: string | undefined;
  readonly sightings: Sightings;
  /** Returns whether NATS is known to deny requests to JetStream. */
  readonly isDenied: () => boolean;
  /** Receives the result of each regular request for the stream. */
  readonly onLooked?: (finding: Finding) => void;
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

/** The stream of decisions in JetStream. */
export class NatsDecisionsStream implements DecisionsStream, ErasableStream {
  /** Publishes the decisions of the member, whether or not there is a stream. */
  readonly publisher: DecisionPublisher;
  readonly #options: NatsDecisionsStreamOptions;
  readonly #subjects: Subjects;
  readonly #api: StreamApi;
  readonly #messages: StreamMessages;
  readonly #acknowledgements: StreamAcknowledgements;
  #isThere = false;
  /** Whether the next decision asks for an acknowledgement, to detect a stream that requests do not reach. */
  #isProbeDue = false;
  /** Describes a stream that stores this member's decisions, although its requests find none. */
  #elsewhere: string | undefined;

  constructor(options: NatsDecisionsStreamOptions) {
    this.#options = options;
    const hasStream = () => this.#isThere;
    this.publisher = createDecisionPublisher({ ...options, hasStream, probes: () => this.#takeProbe() });
    this.#subjects = subjectsOf(options.prefix);
    const { connection, domain, member } = options;
    const address = streamAddressOf(this.#subjects, domain);
    const onFailure = (subject: string, error: unknown) => this.#drop(subject, error);
    this.#api = new StreamApi({ connection, subjects: this.#subjects, address, member, onFailure });
    this.#messages = new StreamMessages(this.#api);
    this.#acknowledgements = new StreamAcknowledgements({
      ...options,
      stream: this.#api.name,
      hasStream,
      domainOf: () => this.#domain || undefined,
      onUnexpected: (seen = '') => void options.sightings.remember({ domain: seen }),
    });
  }

  /** The JetStream domain that requests reach: empty if it has no name, and undefined if the member cannot tell. */
  get #domain(): string | undefined {
    const {
      domain,
      connection: { info },
    } = this.#options;
    return domain ?? (info?.jetstream ? ((info as { domain?: string }).domain ?? '') : undefined);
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
      this.#isProbeDue = true;
      return undefined;
    }
    const { onLooked } = this.#options;
    const info = await this.#askForInfo().catch((error: unknown) => {
      // A denied request times out too, and says nothing about the stream.
      if (!this.#options.isDenied()) onLooked?.('no-answer');
      throw error;
    });
    const extent = info && extentOf(info);
    // A stream acknowledged a decision between two requests that found none, so requests do not reach it.
    if (extent !== undefined) this.#elsewhere = undefined;
    else if (unexpected !== undefined) {
      this.#elsewhere = sentenceOfStreamElsewhere(this.#api.name, unexpected.domain);
      this.#acknowledgements.tell(this.#elsewhere);
    }
    this.#isThere = extent !== undefined;
    this.#isProbeDue = !this.#isThere;
    onLooked?.(this.#isThere || this.#elsewhere !== undefined ? 'found' : 'none');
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
    this.#acknowledgements.tell(sentenceOfFault(fault, this.#api.name, this.#subjects), fault.type);
    if (fault.type !== 'lost')
      this.#options.counts.refusedByStream += fault.type === 'blocked' ? fault.names.length : 1;
  }

  async inspect(): ReturnType<ErasableStream['inspect']> {
    if (this.#options.isDenied()) throw new Error(this.#denial);
    const info = await this.#askForInfo();
    if (info !== undefined) return { ...extentOf(info), storage: storageOf(info) };
    if (this.#elsewhere !== undefined) throw new Error(this.#elsewhere);
    const sighting = await this.#options.sightings.recall();
    if (sighting === undefined) return undefined;
    throw new Error(sentenceOfStreamOutOfReach(this.#api.name, this.#options.member, sighting));
  }

  get #denial(): string {
    return `The members may not ask JetStream about it. ${this.#api.permit(`STREAM.INFO.${this.#api.name}`)}`;
  }

  async copies(): ReturnType<ErasableStream['copies']> {
    type Page = { readonly total: number; readonly streams?: readonly StreamInfo[] | null; readonly missing?: unknown };
    const all: StreamInfo[] = [];
    for (;;) {
      const page = await this.#api.call<Page>('STREAM.LIST', { offset: all.length }).catch(() => undefined);
      // The settings of a stream whose servers are down are missing.
      if (!page?.streams?.length || page.missing) return undefined;
      if (all.push(...page.streams) >= page.total) return all.flatMap((info) => copyOf(info, this.#api.name) ?? []);
    }
  }

  async placeOf(name: string): ReturnType<DecisionsStream['placeOf']> {
    const found = await this.#messages.find({ last_by_subj: this.#subjects.decidedOf(name) });
    return found && { sequence: found.sequence, stamp: found.stamp };
  }

  async nextFrom(sequence: number, pattern: string): ReturnType<ErasableStream['nextFrom']> {
    const { decidedOf, nameIn } = this.#subjects;
    const find = (filter: string) => this.#messages.find({ seq: sequence, next_by_subj: filter });
    // For any wildcard but a bare `>`, nats-server 2.9 goes through all subjects of a block.
    let found = await find(pattern === '>' ? pattern : decidedOf(pattern));
    // An operator may have given the stream further subjects.
    if (found?.subject.startsWith(decidedOf('')) === false) found = await find(decidedOf(pattern));
    return found && { name: nameIn(found.subject), sequence: found.sequence, bytes: found.bytes };
  }

  async delete(sequence: number, how: 'overwrite' | 'unlink'): Promise<boolean> {
    const request = { seq: sequence, no_erase: how === 'unlink' };
    const { data } = await this.#api.askInBatch(`STREAM.MSG.DELETE.${this.#api.name}`, request);
    const { error, success }: Refusable & { readonly success?: boolean } = Object(jsonIn(data));
    if (success === true) return true;
    if (error === undefined) throw new Error('The answer to a request to delete a decision is not from JetStream.');
    if (error.err_code === JETSTREAM_CODES.sequenceNotFound || NOTHING_TO_DELETE.test(error.description)) return false;
    const sentence = sentenceOfFailedDelete(this.#api.name, error.description);
    // JetStream gives the reason only here. It leaves the decisions that it can no longer store unanswered.
    if (error.err_code === JETSTREAM_CODES.deleteFailed) this.#acknowledgements.refuse(error.description, sentence);
    throw new Error(sentence);
  }

  /** Returns undefined if it finds no stream. That does not show that there is none: see the sightings. */
  async #askForInfo(): Promise<StreamInfo | undefined> {
    const answer = await this.#api.call<StreamInfo>(`STREAM.INFO.${this.#api.name}`).catch((error: unknown) => {
      if (natsFaultOf(error) === 'no-responders') return undefined;
      throw error;
    });
    if (answer === undefined || NOT_ENABLED.includes(answer.error?.err_code)) return undefined;
    const { error, ...info } = answer;
    if (error?.err_code === JETSTREAM_CODES.streamNotFound) {
      await this.#forgetIfDeleted();
      return undefined;
    }
    if (error !== undefined)
      throw new Error(`JetStream did not return the state of the stream of decisions: ${error.description}`);
    void this.#options.sightings.remember({ domain: this.#domain });
    this.#messages.probe();
    return info;
  }

  /** Handles JetStream's answer that it has no such stream. Only the domain that had the stream can tell that it is gone. */
  async #forgetIfDeleted(): Promise<void> {
    const { sightings } = this.#options;
    const [seen, asked] = [(await sightings.recall())?.domain, this.#domain];
    const isOtherDomain = seen !== undefined && asked !== undefined && seen !== asked;
    if (!isOtherDomain && this.#elsewhere === undefined) void sightings.remember(undefined);
  }

  async #erasure(listener: StreamListener): Promise<object> {
    const isUnseen = async () => this.#elsewhere === undefined && !(await this.#options.sightings.recall());
    if (this.#options.isDenied()) return (await isUnseen()) ? { denial: this.#denial } : { error: this.#denial };
    try {
      return { erasure: await listener.erasure() };
    } catch (thrown) {
      const { message: error, cause } = asError(thrown);
      return { error, isMereSilence: natsFaultOf(cause) === 'timeout' && (await isUnseen()) };
    }
  }

  async #check(data: Uint8Array, listener: StreamListener): Promise<object> {
    if (ERASURE.safeParse(jsonIn(data)).success) return await this.#erasure(listener);
    const { data: request } = CHECK.safeParse(jsonIn(data));
    if (request === undefined) return { error: 'The request is ill-formed. Use "stele stream" of the same release.' };
    return await listener.check(request).then(
      (check) => ({ ...check, refusal: this.#acknowledgements.refusal }),
      (error: unknown) => ({ error: error instanceof OutOfReachError ? UNREACHED : asError(error).message }),
    );
  }
}

const UNREACHED =
  'its requests do not reach the stream. If it runs on a leaf node, start it with the --jetstream-domain of the stream.';

const CHECK: z.ZodType<StreamCheckRequest> = z.object({ after: z.int().nonnegative(), repairs: z.boolean() });

const ERASURE = z.object({ erasure: z.literal(true) });

function extentOf(info: StreamInfo): StreamExtent {
  const { created, state } = info;
  // If an operator has told the stream to drop old messages, those are not lost, and must not be published again.
  return { created, lastSequence: state.last_seq, holes: keepsAll(info) ? state.last_seq - state.messages : undefined };
}
