import { createRequire } from 'node:module';
import type sqlite3 from 'sqlite3';
import { DriverMissingError } from '../../common/contract/errors.ts';
import { asError } from '../../common/thrown.ts';
import { openWithBuiltin } from './builtin-connection.ts';
import type { Connection, Target } from './connection.ts';
import { openWithSqlite3 } from './sqlite3-connection.ts';

/** The package `sqlite3`, or Node's own `node:sqlite` in its place. Both read and write the same files. */
interface SqliteDriver {
  open(target: Target): Promise<Connection>;
  /** Says why this is `node:sqlite`, for the log. Undefined for `sqlite3`. */
  readonly fallback?: string;
}

/** Locks that belong to an open file, until it is closed or its process ends (`F_OFD_SETLK`, `flock`, `LockFileEx`). */
interface FileLocks {
  /** @returns whether the lock was free. */
  tryLock(descriptor: number, offset: number, length: number): boolean;
  /** Takes a lock on all bytes that other readers can share. */
  tryLock(descriptor: number, options: { readonly shared: true }): boolean;
  unlock(descriptor: number, offset: number, length: number): void;
}

// A bundle of CommonJS modules has no `import.meta.url`.
const require = createRequire(import.meta.url ?? __filename);

const REINSTALL = `It has binaries for Linux and Windows on x64 and arm64, and for macOS: install the package again on such a machine. Without it, a store could be opened twice and corrupted.`;
const BUNDLED = `If it is installed, a bundler such as that of Next.js may have left it out: see docs/DEPLOY.md#bundlers-and-worker-threads.`;

let chosen: SqliteDriver | undefined;

/**
 * Loads the driver of SQLite. This happens when a store is used, because clients do not need it. A process keeps its
 * first choice: two copies of SQLite in one process do not see each other's locks.
 */
export function sqliteDriver(): SqliteDriver {
  chosen ??= chooseDriver();
  return chosen;
}

/** Loads the package for locks. @throws DriverMissingError */
export function fileLocks(): FileLocks {
  try {
    return require('fs-native-extensions');
  } catch (error) {
    throw new DriverMissingError(
      `The package fs-native-extensions, which a member's store needs, ${problemWith('fs-native-extensions', error)}. Nothing was opened or changed; clients (createRegisters, stele write, read, watch, status) do not need it. ${REINSTALL} ${BUNDLED}`,
      error,
    );
  }
}

/** Checks that a store can be used here. @throws DriverMissingError */
export function requireDrivers(): void {
  fileLocks();
}

function chooseDriver(): SqliteDriver {
  try {
    const driver: typeof sqlite3 = require('sqlite3');
    return { open: (target) => openWithSqlite3(driver, target) };
  } catch (error) {
    const fallback = `The package sqlite3 ${problemWith('sqlite3', error)}, so the store uses Node's own node:sqlite. Its files and guarantees are the same.`;
    return { open: openWithBuiltin, fallback };
  }
}

function problemWith(name: string, error: unknown): string {
  return isMissing(error, name) ? 'is not installed' : `does not load (${reasonOf(error)})`;
}

function isMissing(error: unknown, name: string): boolean {
  const { code, message } = error as NodeJS.ErrnoException;
  return code === 'MODULE_NOT_FOUND' && String(message).startsWith(`Cannot find module '${name}'`);
}

/** Returns the first line of an error. The others are paths that were tried. */
function reasonOf(error: unknown): string {
  const [line = ''] = asError(error).message.split('\n');
  if (line.startsWith('Could not locate the bindings file')) return 'its binary was not built';
  return line.replace(/[.\s]+$/, '');
}
