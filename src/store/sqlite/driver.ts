import { createRequire } from 'node:module';
import type sqlite3 from 'sqlite3';
import { DriverMissingError } from '../../contract/errors.ts';
import { asError } from '../../contract/thrown.ts';

/** Locks that belong to an open file, until it is closed or its process ends (`F_OFD_SETLK`, `flock`, `LockFileEx`). */
interface FileLocks {
  /** @returns whether the lock was free. */
  tryLock(descriptor: number, offset: number, length: number): boolean;
  unlock(descriptor: number, offset: number, length: number): void;
}

// A bundle of CommonJS modules has no `import.meta.url`.
const require = createRequire(import.meta.url ?? __filename);

const BUILD = `Build it with "npm rebuild sqlite3 --ignore-scripts=false", "pnpm approve-builds", "YARN_ENABLE_SCRIPTS=1 yarn rebuild sqlite3" (yarn 1: "npm rebuild sqlite3"), or "bun pm trust sqlite3": each is one that runs the package's install script. If no binary can be downloaded, it is compiled, which takes a C++ compiler, make and Python 3.`;
const INSTALL = `Install it: it is an optional dependency, which is skipped if its build failed or with --omit=optional: "npm install sqlite3", "pnpm add --allow-build=sqlite3 sqlite3", "yarn add sqlite3" or "bun add sqlite3". Its install script has to be allowed to run (npm: no --ignore-scripts; yarn: YARN_ENABLE_SCRIPTS=1; bun: "trustedDependencies" in package.json).`;
const REINSTALL = `It has binaries for Linux and Windows on x64 and arm64, and for macOS: install the package again on such a machine. Without it, a store could be opened twice and corrupted.`;

/**
 * Loads the driver of SQLite. This happens when a store is used, because clients do not need it.
 * @throws DriverMissingError
 */
export function sqliteDriver(): typeof sqlite3 {
  return loaded('sqlite3', () => require('sqlite3'), BUILD, INSTALL);
}

/** Loads the package for locks. @throws DriverMissingError */
export function fileLocks(): FileLocks {
  return loaded('fs-native-extensions', () => require('fs-native-extensions'), REINSTALL, REINSTALL);
}

/** Checks that a store can be used here. @throws DriverMissingError */
export function requireDrivers(): void {
  sqliteDriver();
  fileLocks();
}

function loaded<T>(name: string, load: () => T, build: string, install: string): T {
  try {
    return load();
  } catch (error) {
    const isInstalled = !isMissing(error, name);
    const reason = isInstalled ? `does not load (${reasonOf(error)})` : 'is not installed';
    throw new DriverMissingError(
      `The package ${name}, which a member's store needs, ${reason}. Nothing was opened or changed; clients (createRegisters, stele write, read, watch, status) do not need it. ${isInstalled ? build : install}`,
      error,
    );
  }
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
