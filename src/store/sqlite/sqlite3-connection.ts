import { pathToFileURL } from 'node:url';
import type sqlite3 from 'sqlite3';
import type { Connection, Row, Statement, Target } from './connection.ts';

/** Opens a connection of the package `sqlite3`, which works in the thread pool of Node. */
export function openWithSqlite3(driver: typeof sqlite3, { file, readOnly }: Target): Promise<Connection> {
  const name = readOnly === undefined ? file : `${pathToFileURL(file).href}?mode=ro&${readOnly}`;
  const flags = readOnly === undefined ? driver.OPEN_READWRITE : driver.OPEN_READONLY | driver.OPEN_URI;
  return new Promise((resolve, reject) => {
    const handle = new driver.Database(name, flags, (error) =>
      error === null ? resolve(new Sqlite3Connection(handle)) : reject(error),
    );
  });
}

class Sqlite3Connection implements Connection {
  readonly #handle: sqlite3.Database;
  readonly #statements: sqlite3.Statement[] = [];

  constructor(handle: sqlite3.Database) {
    this.#handle = handle;
  }

  exec(sql: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#handle.exec(sql, (error) => (error === null ? resolve() : reject(error)));
    });
  }

  all(sql: string): Promise<Row[]> {
    return new Promise((resolve, reject) => {
      this.#handle.all<Row>(sql, (error, rows) => (error === null ? resolve(rows) : reject(error)));
    });
  }

  async prepare(sql: string): Promise<Statement> {
    const statement = await new Promise<sqlite3.Statement>((resolve, reject) => {
      const prepared = this.#handle.prepare(sql, (error) => (error === null ? resolve(prepared) : reject(error)));
    });
    this.#statements.push(statement);
    return {
      all: (parameters) =>
        new Promise((resolve, reject) => {
          // This uses `all` because `get` leaves its statement open, which delays checkpoints.
          statement.all<Row>(parameters, (error, rows) => (error === null ? resolve(rows) : reject(error)));
        }),
      run: (parameters) =>
        new Promise((resolve, reject) => {
          statement.run(parameters, function (error) {
            if (error === null) resolve(this.changes);
            else reject(error);
          });
        }),
    };
  }

  /** Closes all prepared statements, then the file: SQLite stays open while a statement is left. */
  async close(): Promise<void> {
    for (const statement of this.#statements.splice(0)) {
      await new Promise<void>((resolve) => statement.finalize(() => resolve()));
    }
    await new Promise<void>((resolve, reject) => {
      this.#handle.close((error) => (error === null ? resolve() : reject(error)));
    });
  }
}
