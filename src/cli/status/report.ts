import { DISK_SILENT_MS, type ServiceStatus } from '../../common/contract/status.ts';
import type { MemberState } from '../../common/events.ts';
import { formatBallot, higherBallot, type MemberId, parseBallot } from '../../protocol/ballot.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { majority } from '../../protocol/quorum.ts';
import { clashAmong, distinct, isObserver, isServingMember } from '../admin/cluster/answers.ts';
import { problemWithReleases } from '../admin/cluster/releases.ts';
import { faultWarnings, withQuorum } from './faults.ts';
import { areSpread, type RegionFields, regionFieldsOf, regionWarnings } from './regions.ts';
import { showDuration } from './table.ts';

/** A member that had all decisions this recently can lack only those of the last moments. */
const HELD_MS_MAX = 5_000;

/** A mark that is overdue by less than this is about to move. */
export const MARK_LAG_MS_MAX = 60_000;

type Answer = ServiceStatus & { readonly version?: string };

/** A line of `stele status`. For a member that did not answer, everything that only itself knows is null. */
export interface MemberRow extends RegionFields {
  readonly member: MemberId;
  readonly state: MemberState | 'down';
  /** Its release of stele. */
  readonly version: string | null;
  readonly incarnation: number | null;
  readonly registers: number | null;
  /** The number of registers that the fullest member has and it lacks. 0 if it has every decision. */
  readonly lag: number | null;
  readonly pending: number | null;
  /**
   * For a member that answered: whether it takes the writes, and which members it does not hear. Otherwise what the
   * others report about it. Scripts compare it, so new facts get fields of their own.
   */
  readonly note: string;
  /** The checks of `/readyz` that fail. Absent if none does, or if the member does not say. */
  readonly notReady?: readonly string[] | undefined;
  /** Set if it has found damage in its store. */
  readonly storeDamaged?: true;
  readonly takesWrites: boolean | null;
  /** Whether its writes take one round trip. Null unless it takes the writes. */
  readonly oneRoundTrip: boolean | null;
}

export interface ClusterReport {
  readonly prefix: string;
  readonly cluster: string;
  /** The epoch in which the members vote: the number of changes of members so far. */
  readonly epoch: number;
  /** The highest floor that a member knows in this epoch; null if none does. With one, stores cannot be rolled back. */
  readonly floor: string | null;
  /** The number of members. Learners and removed members have their own line, but do not count. */
  readonly size: number;
  /**
   * Whether a majority of the members serve and hear each other. Never with a clash, because then the answers are not
   * those of one cluster.
   */
  readonly quorum: boolean;
  /** The number of serving members. */
  readonly serving: number;
  /** The evidence that several clusters have this name and prefix. Null if there is none. */
  readonly clash: string | null;
  readonly members: readonly MemberRow[];
  /** The number of rules of retirement. Absent if no member has one. With one, stores cannot be rolled back. */
  readonly retirementRules?: number;
  /** The named regions of the members that answered. Absent if all are in one region. */
  readonly regions?: readonly string[];
  /** Sentences about releases, faults, regions or NATS servers that endanger the cluster. Absent if there are none. */
  readonly warnings?: readonly string[];
}

/**
 * Summarizes the answers of the members of one cluster, at least one.
 * @param strays the observers and learners of other clusters on its prefix.
 */
export function reportOf(all: readonly Answer[], strays: readonly Answer[] = []): ClusterReport {
  const epoch = Math.max(...all.map((answer) => answer.epoch));
  const answers = all.filter((answer) => answer.epoch === epoch);
  const members = distinct(answers.flatMap((answer) => answer.members));
  const fullest = Math.max(...answers.map(({ registers }) => registers));
  // A member that hears no majority may still vote, but one whose disk hangs cannot.
  const voting = answers.filter(({ notReady }) => !notReady?.includes('disk')).filter(isServingMember);
  const serving = distinct(voting.map(({ member }) => member)).length;
  const quorate = withQuorum(voting, majority(members.length));
  const clash = clashAmong(answers);
  const rows = distinct([...members, ...all.map(({ member }) => member)]).flatMap((member) => {
    const own = all.filter((answer) => answer.member === member);
    return own.length === 0
      ? [rowOfSilent(member, answers)]
      : own.map((answer) => rowOf(answer, fullest, clash !== null, epoch));
  });
  const retirementRules = Math.max(...all.map(({ retirement }) => retirement?.rules ?? 0));
  const regions = distinct(answers.flatMap(({ region }) => region ?? []));
  const cutOff = quorate.length === 0 ? [] : voting.filter((answer) => !quorate.includes(answer));
  const warnings = [
    problemWithReleases(all) ?? [],
    faultWarnings({ answers: all, cutOff, strays }),
    regionWarnings(answers, members.length),
  ].flat();
  const { prefix = '', cluster = '' } = answers[0] ?? {};
  return {
    prefix,
    cluster,
    epoch,
    floor: floorAmong(answers),
    size: members.length,
    quorum: clash === null && quorate.length > 0,
    serving,
    clash,
    members: rows,
    ...(retirementRules > 0 && { retirementRules }),
    ...(areSpread(answers) && { regions }),
    ...(warnings.length > 0 && { warnings }),
  };
}

