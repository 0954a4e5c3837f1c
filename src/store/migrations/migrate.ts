import { dirname } from 'node:path';
import { StoreFailedError } from '../../common/contract/errors.ts';
import type { OpenProgress } from '../../common/contract/status.ts';
import type { Checked } from '../check.ts';
import { diskUsageOf } from '../files.ts';
import { Journal } from '../journal/journal.ts';
import type { Database } from '../sqlite/database.ts';
import { writeIdentity } from '../sqlite/identity.ts';
import { renewSchema, SCHEMA_VERSION } from '../sqlite/schema.ts';
import { EARLIER_BLOCKS } from './earlier-blocks.ts';

const MEGABYTE = 1_000_000;

/**
 * Converts a store of an earlier schema to the present one. Commits keep their numbers. It is one transaction, so
 * a crash leaves the store unchanged.
 */
export async function migrate(
  database: Database,
  file: string,
  { schema, stored, lastCommit }: Checked,
  onProgress: (progress: OpenProgress) => void,
): Promise<void> {
  if (schema === SCHEMA_VERSION) return;
  const earlier = await Journal.open(database, file);
  await database.exec('BEGIN');
  if (EARLIER_BLOCKS.has(schema)) {
    for await (const { commit, bytes } of earlier.after(0, lastCommit)) {
      await database.write('UPDATE journal SET block = ? WHERE id = ?', 1, [bytes, commit]);
      onProgress({ step: 'migrate', commit, lastCommit });
    }
  }
  await renewSchema(database);
  await writeIdentity(database, stored);
  await database.exec('COMMIT');
}

/**
 * Checks the free space for `migrate`: the write-ahead log has all new blocks for a while.
 * @throws StoreFailedError if there is not enough.
 */
export async function requireRoom(file: string, { schema }: Checked): Promise<void> {
  if (!EARLIER_BLOCKS.has(schema)) return;
  const { journalBytes, freeBytes } = await diskUsageOf(dirname(file));
  if (journalBytes <= freeBytes) return;
  const [needed, free] = [journalBytes, freeBytes].map((bytes) => `${(bytes / MEGABYTE).toFixed(1)} MB`);
  throw new StoreFailedError(
    `${file} was written by an earlier version of stele, and must be converted at the first start. This temporarily needs its own size again, ${needed}, but its disk has ${free} free. Nothing was changed. Free some space there; then start again.`,
  );
}
