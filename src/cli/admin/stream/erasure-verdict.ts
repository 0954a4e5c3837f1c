import type { StreamErasure } from '../../../common/contract/decisions-stream.ts';
import type { Subjects } from '../../../common/contract/subjects.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import type { Retirement } from '../../../protocol/retirement.ts';
import { CREATE_AGAIN } from './advice.ts';
import { type Remain, remainOfUnconfirmed, remainsOf } from './remains.ts';

/* Whether retired values are erased. src/node/retire/README.md says which evidence a "yes" needs. */

/** The consequence of a stream that forbids deleting a message. */
export const NOT_ERASABLE = `The stream of decisions keeps retired values, because it was created with deny_delete, which JetStream cannot undo. ${CREATE_AGAIN} See docs/STREAM.md.`;

const UNREPORTED = `Readers no longer get the values, but nats-server before 2.15.1 does not report an overwrite that fails, and such a server has had this stream. To be sure, replace the stream; upgrade NATS first, or this repeats with the next rule. ${CREATE_AGAIN}`;

/** How far the stream of decisions is erased. */
export interface StreamProgress {
  /**
   * `removed` if it delivers none of the values, but some may be left elsewhere. `unknown` if no member has found
   * it, but there may be one, or if an overwrite may have failed unnoticed.
   */
  readonly state: 'erased' | 'removed' | 'erasing' | 'not erasable' | 'unknown';
  readonly erasedEntries: number;
  readonly problem?: string | undefined;
  /** Where values may be left. Only for the state `removed`. */
  readonly remains?: readonly Remain[];
}

/** A member's answer about the stream. Without any field, it has found no stream, and remembers none. */
export interface ErasureAnswer {
  readonly erasure?: StreamErasure;
  /** Why it cannot tell. */
  readonly error?: string;
  /** Whether the error is only that its request got no answer, and it remembers no stream. */
  readonly isMereSilence?: boolean;
  /** NATS does not permit it to ask JetStream, and it remembers no stream. */
  readonly denial?: string;
}

export interface StreamEvidence {
  /** The answer of each running member. Undefined for one that gave none. */
  readonly answers: ReadonlyMap<MemberId, ErasureAnswer | undefined>;
  /** Whether the tool itself has found a stream. */
  readonly isSeen: boolean;
}

/** The rules to report on, and the number of entries of the log of retirement that they stand for. */
export interface Needed {
  readonly rules: readonly Retirement[];
  readonly entries: number;
}

/** Judges how far the stream is erased. Returns undefined only on evidence that there is none. */
export function streamProgressIn(
  evidence: StreamEvidence,
  needed: Needed,
  subjects: Subjects,
): StreamProgress | undefined {
  const found = [...evidence.answers.values()].flatMap((answer) => answer?.erasure ?? []);
  if (found.length === 0) {
    const problem = doubtAboutAbsence(evidence, subjects);
    return problem === undefined ? undefined : { state: 'unknown', erasedEntries: 0, problem };
  }
  const furthest = found.reduce((a, b) => (b.erasedEntries > a.erasedEntries ? b : a));
  const { erasedEntries } = furthest;
  if (found.some(({ deniesPurge }) => deniesPurge))
    return { state: 'not erasable', erasedEntries, problem: NOT_ERASABLE };
  if (erasedEntries < needed.entries)
    return { state: 'erasing', erasedEntries, problem: found.find(({ problem }) => problem !== undefined)?.problem };
  const remains = remainsOf(furthest, needed.rules, subjects);
  const [unsure] = [...evidence.answers].find(([, answer]) => answer?.erasure?.hasUnconfirmed) ?? [];
  if (unsure !== undefined) {
    const others = remains.filter(({ where }) => where !== 'blocks');
    return { state: 'removed', erasedEntries, remains: [remainOfUnconfirmed(unsure), ...others] };
  }
  if (remains.length > 0) return { state: 'removed', erasedEntries, remains };
  const problem = doubtAboutOverwrites(evidence) ?? doubtAboutReports(furthest, found, needed);
  return problem === undefined ? { state: 'erased', erasedEntries } : { state: 'unknown', erasedEntries, problem };
}

/** Returns why a member may have an unconfirmed overwrite, although none has reported one. Only its sender knows of it. */
function doubtAboutOverwrites({ answers }: StreamEvidence): string | undefined {
  for (const [member, answer] of answers) {
    if (answer !== undefined && (answer.error === undefined || answer.isMereSilence)) continue;
    return `${member} did not say whether JetStream has confirmed its overwrites. ${answer?.error ?? 'Try again.'}`;
  }
  return undefined;
}

/**
 * Returns why an overwrite may have failed although every member says that none has: JetStream did not tell, or it told a
 * member that is gone. A stream without gaps has had no overwrite.
 */
function doubtAboutReports(
  { storage }: StreamErasure,
  all: readonly StreamErasure[],
  { entries }: Needed,
): string | undefined {
  if (!storage.hasGaps) return undefined;
  if (!storage.refusesFirst) return UNREPORTED;
  const createdMs = Date.parse(storage.created);
  const departed = all
    .flatMap(({ departures = [] }) => departures)
    .find(({ confirmedEntries, leftMs }) => confirmedEntries < entries && !(leftMs < createdMs));
  if (departed === undefined) return undefined;
  return `The store of ${departed.member} left the members before it had said that JetStream confirmed its overwrites, so a value may stay in JetStream's files. To be sure, replace the stream. ${CREATE_AGAIN}`;
}

/** Returns why there may be a stream although no member has found one. */
function doubtAboutAbsence({ answers, isSeen }: StreamEvidence, subjects: Subjects): string | undefined {
  const given = [...answers.values()].filter((answer) => answer !== undefined);
  if (given.length === 0)
    return `No member said whether there is a stream of decisions. This user needs the permission to publish on ${subjects.streamCheckOf('*')}.`;
  // Some servers without JetStream leave requests unanswered. That casts no doubt on the answer of another member.
  const hasAnswer = given.some((answer) => answer.error === undefined);
  const [error] = given.flatMap((answer) => (hasAnswer && answer.isMereSilence ? [] : (answer.error ?? [])));
  if (error !== undefined) return error;
  // The silent member may be the only one that has seen the stream.
  const [silent] = [...answers].find(([, answer]) => answer === undefined) ?? [];
  if (silent !== undefined) return `${silent} did not say whether there is a stream of decisions. Try again.`;
  // Roles for a cluster without a stream leave JetStream out, so a denial alone is no reason for doubt.
  if (!isSeen) return undefined;
  const [denial] = given.flatMap((answer) => answer.denial ?? []);
  return denial ?? 'This user finds a stream of decisions, but the requests of the members do not reach it.';
}

/** `behind` if a store lacks some of the rules. */
export type StoreState = 'erased' | 'erasing' | 'behind' | 'down';

export interface ErasureEvidence {
  /** Whether a majority serves. Otherwise rules may be missing. */
  readonly quorum: boolean;
  readonly stores: readonly { readonly state: StoreState }[];
  /** Undefined if there is no stream. */
  readonly stream?: StreamProgress | undefined;
}

/** Judges whether all that some rules cover is erased. Only a part that has answered can make it a "no". */
export function erasureVerdict({ quorum, stores, stream }: ErasureEvidence): 'yes' | 'no' | 'unknown' {
  const unfinished = [...stores, ...(stream ? [stream] : [])].filter(({ state }) => state !== 'erased');
  if (unfinished.some(({ state }) => state !== 'down' && state !== 'unknown')) return 'no';
  return quorum && unfinished.length === 0 ? 'yes' : 'unknown';
}
