import { exists, indexFileOf, logOf, namesFileOf } from '../files.ts';
import type { Database } from '../sqlite/database.ts';
import { holdsCommit } from '../wal/log-frames.ts';
import { RECORD, readRecord, sqlToWrite } from './records.ts';

/*
 * Records that the journal and both indexes are clean (see `scrubber.ts`), so that the next process need not scan them.
 * That ends when SQLite makes a checkpoint by itself: in an incarnation that did not scrub, or when it
 * closes a file after a failure, which deletes the log.
 */

interface Clean {
  readonly incarnation: number | null;
  /** The shape of the journal once the scrubbers had emptied all logs, and no write followed. */
  readonly closedAs?: string;
}

/** Records that the files are clean in an incarnation, or with null that they are not. */
export async function writeClean(database: Database, incarnation: number | null, isClosed = false): Promise<void> {
  const clean: Clean = { incarnation, ...(isClosed && { closedAs: await shapeOf(database) }) };
  await database.exec(sqlToWrite(RECORD.clean, clean));
}

/** Returns numbers that change when another program moves rows between pages, as a `VACUUM` by hand does. */
async function shapeOf(database: Database): Promise<string> {
  const numbers = ['schema_version', 'page_count', 'freelist_count'].map((name) => database.pragma(name));
  return (await Promise.all(numbers)).join();
}

/** Returns whether the files of a store that retires are certainly clean. Ask before anything writes to them. */
export async function areClean(database: Database, file: string, incarnation: number): Promise<boolean> {
  const clean = await readRecord<Clean>(database, RECORD.clean);
  if (clean?.incarnation !== incarnation) return false;
  if (clean.closedAs !== undefined) return clean.closedAs === (await shapeOf(database));
  for (const index of [indexFileOf(file), namesFileOf(file)]) {
    if ((await exists(index)) && !(await exists(logOf(index)))) return false;
  }
  // An empty log could be from a start that did not get far.
  return await holdsCommit(logOf(file));
}
