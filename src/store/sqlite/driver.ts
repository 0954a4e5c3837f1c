import { createRequire } from 'node:module';
import { dirname } from 'node:path';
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

const BUILD = `Build it with "npm rebuild sqlite3 --ignore-scripts=false", "pnpm approve-builds", "YARN_ENABLE_SCRIPTS=1 yarn rebuild sqlite3" (yarn 1: "npm rebuild sqlite3"), or "bun pm trust sqlite3": each is one that runs the package's install script. If no binary can be downloaded, it is compiled, which takes a C++ compiler, make and Python 3.`;
const INSTALL = `Install it: it is an optional dependency, which is skipped if its build failed or with --omit=optional: "npm install sqlite3", "pnpm add --allow-build=sqlite3 sqlite3", "yarn add sqlite3" or "bun add sqlite3". Its install script has to be allowed to run (npm: no --ignore-scripts; yarn: YARN_ENABLE_SCRIPTS=1; bun: "trustedDependencies" in package.json).`;
const UPGRADE = 'Or use Node 22.16 or later, whose own node:sqlite then takes its place.';
const REINSTALL = `It has binaries for Linux and Windows on x64 and arm64, and for macOS: install the package again on such a machine. Without it, a store could be opened twice and corrupted.`;
const BUNDLED = `If it is installed, a bundler such as that of Next.js may have left it out: see docs/DEPLOY.md#bundlers-and-worker-threads.`;
const NOT_BUILT = 'its binary was not built';

let chosen: SqliteDriver | undefined;

/**
 * Loads the driver of SQLite. This happens when a store is used, because clients do not need it. A process keeps its
 * first choice: two copies of SQLite in one process do not see each other's locks.
 * @throws DriverMissingError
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
    throw missing('fs-native-extensions', error, REINSTALL);
  }
}

/** Checks that a store can be used here. @throws DriverMissingError */
export function requireDrivers(): void {
  sqliteDriver();
  fileLocks();
}

function chooseDriver(): SqliteDriver {
  try {
    const driver: typeof sqlite3 = require('sqlite3');
    return { open: (target) => openWithSqlite3(driver, target) };
  } catch (error) {
    if (!hasBuiltin()) throw missing('sqlite3', error, `${adviceOn(error)} ${UPGRADE}`);
    const fallback = `The package sqlite3 ${problemWith('sqlite3', error)}, so the store uses Node's own node:sqlite. Its files and guarantees are the same.`;
    return { open: openWithBuiltin, fallback };
  }
}

/** Returns whether Node has a `node:sqlite` with URIs and a busy timeout. Loading it here would print a warning. */
function hasBuiltin(): boolean {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  return process.versions.sqlite !== undefined && (major >= 24 || (major === 22 && minor >= 16));
}

function adviceOn(error: unknown): string {
  if (isMissing(error, 'sqlite3')) return INSTALL;
  if (reasonOf(error) === NOT_BUILT) return BUILD;
  // A plain rebuild would download the same binary again.
  return `Its binary does not fit this system: the one that it downloads for Linux needs glibc 2.38, and Debian 12 and Ubuntu 22.04 have an older one. Compile it here, which takes a C++ compiler, make, Python 3 and some minutes: "npm_config_build_from_source=true npm rebuild sqlite3 --ignore-scripts=false" in your project, or "npm run rebuild --prefix '${sqlite3Directory()}'" wherever and however it was installed.`;
}

/** Returns the directory of the package `sqlite3`. Undefined if it is not installed. */
export function sqlite3Directory(): string | undefined {
  try {
    return dirname(require.resolve('sqlite3/package.json'));
  } catch {
    return undefined;
  }
}

function missing(name: string, error: unknown, advice: string): DriverMissingError {
  return new DriverMissingError(
    `The package ${name}, which a member's store needs, ${problemWith(name, error)}. Nothing was opened or changed; clients (createRegisters, stele write, read, watch, status) do not need it. ${advice} ${BUNDLED}`,
    error,
  );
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
  if (line.startsWith('Could not locate the bindings file')) return NOT_BUILT;
  return line.replace(/[.\s]+$/, '');
}
