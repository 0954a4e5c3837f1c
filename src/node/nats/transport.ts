import type { Msg, MsgHdrs, NatsConnection, Subscription } from 'nats';
import { BadInputError } from '../../common/contract/errors.ts';
import { readyHeaders } from '../../common/contract/headers.ts';
import { problemWithMemberId } from '../../common/contract/names.ts';
import { type Subjects, subjectsOf } from '../../common/contract/subjects.ts';
import type { Pulled } from '../../common/formats/journal.ts';
import { DIGEST_HEADER, digestOf } from '../../common/formats/page-digest.ts';
import { listen } from '../../common/nats-libraries/guarded-callbacks.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { payloadBytesMaxOf, send } from '../../common/nats-libraries/sending.ts';
import type { PeerMessage, Presence, Received, Respond, Tracing, Transport } from '../../common/ports.ts';
import { asError } from '../../common/thrown.ts';
import { after, attempt, type OnFailure } from '../../common/timing/timers.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { ADDED_BYTES_MAX, type Connected, followConnected, regionOf } from './connection.ts';
import { kindOf, OtherVersionError, PassedOverError, PeerCodec, WIRE_VERSION, WireVersions } from './peer-codec.ts';
import type { QueueCheck } from './queue-check.ts';

/** A message on the members' subjects that was dropped. */
export interface Garbage {
  readonly subject: string;
  /** The reason, as a sentence. Undefined for a message that only later releases read, once that was reported. */
  readonly reason: string | undefined;
}

export interface NatsTransportOptions {
  readonly connection: NatsConnection;
  readonly prefix?: string;
  readonly member: MemberId;
  /** All members of the cluster. */
  readonly members: readonly MemberId[];
  /**
   * The token of this process, which was never used before, so that late answers to an earlier process reach nobody.
   */
  readonly session: string;
  /** Whether tools that pull the journal of this member are answered. `true` by default. */
  readonly answersTools?: boolean;
  /** Receives messages that were dropped because they could not be read or sent. */
  readonly onGarbage?: (garbage: Garbage) => void;
  /**
   * Receives errors that the member threw while it handled a message. Its state may be inconsistent then, so it must
   * stop.
   */
  readonly onBroken?: OnFailure;
  /** Returns whether NATS is known to deny messages between members. */
  readonly isDenied?: () => boolean;
  /** Sends a canary before each heartbeat. Undefined for a store without a vote. */
  readonly queueCheck?: QueueCheck | undefined;
  readonly tracer?: Tracing;
}

/** The callbacks for the answers to one message. */
interface PendingAsk {
  readonly onAnswer: (answer: PeerMessage) => void;
  /** Cleared after its first call: a message that was split may be answered "no responders" several times. */
  onNobody: (() => void) | undefined;
}

/** Options for sending a message. */
interface Manner {
  readonly reply?: string | undefined;
  readonly headers?: MsgHdrs | undefined;
}

/** The pause before a denied subscription is tried again. */
const SUBSCRIBE_AGAIN_MS = 2_000;
/** The messages that also go to processes whose versions are unknown: learners, strangers and members that just started. */
const FOR_ANY_VERSION = new Set<Received['type']>(['presence', 'heartbeat', 'welcome', 'refusal', 'moved']);
const SESSION = /^[A-Za-z0-9_-]{1,64}$/;

/**
 * Sends and receives messages between members over a NATS connection, which the caller closes. It subscribes to the
 * broadcasts of each other member, to messages for its own member, to the presence of all processes on the prefix,
 * and to all answers.
 *
 * Messages are dropped while NATS is disconnected: they would arrive stale, and the protocol tolerates loss.
 * @throws BadInputError for a prefix, member or session that cannot be part of a subject.
 */
