/** A value for a `?`. Numbers are whole, because the tables are STRICT and have no column for others. */
export type Parameter = string | number | Uint8Array | null;
/** A row as SQLite returns it, before it is validated. Blobs are `Buffer`s. */
export type Row = Readonly<Record<string, unknown>>;

/** A file to open, which must exist. */
export interface Target {
  readonly file: string;
  /** Opens it for reading only, with these URI parameters (https://sqlite.org/uri.html). */
  readonly readOnly?: string;
}

/**
 * A connection of one of the two drivers. No call blocks the calling thread. An error of SQLite has its result code
 * as `errno`, and the name of that code as `code`.
 */
export interface Connection {
  exec(sql: string): Promise<void>;
  /** Reads rows with a statement that is used once. */
  all(sql: string): Promise<Row[]>;
  /** Prepares a statement, which lasts until the connection is closed. */
  prepare(sql: string): Promise<Statement>;
  close(): Promise<void>;
}

export interface Statement {
  all(parameters: readonly Parameter[]): Promise<Row[]>;
  /** @returns the number of rows that it wrote. */
  run(parameters: readonly Parameter[]): Promise<number>;
}
