import type { NatsConnection } from 'nats';
import { decisionsStreamOf } from '../../common/contract/decisions-stream.ts';
import { DEFAULT_PREFIX, SERVICE_NAME, subjectsOf } from '../../common/contract/subjects.ts';
import { followStatus } from '../../common/nats-libraries/connection-status.ts';
import { type Denied, deniedIn, isSubscriptionLimit } from '../../common/nats-libraries/nats-errors.ts';
import type { MemberId } from '../../protocol/ballot.ts';

/** The subjects that a user may use, in the notation of NATS. */
export interface Permissions {
  readonly publish: readonly string[];
  readonly subscribe: readonly string[];
}

/**
 * The subjects on which members answer clients: their inboxes, and those that NATS substitutes for clients of another
 * account, which imports the service.
 */
const ANSWERS = ['_INBOX.>', '_R_.>'];

/** The question of `stele status`, which an operator may run as the user of a member. */
const STATISTICS = `$SRV.STATS.${SERVICE_NAME}`;

/** Lists the permissions that a member needs, and no others. */
export function permissionsOf(member: MemberId, prefix: string = DEFAULT_PREFIX): Permissions {
  const stream = decisionsStreamOf({ prefix });
  const { write, writes, batchWrites, read, reads, batchReads, decidedOf, inboxOf, retireOf } = subjectsOf(prefix);
  const requests = [write, writes, batchWrites, read, reads, batchReads, retireOf('>')];
  return {
    // The sender is the last part of each subject between members, and the recipient the first.
    publish: [
      `_${prefix}.*.*.*.${member}`,
      decidedOf('>'),
      ...ANSWERS,
      STATISTICS,
      // The state of the stream of decisions.
      `$JS.API.STREAM.INFO.${stream}`,
      `$JS.API.DIRECT.GET.${stream}.>`,
      `$JS.API.STREAM.MSG.GET.${stream}`,
      // Erasing retired decisions from it, and finding its mirrors.
      `$JS.API.DIRECT.GET.${stream}`,
      `$JS.API.STREAM.MSG.DELETE.${stream}`,
      '$JS.API.STREAM.LIST',
    ],
    subscribe: [`_${prefix}.${member}.>`, `_${prefix}.@.>`, ...requests, inboxOf(member, '>'), '$SRV.>'],
  };
}

/** Lists the permissions that an observer needs, and no others. */
export function permissionsOfObserver(observer: MemberId, prefix: string = DEFAULT_PREFIX): Permissions {
  const { read, reads, batchReads, inboxOf } = subjectsOf(prefix);
  const requests = [read, reads, batchReads];
  return {
    publish: [`_${prefix}.*.*.*.${observer}`, ...ANSWERS],
    subscribe: [`_${prefix}.${observer}.>`, `_${prefix}.@.>`, ...requests, inboxOf(observer, '>'), '$SRV.>'],
  };
}

/**
 * Describes the permissions of a member or an observer, as the end of a sentence that begins with "a member must be
 * able to".
 */
export function describeNeeds(member: MemberId, prefix: string | undefined, isObserver = false): string {
  const { publish, subscribe } = (isObserver ? permissionsOfObserver : permissionsOf)(member, prefix);
  return `publish to ${publish.join(', ')} and subscribe to ${subscribe.join(', ')}`;
}

/** An operation that NATS denied a member, and the consequence. */
export interface Denial {
  /** Whether it affects messages between members. */
  readonly isBetweenMembers: boolean;
  /** The subjects to permit, in the notation of NATS permissions. */
  readonly subjects: string;
  /** The consequence, as a sentence. */
  readonly effect: string;
}

/** Describes the consequence of a denied operation. Returns undefined if it does not concern the member. */
export function denialOf(
  { operation, subject }: Denied,
  member: MemberId,
  prefix = DEFAULT_PREFIX,
): Denial | undefined {
  // A member takes part without this check. The permissions that its other messages need include it.
  if (subject.startsWith(`_${prefix}.@.queue.`)) return undefined;
  return operation === 'subscribe' ? ofSubscription(subject, member, prefix) : ofPublication(subject, member, prefix);
}

function ofSubscription(subject: string, member: MemberId, prefix: string): Denial | undefined {
  const { isInternal, isTo, statusOf, inboxOf, retireOf } = subjectsOf(prefix);
  // A cluster that never retires needs no permission for it, and `stele retire` names the missing one.
  if (subject === retireOf('>')) return undefined;
  const isService = subject.startsWith(`${prefix}.`) || subject === statusOf(member);
  if (subject.startsWith('$SRV.')) {
    return denial('$SRV.>', '"stele status" and "nats micro ls" do not show this member. Clients are not affected.');
  }
  if (isService) return denial(subject, 'Clients cannot reach this member.');
  if (subject.startsWith(inboxOf(member, ''))) {
    const effect = 'It gets no answers to its own requests, which an observer needs to pass reads on.';
    return denial(inboxOf(member, '>'), effect);
  }
  if (!isInternal(subject)) return undefined;
  const effect = 'It receives no messages from other members, so it cannot take part in the cluster.';
  return { isBetweenMembers: true, subjects: `_${prefix}.${isTo(member, subject) ? member : '@'}.>`, effect };
}

