import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { serialQueue } from '../common/timing/serial-queue.ts';
import type { Retired } from '../protocol/retirement.ts';
import { replaceJson, syncToDisk } from './files.ts';

/** The fields of a position that have names of registers. */
interface Naming {
  readonly open?: readonly string[];
  readonly witness?: { readonly name: string } | undefined;
}

/**
 * A small file beside the store, for the position in its journal up to which the stream of decisions is complete. It
 * is not part of the store: without it, the journal is compared from its beginning. It leaves retired names out.
 */
export class StreamPositionFile {
  readonly #directory: string;
  readonly #file: string;
  readonly #storeId: string;
  readonly #rules: Pick<Retired, 'covers'>;
  readonly #inTurn = serialQueue();
  /** Whether a power failure could bring back an earlier file. */
  #isUnsynced = true;

  /**
   * Creates the file object.
   * @param storeId the store that the positions belong to. Those of another store are ignored.
   */
  constructor(dataDir: string, storeId: string, rules: Pick<Retired, 'covers'>) {
    this.#directory = dataDir;
    this.#file = join(dataDir, 'stele-stream.json');
    this.#storeId = storeId;
    this.#rules = rules;
  }

  /** Returns the position. Undefined if there is none that can be read. */
  async read<Position extends Naming>(): Promise<Position | undefined> {
    try {
      const { storeId, position } = JSON.parse(await readFile(this.#file, 'utf8'));
      return storeId === this.#storeId ? position : undefined;
    } catch {
      return undefined;
    }
  }

  /** Replaces the position. After a failure the old one remains, and the next start has to compare more. */
  write(position: Naming): Promise<void> {
    return this.#inTurn(async () => {
      await this.#replace(position);
      // The file is also the member's evidence that the cluster has a stream.
      await syncToDisk(this.#directory, 'directory');
    }).catch(() => undefined);
  }

  /** Removes the retired names for good. A file that cannot be read or replaced is deleted. */
  purge(): Promise<void> {
    return this.#inTurn(async () => {
      const position = await this.read();
      const remove = () => rm(this.#file, { force: true });
      if (position === undefined) await remove();
      else if (this.#hasRetired(position)) await this.#replace(position).catch(remove);
      if (!this.#isUnsynced) return;
      await rm(`${this.#file}.draft`, { force: true });
      await syncToDisk(this.#directory, 'directory');
      this.#isUnsynced = false;
    });
  }

  #hasRetired({ open = [], witness }: Naming): boolean {
    return open.concat(witness?.name ?? []).some((name) => this.#rules.covers(name));
  }

  async #replace(all: Naming): Promise<void> {
    const open = all.open?.filter((name) => !this.#rules.covers(name));
    const witness = all.witness && this.#rules.covers(all.witness.name) ? undefined : all.witness;
    this.#isUnsynced = true;
    await replaceJson(this.#file, { storeId: this.#storeId, position: { ...all, open, witness } }, { flush: true });
  }
}
