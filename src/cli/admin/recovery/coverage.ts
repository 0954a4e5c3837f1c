import { showTime } from '../../../common/contract/mark-words.ts';
import { NO_EPOCH } from '../../../protocol/epochs.ts';
import { majority } from '../../../protocol/quorum.ts';
import type { Origin } from './kinship.ts';

/** Backups that begin within this time count as made together. */
const TOGETHER_MS = 60_000;

/**
 * Describes why backups may lack registers that were decided before they were made. Returns undefined if they are of a
 * majority of the latest epoch among them, and of one time: one member of any majority has accepted each decision.
 */
export function whyIncomplete(origins: readonly Origin[]): string | undefined {
  const { latest, members } = latestEpochOf(origins);
  if (latest.length === 0) return 'None of these backups is of a member.';
  const names = [...new Set(latest.filter(hasVoted).map(({ member }) => member))].sort();
  if (members === undefined) {
    return names.length > 1 ? undefined : `The latest backups are of ${names} alone, which may have had other members.`;
  }
  if (names.length >= majority(members.length)) return whyOutdated(origins);
  return `These backups have the votes of ${names.join(', ') || 'none'} of the members ${members.join(', ')}, which is no majority.`;
}

/** Returns the time up to which backups have the votes of a majority; undefined if they do not show one. */
export function coveredUpToMs(origins: readonly Origin[]): number | undefined {
  const { latest, members = [] } = latestEpochOf(origins);
  const timesMs = members.map((id) => newestMs(latest.filter((origin) => origin.member === id && hasVoted(origin))));
  return timesMs.filter(Number.isFinite).sort((a, b) => b - a)[majority(members.length) - 1];
}

/** A fresh backup of one member lacks what the others have decided without it since their own backups. */
function whyOutdated(origins: readonly Origin[]): string | undefined {
  const [coveredMs, lastMs] = [coveredUpToMs(origins), newestMs(origins)];
  if (lastMs <= (coveredMs ?? -Infinity) + TOGETHER_MS) return undefined;
  const time = coveredMs === undefined ? 'a backup that does not record its time' : showTime(coveredMs);
  return `The newest backup is of ${showTime(lastMs)}, but a majority of the members is covered only up to ${time}.`;
}

function newestMs(origins: readonly Origin[]): number {
  return Math.max(...origins.flatMap(({ timeMs }) => timeMs ?? []));
}

function latestEpochOf(origins: readonly Origin[]): { latest: Origin[]; members: string[] | undefined } {
  const epoch = Math.max(...origins.map((origin) => origin.epoch));
  const latest = origins.filter((origin) => origin.epoch === epoch && epoch !== NO_EPOCH);
  return { latest, members: latest.find(({ replicas }) => replicas.length > 0)?.replicas.map(({ member }) => member) };
}

/** A new store under the id of a member does not name itself. Some backups name no stores at all. */
function hasVoted({ storeId, replicas }: Origin): boolean {
  return replicas.length === 0 || replicas.some((replica) => replica.storeId === storeId);
}