function floorAmong(answers: readonly ServiceStatus[]): string | null {
  const floors = answers.flatMap(({ floor }) => parseBallot(floor ?? '') ?? []);
  return floors.length === 0 ? null : formatBallot(floors.reduce(higherBallot));
}

function rowOf(status: Answer, fullest: number, isClash: boolean, epoch: number): MemberRow {
  const { member, members, storeId, state, takesWrites, incarnation, registers, pending } = status;
  const isNonVoter = status.epoch === NO_EPOCH;
  const notes = [
    ...(isNonVoter
      ? [isObserver(status) ? 'observes: answers reads, and never votes' : 'learns, and has no vote']
      : []),
    ...(!isNonVoter && status.epoch < epoch ? [`still in epoch ${status.epoch} of ${epoch}`] : []),
    ...(takesWrites ? [leaderNote(status)] : []),
    ...faultNotes(status),
    ...retirementNotes(status),
    ...(isClash ? [`store ${storeId}, of ${members.join(', ')}`] : []),
  ];
  // The others may have more: registers whose writes no majority accepted.
  const holdsAll = status.behindMs !== null && status.behindMs <= HELD_MS_MAX;
  const lag = holdsAll ? 0 : fullest - registers;
  return {
    member,
    state,
    version: status.version ?? null,
    incarnation,
    registers,
    lag,
    pending,
    note: notes.join('; '),
    notReady: status.notReady,
    ...(status.storeDamaged && { storeDamaged: true }),
    takesWrites,
    oneRoundTrip: takesWrites ? (status.oneRoundTrip ?? null) : null,
    ...regionFieldsOf(status),
  };
}

function faultNotes({ savingMs = 0, slowDiskMs, homeLag, storeDamaged, peers }: ServiceStatus): string[] {
  const unheard = peers.filter(({ up }) => !up).map((peer) => peer.member);
  const unanswering = peers.filter(({ oneWay }) => oneWay).map((peer) => peer.member);
  return [
    ...(savingMs < DISK_SILENT_MS ? [] : [`its disk has not answered for ${showDuration(savingMs)}`]),
    ...(slowDiskMs === undefined ? [] : [`its disk is slow: a commit took ${showDuration(slowDiskMs)}`]),
    ...(homeLag === undefined
      ? []
      : [
          `has stepped aside: it answers in ${showDuration(homeLag.tookMs)}, the others in ${showDuration(homeLag.othersMs)}`,
        ]),
    ...(storeDamaged ? ['its store is damaged'] : []),
    ...(unheard.length === 0 ? [] : [`does not hear ${unheard.join(', ')}`]),
    ...(unanswering.length === 0 ? [] : [`gets no answers from ${unanswering.join(', ')}`]),
  ];
}

function retirementNotes({ retirement }: ServiceStatus): string[] {
  const { entries = 0, erasedEntries = 0, markLagMs = 0 } = retirement ?? {};
  return [
    ...(erasedEntries < entries ? ['erases retired registers'] : []),
    ...(markLagMs > MARK_LAG_MS_MAX ? [`by its clock a mark is overdue by ${showDuration(markLagMs)}`] : []),
  ];
}

function leaderNote({ member, members: [home], oneRoundTrip }: ServiceStatus): string {
  const charge = member === home ? 'takes the writes' : `takes the writes for ${home}, the home`;
  return oneRoundTrip === undefined ? charge : `${charge}, in ${oneRoundTrip ? 'one round trip' : 'two round trips'}`;
}

function rowOfSilent(member: MemberId, answers: readonly ServiceStatus[]): MemberRow {
  const unknown = { version: null, registers: null, lag: null, pending: null, takesWrites: null, oneRoundTrip: null };
  const row = { member, state: 'down', ...unknown } as const;
  const [last] = answers
    .flatMap(({ member: by, peers }) =>
      peers.flatMap(({ silentMs, ...peer }) =>
        peer.member === member && silentMs !== null ? { by, silentMs, ...peer } : [],
      ),
    )
    .sort((a, b) => a.silentMs - b.silentMs);
  if (last === undefined) {
    return { ...row, incarnation: null, note: 'not heard by any member that answered: not started, or without NATS' };
  }
  const heard = `heard by ${last.by} ${showDuration(last.silentMs)} ago`;
  const note = last.up
    ? `${heard}, but did not answer: it may just have gone, or be very busy`
    : `last ${heard}: it is down, or has lost NATS`;
  return { ...row, incarnation: last.incarnation, note };
}
