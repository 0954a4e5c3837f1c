import { crc32 } from 'node:zlib';
import { StoreCorruptError, StoreVersionError } from '../../common/contract/errors.ts';
import type { Database } from './database.ts';

/**
 * Computes the CRC-32 of the fields of a row. They begin with the name of the table, so a row in the wrong table
 * fails too. They are encoded as JSON, in which different lists always differ.
 */
export function checksumOf(fields: readonly unknown[]): number {
  return crc32(JSON.stringify(fields));
}

/** `STEL` marks a SQLite file as a stele store. */
export const APPLICATION_ID = 0x5354454c;
/** The version of the tables. */
export const SCHEMA_VERSION = 4;
/**
 * The version of a store that has a floor. Its tables are the same, but a reader that would overlook the floor
 * must refuse the store.
 */
const FLOOR_VERSION = 5;
/**
 * The version of a store that has saved anything about retirement, with or without a floor. It has one more table, and
 * may have holes. A reader of a lower version would take erased registers for empty ones, so the version is never lowered.
 */
const RETIRING_VERSION = 6;
/**
 * The version of such a store once it has applied a strict mark. A reader that knows no such marks then
 * refuses the store, and leaves it as it is.
 */
export const STRICT_VERSION = 7;
/** The first released schema. Its stores are migrated when a member starts. */
const FIRST_VERSION = 2;
/** The first schema with epochs. */
const EPOCHS_VERSION = 4;

/** `seats` are the stores that vote in the epoch. Released stores have these names, and other tables are refused. */
const IDENTITY = `CREATE TABLE identity (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  cluster TEXT NOT NULL,
  member TEXT NOT NULL,
  members TEXT NOT NULL,
  store_id TEXT NOT NULL,
  incarnation INTEGER NOT NULL,
  commits INTEGER NOT NULL,
  enrolled INTEGER NOT NULL,
  epoch INTEGER NOT NULL,
  sealed INTEGER NOT NULL,
  seats TEXT NOT NULL,
  checksum INTEGER NOT NULL
) STRICT`;

/** The same table before schema 4. */
const IDENTITY_BEFORE = `CREATE TABLE identity (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  cluster TEXT NOT NULL,
  member TEXT NOT NULL,
  members TEXT NOT NULL,
  store_id TEXT NOT NULL,
  incarnation INTEGER NOT NULL,
  commits INTEGER NOT NULL,
  enrolled INTEGER NOT NULL,
  checksum INTEGER NOT NULL
) STRICT`;

/**
 * The tables of a store, compared literally. A `checksum` covers the other columns of its row; a block of the journal
 * contains its own. `noted` is the last commit whose notes about a peer are in its row.
 */
const TABLES = [
  IDENTITY,
  `CREATE TABLE journal (
  id INTEGER PRIMARY KEY,
  block BLOB NOT NULL
) STRICT`,
  `CREATE TABLE peers (
  member TEXT NOT NULL PRIMARY KEY,
  store_id TEXT NOT NULL,
  incarnation INTEGER NOT NULL,
  session TEXT NOT NULL,
  enrolled INTEGER NOT NULL,
  commits INTEGER NOT NULL,
  noted INTEGER NOT NULL,
  checksum INTEGER NOT NULL
) STRICT, WITHOUT ROWID`,
];

/** The further table of a store that retires: see `erase/records.ts`. */
const RETIREMENT = `CREATE TABLE retirement (
  id INTEGER PRIMARY KEY,
  record TEXT NOT NULL,
  checksum INTEGER NOT NULL
) STRICT`;

/** The statements that give a store the schema for retiring, for the transaction of the caller. */
export const SET_RETIRING_VERSION = `${RETIREMENT}; PRAGMA user_version = ${RETIRING_VERSION}`;

export async function isRetiring(database: Database): Promise<boolean> {
  return [RETIRING_VERSION, STRICT_VERSION].includes(Number(await database.pragma('user_version')));
}

/** Raises the schema version of a store that retires, for its first strict mark. */
export async function setStrictVersion(database: Database): Promise<void> {
  if ((await database.pragma('user_version')) !== RETIRING_VERSION) return;
  await database.exec(`PRAGMA user_version = ${STRICT_VERSION}`);
}

/** Creates the tables in an empty database, within the transaction of the caller. */
export async function createSchema(database: Database): Promise<void> {
  for (const table of TABLES) await database.exec(table);
  await database.exec(`PRAGMA application_id = ${APPLICATION_ID}; PRAGMA user_version = ${SCHEMA_VERSION}`);
}

/** Migrates the tables of an earlier schema. The caller then writes the identity in the same transaction. */
export async function renewSchema(database: Database): Promise<void> {
  await database.exec(`DROP TABLE identity; ${IDENTITY}; PRAGMA user_version = ${SCHEMA_VERSION}`);
}

/** Sets the schema version that says whether the store has a floor. */
export async function setFloorVersion(database: Database, hasFloor: boolean): Promise<void> {
  if (await isRetiring(database)) return;
  await database.exec(`PRAGMA user_version = ${hasFloor ? FLOOR_VERSION : SCHEMA_VERSION}`);
}

/** Returns the version of the tables of a store, counting versions 5 to 7 as 4. */
export async function schemaOf(database: Database): Promise<number> {
  const version = Number(await database.pragma('user_version'));
  return [FLOOR_VERSION, RETIRING_VERSION, STRICT_VERSION].includes(version) ? SCHEMA_VERSION : version;
}

/** Returns the error for a store of a later release. */
export function laterSchema(version: number, file: string): StoreVersionError {
  return new StoreVersionError(
    `${file} was written by a later version of stele (schema ${version}; this one knows up to ${STRICT_VERSION}). Nothing was changed in it. Start the member with that later version.`,
  );
}

/**
 * Returns the schema version of a store.
 * @throws StoreCorruptError for a file that is not a stele store, or whose tables were changed.
 * @throws StoreVersionError for a store of a later release, or from before the first one.
 */
export async function checkSchema(database: Database, file: string): Promise<number> {
  if ((await database.pragma('application_id')) !== APPLICATION_ID) {
    throw new StoreCorruptError(
      `${file} is an SQLite file, but not a stele store. Nothing was changed in it. Use the directory that "stele init" created for this member.`,
    );
  }
  const version = await schemaOf(database);
  if (version > SCHEMA_VERSION) throw laterSchema(version, file);
  if (version > 0 && version < FIRST_VERSION) {
    throw new StoreVersionError(
      `${file} was written by an earlier version of stele, before its first release (schema ${version}; this one knows ${SCHEMA_VERSION}). Nothing was changed in it. Run it with the version that wrote it. New stores, created with "stele init", need another --prefix beside it.`,
    );
  }
  const found = await database.all(
    "SELECT sql FROM sqlite_schema WHERE name NOT LIKE 'sqlite\\_%' ESCAPE '\\' ORDER BY name",
  );
  const isBeforeEpochs = version >= FIRST_VERSION && version < EPOCHS_VERSION;
  const present = (await isRetiring(database)) ? [...TABLES, RETIREMENT] : TABLES;
  const tables = isBeforeEpochs ? [IDENTITY_BEFORE, ...TABLES.slice(1)] : present;
  if (version < FIRST_VERSION || found.length !== tables.length || found.some(({ sql }, at) => sql !== tables[at])) {
    throw new StoreCorruptError(
      `The tables of ${file} are not those of a stele store of schema ${version}: something else changed the file. The member does not start on it. Keep it stopped while the others serve, and find out what wrote to the file.`,
    );
  }
  return version;
}
