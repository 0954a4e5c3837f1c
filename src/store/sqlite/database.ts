import { pathToFileURL } from 'node:url';
import type sqlite3 from 'sqlite3';
import { StoreFailedError } from '../../contract/errors.ts';
import { closingOnFailure, logOf } from '../files.ts';
import { holdsCommit } from '../log/log-frames.ts';
import { sqliteDriver } from './driver.ts';

/** A value for a `?`. Numbers are whole, because the tables are STRICT and have no column for others. */
export type Parameter = string | number | Uint8Array | null;
/** A row as SQLite returns it, before it is validated. */
export type Row = Readonly<Record<string, unknown>>;

/** A connection to SQLite with promises instead of callbacks. The caller orders the calls. */
export class Database {
  readonly #handle: sqlite3.Database;
  readonly #statements = new Map<string, Promise<sqlite3.Statement>>();

  private constructor(handle: sqlite3.Database) {
    this.#handle = handle;
  }

  /** Opens an existing file. It never creates one: a lost store must not come back as an empty one. */
  static open(file: string): Promise<Database> {
    return Database.#open(file, sqliteDriver().OPEN_READWRITE);
  }

  /**
   * Opens a file for reading, and changes nothing in its directory. SQLite would otherwise copy the log into the file
   * when it closes, and delete the log. The caller has the lock of the store, because SQLite takes none here.
   */
  static async openToRead(file: string): Promise<Database> {
    const { OPEN_READONLY, OPEN_URI } = sqliteDriver();
    // `immutable` ignores the log, which is right if the log holds no commit. Otherwise SQLite has to read the log, and
    // cannot copy it into a file that is open for reading only.
    const how = (await holdsCommit(logOf(file))) ? `vfs=${unlockedSystem()}` : 'immutable=1';
    const database = await Database.#open(`${pathToFileURL(file).href}?mode=ro&${how}`, OPEN_READONLY | OPEN_URI);
    return await closingOnFailure(database, async () => {
      // Keeps the index of the log in memory instead of in another file.
      await database.exec('PRAGMA locking_mode = EXCLUSIVE');
      return database;
    });
  }

  /**
   * Opens a file for reading without its log and without a lock, although a member may use it. The result may be half
   * written.
   */
  static openBeside(file: string): Promise<Database> {
    const { OPEN_READONLY, OPEN_URI } = sqliteDriver();
    return Database.#open(`${pathToFileURL(file).href}?mode=ro&immutable=1`, OPEN_READONLY | OPEN_URI);
  }

  static #open(name: string, flags: number): Promise<Database> {
    const driver = sqliteDriver();
    return new Promise((resolve, reject) => {
      const handle = new driver.Database(name, flags, (error) =>
        error === null ? resolve(new Database(handle)) : reject(error),
      );
    });
  }

  /** Runs statements that return nothing. */
  exec(sql: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#handle.exec(sql, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  /** Reads rows. Use `read` for statements that are run often or have parameters. */
  all(sql: string): Promise<Row[]> {
    return new Promise((resolve, reject) => {
      this.#handle.all<Row>(sql, (error, rows) => (error === null ? resolve(rows) : reject(error)));
    });
  }

  /** Reads a setting, or a number in the header of the file. */
  async pragma(name: string): Promise<unknown> {
    // The name of the column may differ from that of the setting, such as `timeout`, so take the only one.
    return Object.values((await this.all(`PRAGMA ${name}`))[0] ?? {})[0];
  }

  async read(sql: string, ...parameters: Parameter[]): Promise<Row[]> {
    const statement = await this.#prepare(sql);
    return await new Promise((resolve, reject) => {
      // This uses `all` because `get` leaves its statement open, which delays checkpoints.
      statement.all<Row>(parameters, (error, rows) => (error === null ? resolve(rows) : reject(error)));
    });
  }

  /**
   * Writes rows.
   * @throws StoreFailedError unless SQLite wrote exactly this number of rows.
   */
  async write(sql: string, rows: number, parameters: readonly Parameter[]): Promise<void> {
    const statement = await this.#prepare(sql);
    await new Promise<void>((resolve, reject) => {
      statement.run(parameters, function (error) {
        if (error !== null) reject(error);
        else if (this.changes === rows) resolve();
        else reject(new StoreFailedError(`SQLite wrote ${this.changes} rows instead of ${rows}`));
      });
    });
  }

  /** Closes all prepared statements, then the file: SQLite stays open while a statement is left. */
  async close(): Promise<void> {
    for (const preparing of this.#statements.values()) {
      const statement = await preparing.catch(() => undefined);
      await new Promise<void>((resolve) => (statement === undefined ? resolve() : statement.finalize(() => resolve())));
    }
    this.#statements.clear();
    await new Promise<void>((resolve, reject) => {
      this.#handle.close((error) => (error === null ? resolve() : reject(error)));
    });
  }

  /** Prepares a statement once, and keeps it until the file is closed. */
  #prepare(sql: string): Promise<sqlite3.Statement> {
    const known = this.#statements.get(sql);
    if (known !== undefined) return known;
    const preparing = new Promise<sqlite3.Statement>((resolve, reject) => {
      const statement = this.#handle.prepare(sql, (error) => (error === null ? resolve(statement) : reject(error)));
    });
    this.#statements.set(sql, preparing);
    return preparing;
  }
}

