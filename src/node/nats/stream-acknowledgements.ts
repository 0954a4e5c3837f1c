import type { Msg } from 'nats';
import { JETSTREAM_CODES } from '../../common/contract/jetstream-codes.ts';
import { jsonIn } from '../../common/contract/json-bytes.ts';
import { sentenceOfRefusal, sentenceOfStreamElsewhere } from './stream-faults.ts';
import type { Garbage } from './transport.ts';

const NO_RESPONDERS = 503;
/** The errors for a duplicate of a message that the replicas are still storing: by its id, and by its subject. */
const IN_FLIGHT: ReadonlySet<number | undefined> = new Set([
  JETSTREAM_CODES.sameIdInFlight,
  JETSTREAM_CODES.sameSubjectInFlight,
]);
const DUPLICATES_MAX = 65_536;
/** The interval at which lasting trouble is reported. */
const TELL_AGAIN_MS = 60_000;

const STRANGER =
  'it is not from JetStream, whose acknowledgements arrive here. Another program responds to the decisions that members publish: find that subscriber, and stop it.';

/** An acknowledgement of JetStream. */
interface PublishAck {
  readonly stream?: string;
  readonly domain?: string;
  readonly seq?: number;
  readonly duplicate?: boolean;
  readonly error?: { readonly err_code?: number; readonly description?: string };
}

export interface AcknowledgementsOptions {
  /** The name of the stream. */
  readonly stream: string;
  /** Returns whether the member's latest request found the stream. */
  readonly hasStream: () => boolean;
  /** Returns the JetStream domain that the member's requests reach, if it is known. */
  readonly domainOf: () => string | undefined;
  /** Called when a stream answers although none is known, with its domain. */
  readonly onUnexpected: (domain: string | undefined) => void;
  readonly counts: { refusedByStream: number };
  /** Receives messages that were dropped because they could not be read or answered. */
  readonly onGarbage: (garbage: Garbage) => void;
  /** Receives trouble with the stream, as a sentence, unless the same was reported recently. */
  readonly onTrouble: (what: string) => void;
}

/** Interprets JetStream's answers to published decisions. Every member receives those of all members. */
export class StreamAcknowledgements {
  /** The registers whose decision the stream has recently rejected as a duplicate. */
  readonly duplicates = new Set<string>();
  readonly #options: AcknowledgementsOptions;
  /** The time at which each kind of trouble was last reported. */
  readonly #toldMs = new Map<string, number>();
  #refusal: string | undefined;
  #unexpected: PublishAck | undefined;
  #hasHeardStranger = false;

  constructor(options: AcknowledgementsOptions) {
    this.#options = options;
  }

  /** The reason why the stream rejects decisions. Undefined once it has accepted one. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  /** Returns an acknowledgement that has arrived since the last call although no stream was known. */
  takeUnexpected(): Pick<PublishAck, 'domain'> | undefined {
    const unexpected = this.#unexpected;
    this.#unexpected = undefined;
    return unexpected;
  }

  /**
   * Handles the answer to the decision of a register.
   * @returns the sequence at which the stream has just stored it. Undefined for any other answer: the original of a
   * duplicate may have been lost since, so the keeper has to look it up.
   */
  receive(name: string, message: Msg): number | undefined {
    const ack = this.#parse(message);
    if (ack === undefined || ack.duplicate === true) return undefined;
    const { error, seq } = ack;
    if (error === undefined) {
      this.#refusal = undefined;
      return Number.isSafeInteger(seq) ? seq : undefined;
    }
    if (IN_FLIGHT.has(error.err_code)) return undefined;
    if (error.err_code === JETSTREAM_CODES.wrongLastSequence || error.description?.includes('per subject')) {
      if (this.duplicates.size >= DUPLICATES_MAX) this.duplicates.clear();
      this.duplicates.add(name);
    } else this.refuse(error.description ?? 'JetStream gave no reason');
    return undefined;
  }

  /** Reports trouble, unless trouble of its kind was reported recently. */
  tell(sentence: string, kind = sentence): void {
    const nowMs = performance.now();
    for (const [told, atMs] of this.#toldMs) if (nowMs - atMs > TELL_AGAIN_MS) this.#toldMs.delete(told);
    if (this.#toldMs.has(kind)) return;
    this.#toldMs.set(kind, nowMs);
    this.#options.onTrouble(sentence);
  }

  /** Returns the acknowledgement in a message, if it is from the member's own stream. */
  #parse({ subject, data, headers }: Msg): PublishAck | undefined {
    const { stream, hasStream, domainOf, onGarbage } = this.#options;
    if (data.length === 0) {
      // NATS reports that no stream received the decision.
      if (hasStream() && headers?.code === NO_RESPONDERS) this.refuse('JetStream is off, or the stream is gone');
      return undefined;
    }
    const ack = Object(jsonIn(data)) as PublishAck;
    if (typeof ack.stream !== 'string') {
      // It may arrive with every decision, so it is explained once.
      if (hasStream()) onGarbage({ subject, reason: this.#hasHeardStranger ? undefined : STRANGER });
      this.#hasHeardStranger ||= hasStream();
      return undefined;
    }
    if (ack.stream !== stream) return undefined;
    if (!hasStream()) this.#options.onUnexpected(ack.domain);
    const domain = domainOf();
    if (domain !== undefined && ack.domain !== undefined && ack.domain !== domain) {
      this.tell(sentenceOfStreamElsewhere(stream, ack.domain));
      return undefined;
    }
    if (!hasStream()) this.#unexpected = ack;
    return ack;
  }

  /** Records and reports the reason why the stream takes no changes. */
  refuse(why: string, sentence = sentenceOfRefusal(this.#options.stream, why)): void {
    this.#refusal = why;
    this.#options.counts.refusedByStream += 1;
    this.tell(sentence);
  }
}
