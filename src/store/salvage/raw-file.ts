import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { isErrno } from '../sqlite/codes.ts';

/** A failing disk sometimes returns a sector at a later attempt. */
const READ_ATTEMPTS = 3;

/** A file that is only read, and may have bad sectors. Its calls block, because each reads just one page. */
export class RawFile {
  readonly size: number;
  readonly #descriptor: number;
  /** The ranges that could not be read. Each attempt may take a disk seconds. */
  readonly #failed = new Set<string>();

  constructor(path: string) {
    this.#descriptor = openSync(path, 'r');
    this.size = fstatSync(this.#descriptor).size;
  }

  /** Reads bytes. Undefined if the disk fails, or the file ends before. */
  read(at: number, length: number): Buffer | undefined {
    if (this.#failed.size > 0 && this.#failed.has(`${at}+${length}`)) return undefined;
    const bytes = Buffer.allocUnsafe(length);
    for (let attempt = 0; attempt < READ_ATTEMPTS; attempt += 1) {
      try {
        if (readSync(this.#descriptor, bytes, 0, length, at) === length) return bytes;
      } catch (error) {
        if (!isErrno(error)) throw error;
      }
    }
    this.#failed.add(`${at}+${length}`);
    return undefined;
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}