function ofPublication(subject: string, member: MemberId, prefix: string): Denial | undefined {
  const { isInternal } = subjectsOf(prefix);
  if (isStreamQuestion(subject) || subject.startsWith('$SRV.')) return undefined;
  if (isForErasing(subject)) return denial(subject, 'The stream of decisions keeps the values of retired registers.');
  if (isForMirrors(subject)) {
    return denial(subject, 'If the stream of decisions has mirrors, values of retired registers may stay unnoticed.');
  }
  if (subject.startsWith(`${prefix}.decided.`)) {
    const effect = 'The decisions of this member are not published, so subscribers miss them. The registers keep them.';
    return denial(`${prefix}.decided.>`, effect);
  }
  if (isInternal(subject)) {
    const effect = 'It cannot send messages to other members, so it cannot take part in the cluster.';
    return { isBetweenMembers: true, subjects: `_${prefix}.*.*.*.${member}`, effect };
  }
  if (subject.startsWith('_R_.')) {
    const effect =
      'Clients of an account that imports the service get no answer, whatever the outcome: their reply subjects are below _R_. Other clients are not affected.';
    return denial('_R_.>', effect);
  }
  // The client chose this subject. Permitting any other than an inbox would let clients publish there through the
  // member.
  const effect =
    'If this is the reply subject of a request, its client gets no answer, whatever the outcome. Clients need an inbox below _INBOX.';
  return denial('_INBOX.>', effect);
}

/** A denial of these is not reported: they matter only with a stream, and `stele stream repair` then names it. */
function isStreamQuestion(subject: string): boolean {
  return /^\$JS\.([^.]+\.)?API\./.test(subject) && !isForErasing(subject) && !isForMirrors(subject);
}

/** Without these, a member still keeps the stream complete. */
function isForErasing(subject: string): boolean {
  return /^\$JS\.([^.]+\.)?API\.(STREAM\.MSG\.DELETE|DIRECT\.GET)\.[^.]+$/.test(subject);
}

/** These find the mirrors of the stream, and tell its answers from theirs. A member goes on without them. */
function isForMirrors(subject: string): boolean {
  return /^\$JS\.([^.]+\.)?API\.STREAM\.(LIST|MSG\.GET\.[^.]+)$/.test(subject);
}

function denial(subjects: string, effect: string): Denial {
  return { isBetweenMembers: false, subjects, effect };
}

/** The most denials that are reported, because a host can be denied other subjects all day. */
const REPORTED_MAX = 20;
/** The time for which a member does not use JetStream after a denial, because NATS logs each one. */
const STREAM_DENIED_MS = 600_000;

const SUBSCRIPTIONS_EXCEEDED =
  'NATS has refused a subscription on the connection of this member (maximum subscriptions exceeded). The member gives up any extra subscriptions that draw requests away from a silent member. If that is not enough, it may miss requests and votes. Raise max_subscriptions to leave it 100, and restart the member.';

export interface DenialsOptions {
  readonly connection: NatsConnection;
  readonly prefix?: string;
  readonly member: MemberId;
  readonly isObserver?: boolean;
  /** Receives each denial as a sentence, once until the connection is made again. */
  readonly onDenied: (what: string) => void;
}

/** Reports the operations that NATS denies a member. NATS reports them on the connection only, never to the caller. */
export class Denials {
  readonly #options: DenialsOptions;
  readonly #reported = new Set<string>();
  readonly #stop: () => void;
  #isBetweenMembers = false;
  #streamDeniedMs = Number.NEGATIVE_INFINITY;

  constructor(options: DenialsOptions) {
    this.#options = options;
    this.#stop = followStatus(options.connection, (status) => {
      if (status.type === 'reconnect') this.#reset();
      if (status.type !== 'error') return;
      const denied = deniedIn(status);
      if (denied !== undefined) this.#report(denied);
      else if (isSubscriptionLimit(status, options.connection)) this.#reportLimit();
    });
  }

  /** Whether a missing permission prevents messages between members. */
  get isBetweenMembers(): boolean {
    return this.#isBetweenMembers;
  }

  /** Whether NATS recently denied this member a request about the stream of decisions. */
  get isOfStream(): boolean {
    return performance.now() - this.#streamDeniedMs < STREAM_DENIED_MS;
  }

  stop(): void {
    this.#stop();
  }

  #report(denied: Denied): void {
    const { member, prefix, isObserver, onDenied } = this.#options;
    if (isStreamQuestion(denied.subject)) this.#streamDeniedMs = performance.now();
    const found = denialOf(denied, member, prefix);
    if (found === undefined) return;
    const { subjects, effect, isBetweenMembers } = found;
    this.#isBetweenMembers ||= isBetweenMembers;
    const key = `${denied.operation} ${subjects}`;
    if (this.#reported.has(key) || this.#reported.size >= REPORTED_MAX) return;
    this.#reported.add(key);
    const act = denied.operation === 'publish' ? 'publish to' : 'subscribe to';
    onDenied(
      `NATS does not permit this member to ${act} ${denied.subject}. ${effect} Permit its user to ${act} ${subjects}. In total, a member must be able to ${describeNeeds(member, prefix, isObserver)}.`,
    );
  }

  #reportLimit(): void {
    if (this.#reported.has(SUBSCRIPTIONS_EXCEEDED)) return;
    this.#reported.add(SUBSCRIPTIONS_EXCEEDED);
    this.#options.onDenied(SUBSCRIPTIONS_EXCEEDED);
  }

  #reset(): void {
    this.#reported.clear();
    this.#isBetweenMembers = false;
    this.#streamDeniedMs = Number.NEGATIVE_INFINITY;
  }
}
