import { DUPLICATES_WARNING, isTooOldForRegions, oldServerWarning } from '../../common/contract/routing.ts';
import type { MemberStatus } from '../../common/contract/status.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { majority } from '../../protocol/quorum.ts';
import { columnsOf } from './table.ts';

/** The fields of a line of `stele status` that concern regions. Each is absent if the member does not report it. */
export interface RegionFields {
  /** The name of the NATS cluster that it is connected to. */
  readonly region?: string;
  /** Whether it takes its region's writes while another member is the leader. */
  readonly takesRegionWrites?: true;
  /** Its round trip to each member that it hears. */
  readonly roundTripsMs?: Readonly<Record<MemberId, number>>;
}

interface Row extends RegionFields {
  readonly member: MemberId;
  readonly takesWrites: boolean | null;
}

export function regionFieldsOf({ region, takesRegionWrites, peers }: MemberStatus): RegionFields {
  const roundTrips = peers.flatMap(({ member, up, roundTripMs }) =>
    up && roundTripMs !== undefined ? [[member, roundTripMs] as const] : [],
  );
  return {
    ...(region !== undefined && { region }),
    ...(takesRegionWrites && { takesRegionWrites }),
    ...(roundTrips.length > 0 && { roundTripsMs: Object.fromEntries(roundTrips) }),
  };
}

/**
 * Returns whether members are in several regions. A NATS server without a name counts as a region only once a member
 * takes its region's writes.
 */
export function areSpread(answers: readonly MemberStatus[]): boolean {
  const named = new Set(answers.flatMap(({ region }) => region ?? []));
  return named.size > 1 || answers.some(({ takesRegionWrites }) => takesRegionWrites);
}

/**
 * Describes what endangers a cluster in regions, in sentences.
 * @param size the number of its members, with those that did not answer.
 */
export function regionWarnings(answers: readonly MemberStatus[], size: number): string[] {
  const warnings = answers.some(({ natsDuplicates }) => natsDuplicates) ? [DUPLICATES_WARNING] : [];
  if (!areSpread(answers)) return warnings;
  const allKnowRegions = answers.some(({ takesRegionWrites }) => takesRegionWrites);
  for (const [region, members] of membersBy('region', answers)) {
    if (size - members.length >= majority(size) || (region === undefined && !allKnowRegions)) continue;
    warnings.push(
      `The cluster would not survive the loss of the region ${region ?? 'without a name'}, which has ${members.length} of ${size} members (${members.join(', ')}). If one of them belongs elsewhere, restart it with only the NATS servers of its own region.`,
    );
  }
  for (const [version = '', members] of membersBy('natsVersion', answers)) {
    if (isTooOldForRegions(version)) warnings.push(oldServerWarning(members.join(', '), version));
  }
  return warnings;
}

function membersBy(field: 'region' | 'natsVersion', answers: readonly MemberStatus[]) {
  const groups = new Map<string | undefined, MemberId[]>();
  for (const { member, [field]: key } of answers) groups.set(key, [...(groups.get(key) ?? []), member].sort());
  return groups;
}

/** Formats the table of regions. It has a column for each member to which a round trip is known. */
export function regionLines(rows: readonly Row[]): string[] {
  const roundTrips = rows.map(({ roundTripsMs = {} }) => new Map(Object.entries(roundTripsMs)));
  const peers = [...new Set(roundTrips.flatMap((known) => [...known.keys()]))].sort();
  const head = ['member', 'region', ...peers.map((peer) => `to ${peer}`), 'writes'];
  const lines = rows.map((row, index) => [
    row.member,
    row.region ?? '-',
    ...peers.map((peer) => showRoundTrip(roundTrips[index]?.get(peer))),
    writesOf(row),
  ]);
  return columnsOf([head, ...lines], (column) => column >= 2 && column < head.length - 1);
}

function showRoundTrip(roundTripMs: number | undefined): string {
  return roundTripMs === undefined ? '-' : `${Math.round(roundTripMs)} ms`;
}

function writesOf({ takesWrites, takesRegionWrites }: Row): string {
  if (takesWrites) return 'is in charge';
  return takesRegionWrites ? "takes its region's" : '-';
}
