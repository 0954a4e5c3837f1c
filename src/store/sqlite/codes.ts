import { constants } from 'node:os';
import { isError } from '../../common/thrown.ts';

/** SQLite's primary result codes (https://sqlite.org/rescode.html). */
export const RESULT = Object.freeze({
  ERROR: 1,
  BUSY: 5,
  READONLY: 8,
  IOERR: 10,
  CORRUPT: 11,
  FULL: 13,
  CANTOPEN: 14,
  CONSTRAINT: 19,
  MISUSE: 21,
  NOTADB: 26,
});

/** Builds an error of SQLite in the form that the package `sqlite3` gives it. */
export function errorOfSqlite(extendedCode: number, message: string): Error {
  const errno = extendedCode & 0xff;
  const [name = errno] = Object.entries(RESULT).find(([, value]) => value === errno) ?? [];
  const code = `SQLITE_${name}`;
  return Object.assign(new Error(`${code}: ${message}`), { errno, code });
}

/** Returns SQLite's primary result code, which is the lowest byte. Undefined for other errors. */
export function resultCode(error: unknown): number | undefined {
  if (!isError(error) || !('errno' in error) || typeof error.errno !== 'number') return undefined;
  return 'code' in error && String(error.code).startsWith('SQLITE_') ? error.errno & 0xff : undefined;
}

/** Returns whether an error is from the operating system. */
export function isErrno(error: unknown): error is NodeJS.ErrnoException & { code: string } {
  return systemCode(error) !== undefined;
}

/** Returns the system code of an error, such as `EACCES`. Undefined for other errors. */
export function systemCode(error: unknown): string | undefined {
  if (!isError(error) || !('code' in error)) return undefined;
  const code = String(error.code);
  if (/^E[A-Z0-9]+$/.test(code)) return code;
  // Node has no names for some codes, such as EDQUOT and ENOLCK.
  const [, number] = /^Unknown system error -(\d+)$/.exec(code) ?? [];
  return Object.entries(constants.errno).find(([, value]) => value === Number(number))?.[0];
}