export class NatsTransport implements Transport {
  readonly #options: NatsTransportOptions;
  readonly #connection: NatsConnection;
  readonly #member: MemberId;
  readonly #others: readonly MemberId[];
  readonly #subjects: Subjects;
  readonly #onGarbage: (garbage: Garbage) => void;
  readonly #onBroken: OnFailure;
  readonly #connected: Connected;
  readonly #codec = new PeerCodec();
  readonly #versions: WireVersions;
  /** The unanswered messages, by their reply subject. */
  readonly #pendingAsks = new Map<string, PendingAsk>();
  readonly #subscriptions = new Map<string, Subscription>();
  readonly #retries = new Set<() => void>();
  /** The members that use another version, until they send a heartbeat in this one. */
  readonly #otherVersions = new Map<MemberId, number>();
  #requests = 0;
  #closed = false;

  constructor(options: NatsTransportOptions) {
    const { connection, prefix, member, members, session } = options;
    const { onGarbage = () => undefined, onBroken = () => undefined } = options;
    const problem = problemWithMemberId(member);
    if (problem !== undefined) throw new BadInputError(problem);
    if (!SESSION.test(session)) {
      throw new BadInputError(
        `${JSON.stringify(session)} cannot be the id of a session. Use 1 to 64 of A-Z a-z 0-9 _ -.`,
      );
    }
    this.#options = options;
    this.#connection = connection;
    this.#member = member;
    this.#others = members.filter((other) => other !== member);
    this.#versions = new WireVersions(this.#others);
    this.#subjects = subjectsOf(prefix);
    this.#onGarbage = onGarbage;
    this.#onBroken = onBroken;
    this.#connected = followConnected(connection);
    try {
      // Answers have one token more than the message of NATS that nobody listens.
      this.#subscribe(this.#subjects.replyTo(member, session, '>'), (raw) => this.#onAnswer(raw));
    } catch (error) {
      this.#connected.stop();
      throw error;
    }
  }

