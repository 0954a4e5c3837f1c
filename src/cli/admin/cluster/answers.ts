import { BadInputError, UnavailableError } from '../../../common/contract/errors.ts';
import type { ServiceStatus } from '../../../common/contract/status.ts';
import { NO_EPOCH } from '../../../protocol/epochs.ts';

/** The time for the members to report their status. */
export const STATUS_TIMEOUT_MS = 1_000;
/** That time while nothing has answered, or a member is missing that the others hear. */
export const STATUS_PATIENCE_MS = 4_000;

/**
 * Returns the answers of one cluster on one prefix.
 * @param cluster the name of the cluster. By default the only one.
 * @throws BadInputError if several clusters answered and none was named.
 * @throws UnavailableError if no member of that cluster answered.
 */
export function answersOf<Answer extends Pick<ServiceStatus, 'prefix' | 'cluster'>>(
  all: readonly Answer[],
  prefix: string,
  cluster?: string,
): Answer[] {
  const onPrefix = all.filter((answer) => answer.prefix === prefix);
  const clusters = distinct(onPrefix.map((answer) => answer.cluster));
  if (cluster === undefined && clusters.length > 1) {
    throw new BadInputError(
      `Members of several clusters answered on the prefix ${prefix}, which only one can use. Stop all but one. To see the members of each, run stele status with --cluster (${clusters.join(', ')}).`,
    );
  }
  const answers = onPrefix.filter((answer) => answer.cluster === (cluster ?? answer.cluster));
  if (answers.length > 0) return answers;
  throw silence(all, [prefix], cluster);
}

/** Builds the error for prefixes on which no member answered, or none of the cluster. */
export function silence(
  all: readonly Pick<ServiceStatus, 'prefix' | 'cluster'>[],
  prefixes: readonly string[],
  cluster: string | undefined,
): UnavailableError {
  const whose = cluster === undefined ? 'No member' : `No member of the cluster ${cluster}`;
  const others = distinct(all.map((answer) => `--prefix ${answer.prefix} --cluster ${answer.cluster}`));
  // NATS reports that nobody listens only if no other cluster does.
  const finding =
    others.length === 0 ? ': NATS is up, but the service is not.' : ` in time. Others did: ${others.join('; ')}.`;
  return new UnavailableError(
    `${whose} answered on the prefix ${prefixes.join(' or ')}${finding} All registers are on the members' disks. If the members are down, start them with \`stele node\`, or a whole cluster with \`stele dev\`.`,
  );
}

/** Returns whether a process serves as a member, and so counts towards a majority. */
export function isServingMember({ epoch, state }: Pick<ServiceStatus, 'epoch' | 'state'>): boolean {
  return epoch !== NO_EPOCH && state === 'serving';
}

/**
 * Returns the members that serve in the latest epoch, and its number of members. One that is still in an earlier epoch
 * knows other members, and may have been removed.
 */
export function votersAmong(answers: readonly ServiceStatus[]): { serving: ServiceStatus[]; size: number } {
  const epoch = Math.max(...answers.map((answer) => answer.epoch));
  const latest = answers.filter((answer) => answer.epoch === epoch);
  return { serving: latest.filter(isServingMember), size: latest[0]?.members.length ?? 0 };
}

/** Returns whether a process answers reads without a vote. Other learners never serve. */
export function isObserver({ epoch, state }: Pick<ServiceStatus, 'epoch' | 'state'>): boolean {
  return epoch === NO_EPOCH && state === 'serving';
}

/** The part of a member's status that tells clusters of one name apart. */
export type Seat = Pick<ServiceStatus, 'member' | 'members' | 'storeId' | 'clash'>;

/** Finds evidence of two clusters with one name among the members of one epoch: other members, or two stores of one member. */
export function clashAmong(answers: readonly Seat[]): string | null {
  const lists = distinct(answers.map(({ members }) => [...members].sort().join(', ')));
  if (lists.length > 1) {
    return `members answered that belong to different clusters of one name: ${lists.map((list) => `of ${list}`).join('; ')}`;
  }
  const stores = new Map(answers.map(({ member, storeId }) => [member, storeId]));
  const double = answers.find(({ member, storeId }) => stores.get(member) !== storeId);
  if (double !== undefined) return `${double.member} answered from two different stores`;
  const witness = answers.find(({ clash }) => clash !== null);
  return witness === undefined ? null : `${witness.member} says: ${witness.clash}`;
}

/** Sorts texts, and drops repetitions. */
export function distinct(texts: readonly string[]): string[] {
  return [...new Set(texts)].sort();
}
