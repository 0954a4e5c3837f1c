import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

/** Lists the files below a directory whose bytes contain a text or match a pattern, by their relative paths. */
export function filesWith(directory: string, wanted: string | RegExp): string[] {
  const isIn = (bytes: Buffer) =>
    typeof wanted === 'string' ? bytes.includes(wanted) : wanted.test(bytes.toString('latin1'));
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => isIn(bytesOf(path)))
    .map((path) => relative(directory, path))
    .sort();
}

function bytesOf(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    // A running process may have removed the file meanwhile.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return Buffer.alloc(0);
    throw error;
  }
}
