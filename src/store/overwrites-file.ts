import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { asError } from '../common/thrown.ts';
import { replaceJson, syncToDisk } from './files.ts';
import { isErrno } from './sqlite/codes.ts';

interface Overwrites {
  readonly created: string;
  readonly sequences: readonly number[];
}

/**
 * Returns the small file beside the store that lists the overwrites in the stream of decisions that JetStream has not
 * confirmed.
 */
export function overwritesFileIn(dataDir: string) {
  const file = join(dataDir, 'stele-overwrites.json');
  return {
    async read(): Promise<Overwrites | undefined> {
      try {
        const { created, sequences } = JSON.parse(await readFile(file, 'utf8'));
        if (typeof created !== 'string' || !Array.isArray(sequences)) throw new TypeError('A field is missing.');
        return { created, sequences };
      } catch (cause) {
        if (isErrno(cause) && cause.code === 'ENOENT') return undefined;
        throw new Error(
          `${file} cannot be read (${isErrno(cause) ? cause.code : 'it is damaged'}). If that lasts, delete it, and create the stream of decisions again.`,
          { cause },
        );
      }
    },

    async write(overwrites: Overwrites): Promise<void> {
      try {
        await replaceJson(file, overwrites, { flush: true });
        await syncToDisk(dataDir, 'directory');
      } catch (cause) {
        throw new Error(`Overwriting waits until ${file} can be saved: ${asError(cause).message}`, { cause });
      }
    },
  };
}
