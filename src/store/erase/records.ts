import type { Database, Row } from '../sqlite/database.ts';
import { checksumOf } from '../sqlite/schema.ts';

/**
 * The rows of the table `retirement`. Each has JSON with a checksum. Rows with higher ids are temporary.
 *
 * `rules` is a snapshot without strict marks, which some stores still have. It is read if there is no `table`, and
 * never written.
 */
export const RECORD = { table: 0, progress: 1, rules: 2, zones: 3, clean: 4 } as const;
export const LAST_RECORD = RECORD.clean;

type RecordId = (typeof RECORD)[keyof typeof RECORD];

/** Returns the statement that writes a record, so that it can be part of a transaction. */
export function sqlToWrite(id: RecordId, record: unknown): string {
  const text = JSON.stringify(record);
  const checksum = checksumOf(['retirement', id, text]);
  return `INSERT OR REPLACE INTO retirement VALUES (${id}, '${text.replaceAll("'", "''")}', ${checksum})`;
}

/** Reads a record. Undefined if it is missing or damaged. */
export async function readRecord<Content>(database: Database, id: RecordId): Promise<Content | undefined> {
  const [row] = await database.all(`SELECT record, checksum FROM retirement WHERE id = ${id}`);
  return recordIn(row, id);
}

/** Parses the row of a record. Undefined if it is missing or damaged, or that of another record. */
export function recordIn<Content>(row: Row | undefined, id: RecordId): Content | undefined {
  if (row === undefined || row.checksum !== checksumOf(['retirement', id, row.record])) return undefined;
  return JSON.parse(String(row.record));
}
