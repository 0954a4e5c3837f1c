import type { Pulled } from '../../../common/formats/journal.ts';
import { NO_EPOCH, type Replica, UNKNOWN_STORE } from '../../../protocol/epochs.ts';
import type { Credentials } from '../../../protocol/membership.ts';
import { no, unknown, type Verdict, YES } from '../verdict.ts';

/** The evidence that a store, or its backup, gives of its cluster. */
export interface Origin extends Omit<Credentials, 'incarnation' | 'session'> {
  readonly path: string;
  /** See `Pulled.replicas`. Empty if the backup names no stores. */
  readonly replicas: readonly Replica[];
  /** The member's clock when the backup began. Some backups have no time. */
  readonly timeMs?: number | undefined;
  readonly stream?: Pulled['stream'];
  /** The paths of the others whose first decision it neither holds nor has retired, as far as that was checked. */
  readonly lacksFirstOf: readonly string[];
}

/** Judges whether stores are of one cluster. A name proves nothing, since most clusters keep the default. */
export function areOfOneCluster(origins: readonly Origin[]): Verdict {
  const voted = origins.filter((origin) => !isBlank(origin));
  const [first] = voted;
  // A set also visits the elements that are added to it meanwhile.
  const related = new Set(voted.slice(0, 1));
  for (const one of related) for (const other of voted) if (shareStore(one, other)) related.add(other);
  const [difference] = origins.flatMap((one) => origins.flatMap((other) => describeDifference(one, other)));
  if (difference !== undefined) return no(difference);
  const unrelated = voted.find((origin) => !related.has(origin));
  return first && unrelated
    ? unknown(`Nothing shows that ${first.path} and ${unrelated.path} are of one cluster.`)
    : YES;
}

/** Returns whether a store knows the stores of all members. A learner does not know the one that it is to replace. */
export function knowsAll({ member, epoch, replicas }: Origin): boolean {
  const isKnown = (one: Replica) => one.storeId !== UNKNOWN_STORE || (epoch === NO_EPOCH && one.member === member);
  return replicas.length > 0 && replicas.every(isKnown);
}

function describeDifference(one: Origin, other: Origin): string[] {
  const begin = `${one.path} and ${other.path} are of different clusters:`;
  if (one.cluster !== other.cluster) return [`${begin} ${one.cluster} and ${other.cluster}.`];
  if (isBlank(one) || isBlank(other) || shareStore(one, other)) return [];
  const why = differenceInEpoch(one, other) ?? differenceInHistory(one, other);
  return why === undefined ? [] : [`${begin} both are called ${one.cluster}, but ${why}.`];
}

/** An epoch has one list of members, and one store for each. The two share no store. */
function differenceInEpoch(one: Origin, other: Origin): string | undefined {
  if (one.epoch !== other.epoch || one.epoch === NO_EPOCH) return undefined;
  const twice = storesOf(one).find(({ member }) => storesOf(other).some((store) => store.member === member));
  if (twice !== undefined) return `have different stores for ${twice.member}`;
  const isStranger = one.replicas.length > 0 && one.replicas.every(({ member }) => member !== other.member);
  return isStranger ? 'have different members' : undefined;
}

/** A cluster can replace all of its stores, but not in one change, and the new ones hold all earlier decisions. */
function differenceInHistory(one: Origin, other: Origin): string | undefined {
  if (!knowsAll(one) || !knowsAll(other)) return undefined;
  if (one.epoch !== NO_EPOCH && other.epoch === one.epoch + 1) return 'their members have no store in common';
  const areStrangers = one.lacksFirstOf.includes(other.path) && other.lacksFirstOf.includes(one.path);
  return areStrangers ? 'they have other stores and other decisions' : undefined;
}

/** Returns whether a store is as `stele init` left it, as after the loss of a disk. It adds nothing to a merge. */
function isBlank({ epoch, commits, storeId, replicas }: Origin): boolean {
  return epoch === 0 && commits === 0 && replicas.every((one) => one.storeId !== storeId);
}

/** The id of a store is random, so no two clusters know the same one. */
function shareStore(one: Origin, other: Origin): boolean {
  return storesOf(one).some(({ storeId }) => storesOf(other).some((store) => store.storeId === storeId));
}

function storesOf(origin: Origin): Replica[] {
  return [origin, ...origin.replicas.filter(({ storeId }) => storeId !== UNKNOWN_STORE)];
}
