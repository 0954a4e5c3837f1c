import type { MemberId } from '../../protocol/ballot.ts';
import type { PeerRecord } from '../../protocol/membership.ts';
import { damaged } from '../failures.ts';
import type { Block } from '../journal/block.ts';
import type { Database, Row } from './database.ts';
import { checksumOf } from './schema.ts';

const WRITE = `
INSERT INTO peers (member, store_id, incarnation, session, enrolled, commits, noted, checksum)
SELECT value ->> 0, value ->> 1, value ->> 2, value ->> 3, value ->> 4, value ->> 5, value ->> 6, value ->> 7
FROM json_each(?) WHERE true
ON CONFLICT (member) DO UPDATE SET
  store_id = excluded.store_id, incarnation = excluded.incarnation, session = excluded.session,
  enrolled = excluded.enrolled, commits = excluded.commits, noted = excluded.noted, checksum = excluded.checksum`;

/**
 * The record of a peer, and the last commit whose notes about the peer are in it. Later blocks may have a higher
 * count.
 */
export interface PeerRow {
  readonly record: PeerRecord;
  readonly noted: number;
}

/** Writes the records of peers. `noted` is the last finished commit. */
export async function writePeers(
  database: Database,
  records: ReadonlyMap<MemberId, PeerRecord>,
  noted: number,
): Promise<void> {
  const rows = [...records].map(([member, { storeId, incarnation, session, enrolled, commits }]) => {
    const columns = [member, storeId, incarnation, session, enrolled ? 1 : 0, commits, noted];
    return [...columns, checksumOf(['peer', ...columns])];
  });
  await database.write(WRITE, records.size, [JSON.stringify(rows)]);
}

/**
 * Reads the records of peers.
 * @throws StoreCorruptError if a row is damaged.
 */
export async function readPeers(database: Database, file: string): Promise<Map<MemberId, PeerRow>> {
  const peers = new Map<MemberId, PeerRow>();
  for (const row of await database.all('SELECT * FROM peers')) {
    const peer = peerIn(row);
    if (peer === undefined) {
      throw damaged(
        `The record of member ${String(row.member)} in ${file} is damaged, so this member would not notice if that one lost its disk.`,
      );
    }
    peers.set(...peer);
  }
  return peers;
}

/** Parses a row of the table `peers`. Undefined if its checksum is wrong. */
export function peerIn({ checksum, ...columns }: Row): [MemberId, PeerRow] | undefined {
  if (checksumOf(['peer', ...Object.values(columns)]) !== checksum) return undefined;
  // The checksum covers the types too.
  const { member, store_id: storeId, enrolled, noted, ...others } = columns as unknown as PeerColumns;
  return [member, { record: { ...others, storeId, enrolled: enrolled === 1 }, noted }];
}

interface PeerColumns extends Pick<PeerRecord, 'incarnation' | 'session' | 'commits'> {
  readonly member: MemberId;
  readonly store_id: string;
  readonly enrolled: 0 | 1;
  readonly noted: number;
}

/** Adds the notes of a block about the commits of peers, unless a later record has replaced them. */
export function applyNotes(peers: Map<MemberId, PeerRow>, block: Block): void {
  for (const { member, commits } of block.peers) {
    const row = peers.get(member);
    if (row === undefined || block.commit <= row.noted || commits <= row.record.commits) continue;
    peers.set(member, { ...row, record: { ...row.record, commits } });
  }
}
