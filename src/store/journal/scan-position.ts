import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { serialQueue } from '../../common/timing/serial-queue.ts';
import { replaceJson } from '../files.ts';

/**
 * A small file beside the store, with the commit after which the next process continues the scan. It is not part of
 * the store, and is not synced: without it, the scan starts at the first commit.
 */
export class ScanPositionFile {
  readonly #file: string;
  readonly #storeId: string;
  readonly #inTurn = serialQueue();

  constructor(dataDir: string, storeId: string) {
    this.#file = join(dataDir, 'stele-scan.json');
    this.#storeId = storeId;
  }

  /** Returns the position. 0 if the file is missing, damaged, or from another store. */
  async read(): Promise<number> {
    try {
      const { storeId, after } = JSON.parse(await readFile(this.#file, 'utf8'));
      return storeId === this.#storeId && Number.isSafeInteger(after) && after > 0 ? after : 0;
    } catch {
      return 0;
    }
  }

  /** Replaces the position, after all earlier calls. After a failure the old one remains. */
  write(after: number): Promise<void> {
    const replace = () => replaceJson(this.#file, { storeId: this.#storeId, after }, { flush: false });
    return this.#inTurn(replace).catch(() => undefined);
  }

  /** Resolves when all writes have ended. */
  idle(): Promise<void> {
    return this.#inTurn(() => undefined);
  }
}
