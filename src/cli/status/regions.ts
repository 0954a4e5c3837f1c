import type { MemberStatus } from '../../contract/status.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { columnsOf } from './table.ts';

/** The fields of a line of `stele status` that concern regions. Each is absent if the member does not report it. */
export interface RegionFields {
  /** The name of the NATS cluster that it is connected to. */
  readonly region?: string;
  /** Whether it takes its region's writes while another member is in charge. */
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