/** Returns the name of SQLite's file system without locks (https://sqlite.org/vfs.html#standard_unix_vfses). */
function unlockedSystem(): string {
  return process.platform === 'win32' ? 'win32-none' : 'unix-none';
}

/** Settings of SQLite, in the order in which they are applied. */
type Pragmas = Readonly<Record<string, string | number>>;

/** The numbers that SQLite returns for the names of values. */
const READ_BACK: Pragmas = { OFF: 0, ON: 1, NORMAL: 1, FULL: 2 };

const SAFE: Pragmas = {
  busy_timeout: 0,
  locking_mode: 'exclusive',
  // Do not trust the file: its schema calls no functions, and the layout of every page is checked.
  trusted_schema: 'OFF',
  cell_size_check: 'ON',
  // On macOS a plain fsync stops at the drive's cache. This changes nothing elsewhere.
  fullfsync: 'ON',
  // 4 MiB. SQLite rarely reads a page twice, because recent blocks are in memory.
  cache_size: -4_096,
};

/** Settings that are applied before the file is first read, because that read takes the lock. */
const TO_READ: Pragmas = {
  ...SAFE,
  // A commit is on disk when it returns. With WAL this requires FULL
  // (https://sqlite.org/pragma.html#pragma_synchronous).
  synchronous: 'FULL',
};

/** Settings that write to the file, so it is checked first. */
const TO_WRITE: Pragmas = {
  journal_mode: 'wal',
  // In pages of 4 KiB. A longer log would save no copies, because each page is written once, and would delay a commit
  // for longer.
  wal_autocheckpoint: 1_000,
};

/** The settings for the index, which can be rebuilt from the journal. */
export const INDEX_PRAGMAS: Pragmas = {
  ...SAFE,
  journal_mode: 'wal',
  // A power failure may lose the last commits, but never changes their order.
  synchronous: 'NORMAL',
  // 1 MiB is synced at once, while commits wait for the same disk.
  wal_autocheckpoint: 256,
};

/**
 * Applies the settings for reading.
 * @throws StoreFailedError if SQLite refuses a setting that durability depends on.
 */
export async function prepareToRead(database: Database): Promise<void> {
  await prepare(database, TO_READ);
}

/**
 * Applies the settings for writing to a checked file, outside a transaction.
 * @throws StoreFailedError as `prepareToRead`.
 */
export async function prepareToWrite(database: Database): Promise<void> {
  await prepare(database, TO_WRITE);
  // A change of the journal mode may change other settings.
  await verify(database, { ...TO_READ, ...TO_WRITE });
}

/**
 * Applies settings, and reads them back.
 * @throws StoreFailedError if SQLite refuses one.
 */
export async function prepare(database: Database, pragmas: Pragmas): Promise<void> {
  for (const [name, value] of Object.entries(pragmas)) {
    await database.exec(`PRAGMA ${name} = ${value}`);
    await verify(database, { [name]: value });
  }
}

async function verify(database: Database, pragmas: Pragmas): Promise<void> {
  for (const [name, value] of Object.entries(pragmas)) {
    const found = await database.pragma(name);
    if (found === (READ_BACK[value] ?? value)) continue;
    throw new StoreFailedError(
      `SQLite refuses the setting ${name} = ${value} here (it returned ${JSON.stringify(found)}). Without it, an acknowledged write could be lost, so the member does not start. Put its directory on a local file system.`,
    );
  }
}
