import { Worker } from 'node:worker_threads';
import { errorOfSqlite } from './codes.ts';
import type { Parameter, Row } from './connection.ts';

/** The functions of `PROGRAM`. A statement is known by its number. */
interface Calls {
  open(uri: string, isReadOnly: boolean): void;
  exec(sql: string): void;
  query(sql: string): Row[];
  prepare(sql: string): number;
  all(statement: number, parameters: readonly Parameter[]): Row[];
  run(statement: number, parameters: readonly Parameter[]): number;
  close(): void;
}

type Answer = { readonly result: unknown } | { readonly message: string; readonly errcode: number | undefined };

/**
 * The program of the thread. It is text instead of a file, so that it is part of any bundle. Its options and
 * conversions are those of `sqlite3`: integers are bound as integers, and one too large for a number is rounded.
 */
const PROGRAM = `
const { parentPort } = process.getBuiltinModule('node:worker_threads');
const { DatabaseSync } = process.getBuiltinModule('node:sqlite');
let database;
let statements = [];
const bound = (values) => values.map((value) => (Number.isInteger(value) ? BigInt(value) : value));
function rowsOf(statement, parameters) {
  statement.setReadBigInts(true);
  const rows = statement.all(...bound(parameters));
  for (const row of rows) for (const key in row) if (typeof row[key] === 'bigint') row[key] = Number(row[key]);
  return rows;
}
const calls = {
  open(uri, readOnly) {
    database = new DatabaseSync(uri, { readOnly, timeout: 1000, defensive: false, enableForeignKeyConstraints: false });
  },
  exec: (sql) => database.exec(sql),
  query: (sql) => rowsOf(database.prepare(sql), []),
  prepare: (sql) => statements.push(database.prepare(sql)) - 1,
  all: (statement, parameters) => rowsOf(statements[statement], parameters),
  run: (statement, parameters) => Number(statements[statement].run(...bound(parameters)).changes),
  close() {
    statements = [];
    database.close();
  },
};
parentPort.on('message', ([name, ...parameters]) => {
  try {
    parentPort.postMessage({ result: calls[name](...parameters) });
  } catch ({ message, errcode }) {
    parentPort.postMessage({ message, errcode });
  }
});`;

/** The most threads that are kept for later connections. A thread takes longer to start than a store to open. */
const SPARE_MAX = 2;

/** A thread that runs one connection of `node:sqlite`, whose calls block. It answers them in order. */
export class SqliteThread {
  static readonly #spare: SqliteThread[] = [];
  // The flags of the process, such as loaders, are not for this program. The member itself reports the driver.
  readonly #worker = new Worker(PROGRAM, { eval: true, execArgv: ['--no-warnings'] });
  readonly #waiting: ((answer: Answer) => void)[] = [];
  #end: Answer | undefined;

  static take(): SqliteThread {
    const spare = SqliteThread.#spare.pop();
    return spare !== undefined && spare.#end === undefined ? spare : new SqliteThread();
  }

  private constructor() {
    this.#worker.on('message', (answer: Answer) => {
      this.#waiting.shift()?.(answer);
      // Like a connection of `sqlite3`, it keeps the process alive only while it works.
      if (this.#waiting.length === 0) this.#worker.unref();
    });
    this.#worker.on('error', (error: Error) => this.#onEnded(error.message));
    this.#worker.on('exit', (code) => this.#onEnded(`exit code ${code}`));
  }

  call<Name extends keyof Calls>(name: Name, ...parameters: Parameters<Calls[Name]>): Promise<ReturnType<Calls[Name]>> {
    return new Promise((resolve, reject) => {
      const settle = (answer: Answer) => {
        if ('result' in answer) resolve(answer.result as ReturnType<Calls[Name]>);
        else if (answer.errcode === undefined) reject(new Error(answer.message));
        else reject(errorOfSqlite(answer.errcode, answer.message));
      };
      if (this.#end !== undefined) return settle(this.#end);
      this.#worker.postMessage([name, ...parameters]);
      if (this.#waiting.push(settle) === 1) this.#worker.ref();
    });
  }

  /** Gives the thread back. It must have no open connection. */
  release(): void {
    if (SqliteThread.#spare.length < SPARE_MAX) SqliteThread.#spare.push(this);
    else void this.#worker.terminate();
  }

  #onEnded(why: string): void {
    this.#end ??= { message: `the thread of node:sqlite has ended (${why})`, errcode: undefined };
    for (const settle of this.#waiting.splice(0)) settle(this.#end);
  }
}