  get payloadBytesMax(): number {
    return payloadBytesMaxOf(this.#connection);
  }

  get region(): string | undefined {
    return regionOf(this.#connection);
  }

  get serverVersion(): string | undefined {
    return this.#connection.info?.version;
  }

  get hasDuplicates(): boolean {
    return this.#options.queueCheck?.hasDuplicates ?? false;
  }

  get isDenied(): boolean {
    return this.#options.isDenied?.() ?? false;
  }

  serve(handler: (message: Received, respond: Respond) => void): void {
    const { toMember, toCluster, presenceOf, pullOf, answerBy, isTo, senderIn } = this.#subjects;
    const receive = (raw: Msg) => {
      const message = this.#decode(raw);
      if (message === undefined) return;
      // Read the subject now: the callback must not keep the whole payload alive.
      const { reply = '' } = raw;
      const from = senderIn(raw.subject);
      // Answer the sender only. Otherwise it could make this member publish anywhere.
      const isWanted = isTo(from, reply);
      const respond: Respond = (answer) => {
        this.#traceSent(answer, from);
        if (isWanted) this.#publish(answerBy(reply, this.#member), answer);
      };
      attempt(() => handler(message, respond), this.#onBroken);
    };
    this.#subscribe(toMember(this.#member, '*', '*'), receive);
    for (const other of this.#others) this.#subscribe(toCluster('*', other), receive);
    this.#subscribe(presenceOf('*'), receive);
    if (this.#options.answersTools ?? true) this.#subscribe(pullOf(this.#member), (raw) => this.#onPull(raw, handler));
  }

  tell(message: PeerMessage, to?: MemberId): void {
    const { toMember, toCluster } = this.#subjects;
    const kind = kindOf(message.type);
    this.#traceSent(message, to);
    if (to !== undefined) this.#publish(toMember(to, kind, this.#member), message);
    else if (this.#others.length > 0) this.#publish(toCluster(kind, this.#member), message);
  }

  ask(message: PeerMessage, onAnswer: (answer: PeerMessage) => void): () => void {
    this.#traceSent(message);
    if (this.#others.length === 0) return () => undefined;
    const subject = this.#subjects.toCluster(kindOf(message.type), this.#member);
    return this.#ask(subject, message, { onAnswer, onNobody: undefined });
  }

  askOne(to: MemberId, message: Received, onAnswer: (answer: PeerMessage) => void, onNobody: () => void): () => void {
    this.#traceSent(message, to);
    return this.#ask(this.#subjects.toMember(to, kindOf(message.type), this.#member), message, { onAnswer, onNobody });
  }

  announce(message: Presence, onAnswer: (answer: PeerMessage) => void): () => void {
    return this.#ask(this.#subjects.presenceOf(this.#member), message, { onAnswer, onNobody: undefined });
  }

  /** Stops sending and receiving. The connection stays open. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#pendingAsks.clear();
    for (const stopRetry of this.#retries) stopRetry();
    for (const subscription of this.#subscriptions.values()) subscription.unsubscribe();
    const { isUp } = this.#connected;
    this.#connected.stop();
    if (isUp) await this.#connection.flush().catch(() => undefined);
  }

  /** Answers a tool that pulls the journal. Tools have an inbox, but no id. */
  #onPull(raw: Msg, handler: (message: Received, respond: Respond) => void): void {
    const { reply = '' } = raw;
    const message = this.#decode(raw);
    if (message?.type !== 'pull' || !this.#subjects.mayAnswerOn(reply)) return;
    const wantsDigest = raw.headers?.has(DIGEST_HEADER);
    const respond: Respond = (answer) => {
      if (wantsDigest && answer.type === 'pulled') this.#publishDigest(reply, answer).catch(this.#onBroken);
      else this.#publish(reply, answer);
    };
    attempt(() => handler(message, respond), this.#onBroken);
  }

  async #publishDigest(reply: string, page: Pulled): Promise<void> {
    const headers = readyHeaders(`${DIGEST_HEADER}: ${await digestOf(page.registers)}\r\n`);
    this.#publish(reply, { ...page, registers: [] }, { headers });
  }

  /** @param to the recipient. All other members by default. */
  #traceSent(message: Received, to?: MemberId): void {
    const { tracer } = this.#options;
    if (tracer?.isOn && message.type !== 'pull') tracer.onSent(to === undefined ? this.#others : [to], message);
  }

  #ask(subject: string, message: Received, asked: PendingAsk): () => void {
    this.#requests += 1;
    const reply = this.#subjects.replyTo(this.#member, this.#options.session, this.#requests);
    if (!this.#closed) this.#pendingAsks.set(reply, asked);
    this.#publish(subject, message, { reply });
    return () => this.#pendingAsks.delete(reply);
  }

  #publish(subject: string, message: Received, manner: Manner = {}): void {
    if (this.#closed || !this.#connected.isUp) return;
    if (message.type === 'heartbeat') this.#options.queueCheck?.sendCanary(this.#others);
    const bytesMax = this.payloadBytesMax;
    const failure = this.#send(subject, message, manner, bytesMax);
    if (failure === undefined) return;
    // Repeating a part does no harm.
    const isFull = natsFaultOf(failure) === 'payload-too-large';
    const again = isFull ? this.#send(subject, message, manner, bytesMax - ADDED_BYTES_MAX) : failure;
    if (again !== undefined) this.#reportUnsent(subject, again.message);
  }

  /**
   * Sends a message in parts of `bytesMax`.
   * @returns the reason why a part was not sent.
   */
  #send(subject: string, message: Received, { reply, headers }: Manner, bytesMax: number): Error | undefined {
    const version = FOR_ANY_VERSION.has(message.type) ? WIRE_VERSION : this.#versions.common;
    let failure: Error | undefined;
    try {
      for (const payload of this.#codec.encode(message, bytesMax, version)) {
        if (payload.length > this.payloadBytesMax) {
          this.#reportUnsent(subject, tooLarge(payload.length, this.payloadBytesMax));
        } else
          failure ??= send(this.#connection, subject, payload, {
            ...(reply && { reply }),
            ...(headers && { headers }),
          });
      }
    } catch (error) {
      return asError(error);
    }
    return failure;
  }

  #reportUnsent(subject: string, why: string): void {
    this.#onGarbage({ subject, reason: `A message could not be sent and was dropped: ${why}` });
  }

  #subscribe(subject: string, receive: (raw: Msg) => void): void {
    const callback = (error: Error | null, raw: Msg) =>
      error === null ? receive(raw) : this.#onDenied(subject, receive, error);
    const drop = (error: unknown) => this.#onGarbage({ subject, reason: asError(error).message });
    this.#subscriptions.set(subject, listen(this.#connection, subject, { callback }, drop));
  }

  /**
   * Subscribes again after a pause. Permissions may be corrected while a member runs, and the library
   * has dropped the subscription.
   */
  #onDenied(subject: string, receive: (raw: Msg) => void, error: Error): void {
    if (natsFaultOf(error) !== 'permissions') {
      this.#onGarbage({ subject, reason: `NATS rejected a subscription: ${error.message}` });
    }
    const again = () => {
      this.#retries.delete(stopRetry);
      if (!this.#connection.isClosed() && !this.#connection.isDraining()) this.#subscribe(subject, receive);
    };
    const stopRetry = after(SUBSCRIBE_AGAIN_MS, again, (failure) =>
      this.#onGarbage({ subject, reason: `NATS rejected a subscription: ${asError(failure).message}` }),
    );
    this.#retries.add(stopRetry);
  }

  #onAnswer(raw: Msg): void {
    const isNobody = saysNobody(raw);
    const asked = this.#pendingAsks.get(isNobody ? raw.subject : this.#subjects.replyIn(raw.subject));
    if (asked === undefined) return;
    if (isNobody) {
      const { onNobody } = asked;
      asked.onNobody = undefined;
      if (onNobody !== undefined) attempt(onNobody, this.#onBroken);
      return;
    }
    const answer = this.#decode(raw);
    if (answer !== undefined && answer.type !== 'pull') attempt(() => asked.onAnswer(answer), this.#onBroken);
  }

  #decode({ subject, data }: Msg): Received | undefined {
    const from = this.#subjects.senderIn(subject);
    try {
      const message = this.#codec.decode(data);
      if (message.type === 'pull') return message;
      assertSpeaksFor(from, message);
      if (this.#options.tracer?.isOn) this.#options.tracer.onReceived(from, message);
      if (message.type === 'heartbeat') {
        this.#otherVersions.delete(from);
        this.#versions.hear(from, this.#subjects.kindIn(subject));
      }
      return message;
    } catch (error) {
      const isKnown = error instanceof OtherVersionError && this.#isKnownToSpeak(error.version, from);
      const isQuiet = isKnown || error instanceof PassedOverError;
      this.#onGarbage({ subject, reason: isQuiet ? undefined : asError(error).message });
      return undefined;
    }
  }

  /** Remembers the version of a member of this cluster, so that it is reported once. */
  #isKnownToSpeak(version: number, member: MemberId): boolean {
    const isKnown = this.#otherVersions.get(member) === version;
    if (this.#others.includes(member)) this.#otherVersions.set(member, version);
    return isKnown;
  }
}

/**
 * Checks that a message is from the member on whose subject it arrived. NATS permissions can restrict each member to
 * its own subjects.
 * @throws BadInputError for a message in the name of another member.
 */
function assertSpeaksFor(member: MemberId, message: PeerMessage): void {
  const claimed = 'heartbeat' in message ? [message.sender, message.heartbeat.credentials] : [message.sender];
  const forged = claimed.find((credentials) => credentials.member !== member);
  if (forged === undefined) return;
  throw new BadInputError(
    `It claims to be from member ${forged.member}, but arrived on a subject of ${member}. It was dropped, and nothing was changed. Find the process that sends under the name of another member.`,
  );
}

/** Returns whether the NATS server reports that nobody listens on the subject: the member is down or cut off. */
function saysNobody(raw: Msg): boolean {
  return raw.data.length === 0 && raw.headers?.code === NO_RESPONDERS;
}

function tooLarge(bytes: number, bytesMax: number): string {
  return `it has ${bytes} bytes, but NATS carries ${bytesMax}. Raise max_payload of the NATS servers, or write smaller values.`;
}

/** The NATS status code for "no responders". */
const NO_RESPONDERS = 503;
