import { NO_EPOCH } from '../../protocol/epochs.ts';
import { majority } from '../../protocol/quorum.ts';
import type { Origin } from './kinship.ts';

/**
 * Describes why backups may lack registers that were decided before they were made. Returns undefined if they are of a
 * majority of the latest epoch among them: one member of any majority has accepted each decision.
 */
export function whyIncomplete(origins: readonly Origin[]): string | undefined {
  const epoch = Math.max(...origins.map((origin) => origin.epoch));
  const latest = origins.filter((origin) => origin.epoch === epoch && epoch !== NO_EPOCH);
  if (latest.length === 0) return 'None of these backups is of a member.';
  const members = latest.find(({ replicas }) => replicas.length > 0)?.replicas.map(({ member }) => member);
  const names = [...new Set(latest.filter(hasVoted).map(({ member }) => member))].sort();
  if (members === undefined) {
    return names.length > 1 ? undefined : `The latest backups are of ${names} alone, which may have had other members.`;
  }
  if (names.length >= majority(members.length)) return undefined;
  return `These backups have the votes of ${names.join(', ') || 'none'} of the members ${members.join(', ')}, which is no majority.`;
}

/** A new store under the id of a member does not name itself. Backups of releases before 0.5.0 name no stores at all. */
function hasVoted({ storeId, replicas }: Origin): boolean {
  return replicas.length === 0 || replicas.some((replica) => replica.storeId === storeId);
}
