import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ifThere, replaceJson, syncToDisk } from './files.ts';

/** Returns the small file beside the store that has its roster: the learners, observers and former members. */
export function rosterFileIn(dataDir: string) {
  const file = join(dataDir, 'stele-roster.json');
  return {
    async read(): Promise<unknown> {
      const text = await ifThere(readFile(file, 'utf8'));
      return text === undefined ? undefined : JSON.parse(text);
    },

    async write(saved: object): Promise<void> {
      await replaceJson(file, saved, { flush: true });
      await syncToDisk(dataDir, 'directory');
    },
  };
}
