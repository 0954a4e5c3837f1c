import { StoreFailedError } from '../../common/contract/errors.ts';
import { closingOnFailure, logOf } from '../files.ts';
import { holdsCommit } from '../wal/log-frames.ts';
import type { Connection, Parameter, Row, Statement } from './connection.ts';
import { sqliteDriver } from './driver.ts';
import { Turns } from './turns.ts';

export type { Parameter, Row };

/** A connection to SQLite, over either driver. Every call but `read` takes its turn as a write. */
export class Database {
  readonly #connection: Connection;
  readonly #statements = new Map<string, Promise<Statement>>();
  readonly #turns = new Turns();
  #isInTransaction = false;

  private constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Opens an existing file. It never creates one: a lost store must not come back as an empty one. */
  static async open(file: string): Promise<Database> {
    return new Database(await sqliteDriver().open({ file }));
  }

  /**
   * Opens a file for reading, and changes nothing in its directory. SQLite would otherwise copy the log into the file
   * when it closes, and delete the log. The caller has the lock of the store, because SQLite takes none here.
   */
  static async openToRead(file: string): Promise<Database> {
    // `immutable` ignores the log, which is right if the log holds no commit. Otherwise SQLite has to read the log, and
    // cannot copy it into a file that is open for reading only.
    const readOnly = (await holdsCommit(logOf(file))) ? `vfs=${unlockedSystem()}` : 'immutable=1';
    const database = new Database(await sqliteDriver().open({ file, readOnly }));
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
  static async openBeside(file: string): Promise<Database> {
    return new Database(await sqliteDriver().open({ file, readOnly: 'immutable=1' }));
  }

  /** Runs statements that return nothing. */
  exec(sql: string): Promise<void> {
    return this.#inTurn(() => this.#connection.exec(sql));
  }

  /** Reads rows. Use `read` for statements that are run often or have parameters. */
  all(sql: string): Promise<Row[]> {
    return this.#inTurn(() => this.#connection.all(sql));
  }

  /** Reads a setting, or a number in the header of the file. */
  async pragma(name: string): Promise<unknown> {
    // The name of the column may differ from that of the setting, such as `timeout`, so take the only one.
    return Object.values((await this.all(`PRAGMA ${name}`))[0] ?? {})[0];
  }

  /** Measures the pages that are in use, and those that are free for reuse. */
  async space(): Promise<{ readonly usedBytes: number; readonly freeBytes: number }> {
    const pageBytes = Number(await this.pragma('page_size'));
    const freeBytes = pageBytes * Number(await this.pragma('freelist_count'));
    return { usedBytes: pageBytes * Number(await this.pragma('page_count')) - freeBytes, freeBytes };
  }

  read(sql: string, ...parameters: Parameter[]): Promise<Row[]> {
    return this.#turns.read(async () => (await this.#prepare(sql)).all(parameters));
  }

  /** Whether a recent call of `read` kept the connection for long. */
  get areReadsSlow(): boolean {
    return this.#turns.areReadsSlow;
  }

  /** Runs calls of `read` without a write between them, if they are quick. `work` must wait for nothing else. */
  lookUp<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#turns.lookUp(work);
  }

  /**
   * Runs several calls in one transaction, one transaction at a time. Calls of `read` stay outside of it, so `work` must
   * make none: after a read has met a damaged page, SQLite refuses every write until the transaction ends.
   */
  transaction<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#turns.write(async () => {
      this.#isInTransaction = true;
      try {
        await this.exec('BEGIN');
        const result = await work();
        await this.exec('COMMIT');
        return result;
      } finally {
        this.#isInTransaction = false;
      }
    });
  }

  /**
   * Writes rows.
   * @throws StoreFailedError unless SQLite wrote exactly this number of rows.
   */
  async write(sql: string, rows: number, parameters: readonly Parameter[]): Promise<void> {
    const written = await this.#inTurn(async () => (await this.#prepare(sql)).run(parameters));
    if (written !== rows) throw new StoreFailedError(`SQLite wrote ${written} rows instead of ${rows}`);
  }

  /** Closes the file once all earlier calls have ended. */
  close(): Promise<void> {
    return this.#turns.write(() => {
      this.#statements.clear();
      return this.#connection.close();
    }, Number.POSITIVE_INFINITY);
  }

  /** A transaction has one turn for all its statements. */
  #inTurn<Result>(statement: () => Promise<Result>): Promise<Result> {
    return this.#isInTransaction ? statement() : this.#turns.write(statement);
  }

  /** Prepares a statement once, and keeps it until the file is closed. */
  #prepare(sql: string): Promise<Statement> {
    const preparing = this.#statements.get(sql) ?? this.#connection.prepare(sql);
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

/** Makes SQLite overwrite deleted rows and freed pages with zeros. */
export const ERASING_PRAGMAS: Pragmas = { secure_delete: 'ON' };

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
