import { pathToFileURL } from 'node:url';
import { SqliteThread } from './builtin-thread.ts';
import { errorOfSqlite, RESULT } from './codes.ts';
import type { Connection, Parameter, Row, Statement, Target } from './connection.ts';

/** Opens a connection of Node's own `node:sqlite`. Each has a thread, so that no commit waits for another file. */
export async function openWithBuiltin({ file, readOnly }: Target): Promise<Connection> {
  // Without `mode=rw`, a missing file would be created.
  const query = readOnly === undefined ? 'mode=rw' : `mode=ro&${readOnly}`;
  const uri = file === ':memory:' ? file : `${pathToFileURL(file).href}?${query}`;
  const thread = SqliteThread.take();
  try {
    await thread.call('open', uri, readOnly !== undefined);
  } catch (error) {
    thread.release();
    throw error;
  }
  return new BuiltinConnection(thread);
}

class BuiltinConnection implements Connection {
  /** Undefined once it is closed, because the thread may then serve another file. */
  #thread: SqliteThread | undefined;

  constructor(thread: SqliteThread) {
    this.#thread = thread;
  }

  async exec(sql: string): Promise<void> {
    await this.#open.call('exec', sql);
  }

  async all(sql: string): Promise<Row[]> {
    return (await this.#open.call('query', sql)).map(withBuffers);
  }

  async prepare(sql: string): Promise<Statement> {
    const statement = await this.#open.call('prepare', sql);
    return {
      all: async (parameters) => (await this.#open.call('all', statement, parameters.map(trimmed))).map(withBuffers),
      run: async (parameters) => await this.#open.call('run', statement, parameters.map(trimmed)),
    };
  }

  async close(): Promise<void> {
    const thread = this.#open;
    this.#thread = undefined;
    await thread.call('close');
    thread.release();
  }

  get #open(): SqliteThread {
    if (this.#thread === undefined) throw errorOfSqlite(RESULT.MISUSE, 'Database is closed');
    return this.#thread;
  }
}

/** Copies a view of a larger buffer, all of which would otherwise be sent to the thread. */
function trimmed(value: Parameter): Parameter {
  return value instanceof Uint8Array && value.byteLength < value.buffer.byteLength ? new Uint8Array(value) : value;
}

function withBuffers(row: Row): Row {
  const asBuffer = (value: unknown) =>
    value instanceof Uint8Array ? Buffer.from(value.buffer, value.byteOffset, value.byteLength) : value;
  return Object.fromEntries(Object.entries(row).map(([column, value]) => [column, asBuffer(value)]));
}
