import type { Identity } from '../../common/ports.ts';
import type { Replica } from '../../protocol/epochs.ts';
import { damaged } from '../failures.ts';
import type { Database, Row } from './database.ts';
import { checksumOf } from './schema.ts';

/** The row that identifies a store. */
export interface IdentityRow extends Identity {
  /** The number of commits when the store was last opened or closed. The journal cannot have fewer. */
  readonly commits: number;
  readonly enrolled: boolean;
  readonly sealed: boolean;
  /** The members with their stores. Empty in epoch 0, where the members enrol the stores. */
  readonly replicas: readonly Replica[];
}

const WRITE = `
INSERT INTO identity
  (id, cluster, member, members, store_id, incarnation, commits, enrolled, epoch, sealed, seats, checksum)
VALUES (1, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
ON CONFLICT (id) DO UPDATE SET
  members = excluded.members, incarnation = excluded.incarnation, commits = excluded.commits,
  enrolled = excluded.enrolled, epoch = excluded.epoch, sealed = excluded.sealed, seats = excluded.seats,
  checksum = excluded.checksum`;

/** Writes the identity. Only the columns that can change are updated. */
export async function writeIdentity(database: Database, row: IdentityRow): Promise<void> {
  const { cluster, member, members, storeId, incarnation, commits, enrolled, epoch, sealed, replicas } = row;
  const own = [cluster, member, JSON.stringify(members), storeId, incarnation, commits, enrolled ? 1 : 0];
  const columns = [...own, epoch, sealed ? 1 : 0, JSON.stringify(replicas)];
  await database.write(WRITE, 1, [...columns, checksumOf(['identity', ...columns])]);
}

/**
 * Reads the identity.
 * @throws StoreCorruptError unless there is exactly one row, with a right checksum.
 */
export async function readIdentity(database: Database, file: string): Promise<IdentityRow> {
  const rows = await database.all('SELECT * FROM identity');
  const identity = identityIn(rows[0] ?? {});
  if (rows.length !== 1 || identity === undefined) {
    throw damaged(
      `The identity in ${file} is damaged, so neither the member of this store nor its last start is certain.`,
    );
  }
  return identity;
}

/** Parses a row of the table `identity`. Undefined if its checksum is wrong. */
export function identityIn({ id: _, checksum, ...columns }: Row): IdentityRow | undefined {
  if (checksumOf(['identity', ...Object.values(columns)]) !== checksum) return undefined;
  // The checksum covers the types too.
  const row = { ...BEFORE_EPOCHS, ...(columns as unknown as IdentityColumns) };
  const { members, store_id: storeId, enrolled, epoch, sealed, seats, ...others } = row;
  return {
    ...others,
    storeId,
    members: JSON.parse(members),
    enrolled: enrolled === 1,
    epoch,
    sealed: sealed === 1,
    replicas: JSON.parse(seats),
  };
}

/** The columns that schemas 2 and 3 lack. */
const BEFORE_EPOCHS = { epoch: 0, sealed: 0, seats: '[]' } as const;

interface IdentityColumns extends Pick<IdentityRow, 'cluster' | 'member' | 'incarnation' | 'commits' | 'epoch'> {
  readonly members: string;
  readonly store_id: string;
  readonly enrolled: 0 | 1;
  readonly sealed: 0 | 1;
  readonly seats: string;
}
