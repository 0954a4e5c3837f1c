import type { MemberStatus } from '../../../src/common/contract/status.ts';
import { REGIONS, type Region } from '../../support/gateways.ts';

export const REGIONAL_WRITES =
  "once faults stop, a member takes its region's writes if and only if the leader is in another region";

/** Returns the region of a member or a connection of clients, such as `n2` or `c2`. They take the regions in turn. */
export function regionOf(owner: string): Region {
  return REGIONS[(Number(owner.slice(1)) - 1) % REGIONS.length] as Region;
}

/** Describes the members that should take their region's writes and do not, and those that do and should not. */
export function wrongTakersAmong(statuses: readonly MemberStatus[], hasRegions: boolean): string[] {
  const leadership = statuses.find(({ takesWrites }) => takesWrites)?.member;
  if (leadership === undefined) return [];
  return statuses.flatMap(({ member, takesRegionWrites = false }) => {
    const isFar = hasRegions && regionOf(member) !== regionOf(leadership);
    return takesRegionWrites === isFar ? [] : `${member} ${isFar ? 'does not' : 'does'}, with ${leadership} in charge`;
  });
}
