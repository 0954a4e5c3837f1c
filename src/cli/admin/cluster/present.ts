import type { NatsConnection } from 'nats';
import { type AbsentStore, DISK_SILENT_MS, type ServiceStatus } from '../../../common/contract/status.ts';
import type { MemberState } from '../../../common/events.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../../../protocol/epochs.ts';
import { absentIn } from './absent.ts';
import { answersOf, isObserver, STATUS_TIMEOUT_MS } from './answers.ts';
import { askForStatus, gatherStatus, type MemberAnswer } from './gather.ts';

export interface Where {
  readonly prefix: string;
  readonly inboxPrefix?: string | undefined;
}

/** A member of the latest epoch. */
export interface Voter {
  readonly member: MemberId;
  /** The store that votes for it. Null if it did not answer. */
  readonly storeId: string | null;
  /** `moving` while it changes from an earlier epoch. */
  readonly state: MemberState | 'moving' | 'down';
  readonly takesWrites: boolean;
  readonly registers: number | null;
  /** See `MemberStatus`. */
  readonly behindMs: number | null;
  /** See `MemberStatus`. */
  readonly savingMs: number | null;
  /** See `MemberStatus`. */
  readonly storeDamaged?: boolean;
}

/** A store without a vote that copies the registers of the members. */
export interface PresentLearner extends Replica {
  /** Whether it answers reads. An observer does, and can never vote. */
  readonly observes: boolean;
  readonly registers: number;
  /** See `MemberStatus`. */
  readonly behindMs: number | null;
  /** Set if it hears no member. Its registers may then be those of another cluster. */
  readonly isCutOff?: boolean;
}

/** The voters of a cluster, and its learners. `--json` prints this object. */
export interface Present {
  readonly cluster: string;
  readonly epoch: number;
  /** The home first. */
  readonly members: readonly Voter[];
  readonly learners: readonly PresentLearner[];
  /** The learners and observers that are down, and were not removed. Left out if there is none. */
  readonly absent?: readonly AbsentStore[];
}

/**
 * Asks the members of a cluster for the voters of the latest epoch.
 * @param learner a member whose learner must answer too. Without it, a slow learner may be missing.
 * @throws UnavailableError if no member answers.
 */
export async function lookAt(connection: NatsConnection, where: Where, learner?: MemberId): Promise<Present> {
  return presentIn(await askCluster(connection, where, learner));
}

/** Like `lookAt`, but returns the answers themselves. */
export async function askCluster(
  connection: NatsConnection,
  { prefix, inboxPrefix }: Where,
  learner?: MemberId,
): Promise<readonly MemberAnswer[]> {
  const learns = ({ member, epoch }: ServiceStatus) => epoch === NO_EPOCH && member === learner;
  const isEnough = (all: readonly ServiceStatus[]) => learner === undefined || all.some(learns);
  return answersOf(await askForStatus(connection, { inboxPrefix, isEnough }), prefix);
}

/** Returns the answers on a prefix, for a command that also works without: its user may not be permitted to ask. */
export async function askIfPossible(
  connection: NatsConnection,
  { prefix, inboxPrefix }: Where,
): Promise<readonly MemberAnswer[]> {
  const all = await gatherStatus(connection, STATUS_TIMEOUT_MS, { inboxPrefix }).catch(() => []);
  return all.filter((answer) => answer.prefix === prefix);
}

/** Finds the voters of the latest epoch, and the learners, in the answers of one cluster. */
export function presentIn(all: readonly ServiceStatus[]): Present {
  // Of two processes under one id, only the member can serve: the other is still waiting to be refused.
  const answers = all.toSorted((a, b) => Number(b.state === 'serving') - Number(a.state === 'serving'));
  const epoch = Math.max(...answers.map((answer) => answer.epoch));
  const [latest] = answers.filter((answer) => answer.epoch === epoch);
  const learners = answers.filter((answer) => answer.epoch === NO_EPOCH);
  const absent = absentIn(answers);
  return {
    cluster: latest?.cluster ?? '',
    epoch,
    members: (latest?.members ?? []).map((member) => voterOf(member, epoch, answers)),
    learners: learners.map((answer) => {
      const { member, storeId, registers, peers } = answer;
      const contact = peers.some(({ up }) => up) ? { behindMs: answer.behindMs } : { behindMs: null, isCutOff: true };
      return { member, storeId, observes: isObserver(answer), registers, ...contact };
    }),
    ...(absent.length > 0 && { absent }),
  };
}

function voterOf(member: MemberId, epoch: number, answers: readonly ServiceStatus[]): Voter {
  const own = answers.filter((answer) => answer.member === member);
  const answer = own.find((one) => one.epoch === epoch);
  if (answer === undefined) {
    const state = own.length > 0 ? 'moving' : 'down';
    return { member, storeId: null, state, takesWrites: false, registers: null, behindMs: null, savingMs: null };
  }
  const { storeId, state, takesWrites, registers, behindMs, savingMs = null } = answer;
  return {
    member,
    storeId,
    state,
    takesWrites,
    registers,
    behindMs,
    savingMs,
    ...(answer.storeDamaged && { storeDamaged: true }),
  };
}

/** Returns whether a member reports that its disk hangs. */
export function hasSilentDisk({ savingMs }: Voter): boolean {
  return savingMs !== null && savingMs >= DISK_SILENT_MS;
}
