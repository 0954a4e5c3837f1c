import type { NatsConnection } from 'nats';
import * as z from 'zod';
import { jsonIn } from '../../contract/json-bytes.ts';
import { SERVICE_NAME, type Subjects } from '../../contract/subjects.ts';
import { send } from '../../nats-libraries/sending.ts';
import type { Presence } from '../../ports.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { UNKNOWN_STORE } from '../../protocol/epochs.ts';

/**
 * The statistics of a service. Those of a member have its status, which names an epoch from messages of version 5 on.
 */
const STATISTICS = z.object({ endpoints: z.array(z.object({ subject: z.string(), data: z.unknown() })) });
const STATUS = z.object({
  cluster: z.string(),
  member: z.string(),
  members: z.array(z.string()).min(1),
  storeId: z.string(),
  incarnation: z.int(),
  commits: z.int(),
  state: z.enum(['joining', 'serving']),
  peers: z.array(z.object({ member: z.string(), incarnation: z.int().nullable() })),
  epoch: z.never().optional(),
});

/** The interval of questions while there is a member of an earlier release. */
const ASK_AGAIN_MS = 500;
/**
 * The interval while there is none. A cluster of one member, of the first release, sends no hellos, so only an answer
 * reveals it.
 */
const LOOK_AGAIN_MS = 10_000;
/** The interval while NATS denies the question, because it logs each denial. */
const DENIED_AGAIN_MS = 600_000;

export interface EarlierMembersOptions {
  readonly connection: NatsConnection;
  readonly subjects: Subjects;
  readonly member: MemberId;
  readonly session: string;
  /** Receives the presence of a member that cannot announce itself to this release. */
  readonly onFound: (presence: Presence) => void;
}

/** The sentence for a member that was heard, if NATS does not permit to ask who it is. */
export const EARLIER_UNKNOWN = `its sender runs an earlier release on this prefix. It is unknown whether it belongs to this cluster, because NATS does not permit this member to ask $SRV.STATS.${SERVICE_NAME}. Stop it, or start it with this release.`;

/**
 * Finds members on the prefix whose messages this release cannot read. Members of every release are NATS services, so
 * their statistics identify them.
 */
export class EarlierMembers {
  /** The subject to subscribe to with `hear`. */
  readonly inbox: string;
  readonly #options: EarlierMembersOptions;
  #askedMs = Number.NEGATIVE_INFINITY;
  #foundMs = Number.NEGATIVE_INFINITY;
  #isAnswered = false;

  constructor(options: EarlierMembersOptions) {
    this.#options = options;
    this.inbox = options.subjects.inboxOf(options.member, options.session);
  }

  /** Whether nobody answers, not even the service of this member: then NATS does not permit the question. */
  get isDenied(): boolean {
    return !this.#isAnswered && performance.now() - this.#askedMs > ASK_AGAIN_MS;
  }

  /**
   * Asks who serves on the prefix, unless that was asked recently.
   * @param isHeard whether one of them has just sent a hello.
   */
  ask(isHeard = false): void {
    const nowMs = performance.now();
    const isThere = isHeard || nowMs - this.#foundMs < LOOK_AGAIN_MS;
    const pauseMs = this.isDenied ? DENIED_AGAIN_MS : isThere ? ASK_AGAIN_MS : LOOK_AGAIN_MS;
    if (nowMs - this.#askedMs < pauseMs) return;
    this.#askedMs = nowMs;
    send(this.#options.connection, `$SRV.STATS.${SERVICE_NAME}`, undefined, { reply: this.inbox });
  }

  hear(statistics: Uint8Array): void {
    this.#isAnswered = true;
    const found = this.#presenceIn(statistics);
    if (found === undefined) return;
    this.#foundMs = performance.now();
    this.#options.onFound(found);
  }

  #presenceIn(statistics: Uint8Array): Presence | undefined {
    const { endpoints = [] } = STATISTICS.safeParse(jsonIn(statistics)).data ?? {};
    const status = STATUS.safeParse(endpoints[0]?.data).data;
    if (status === undefined) return undefined;
    const { cluster, member, members, storeId, incarnation, commits, peers } = status;
    const isOnPrefix = endpoints.some(({ subject }) => subject === this.#options.subjects.statusOf(member));
    if (!isOnPrefix) return undefined;
    const remembers = peers
      .filter((peer) => peer.incarnation !== null)
      .map((peer) => ({ member: peer.member, storeId: UNKNOWN_STORE, enrolled: false }));
    const sender = { cluster, member, storeId, epoch: 0, incarnation, session: `earlier ${storeId}`, commits };
    // A joining member would not give way to this cluster, so it counts as serving.
    return {
      type: 'presence',
      sender,
      hello: { credentials: sender, members, enrolled: true, remembers },
      stage: 'serving',
      isEarlier: true,
    };
  }
}
