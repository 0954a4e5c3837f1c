import { serialQueue } from '../../common/timing/serial-queue.ts';

/*
 * JetStream hides a message before it overwrites it. If the overwrite fails, or the server is killed, no request can tell
 * that the files still have the value. So a member saves the sequences before it asks, and drops each one only on
 * JetStream's confirmation. Whatever fails in between, the sequence stays until the stream is created again.
 */

const SEQUENCES_MAX = 1_024;
/** Stands for the sequences beyond that limit. No message has it, so it is never confirmed. */
const OVERFLOW = 0;

/** The sequences in doubt, and the stream that they belong to. */
export interface UnconfirmedOverwrites {
  readonly created: string;
  readonly sequences: readonly number[];
}

/** Keeps them for the next start. Both methods reject on a failure, and `write` resolves once they are on disk. */
export interface OverwritesFile {
  read(): Promise<UnconfirmedOverwrites | undefined>;
  write(overwrites: UnconfirmedOverwrites): Promise<void>;
}

/** Creates a substitute for the file, for a member without a directory. */
export function overwritesInMemory(): OverwritesFile {
  let saved: UnconfirmedOverwrites | undefined;
  return {
    read: async () => saved,
    async write(overwrites) {
      saved = overwrites;
    },
  };
}

/** A member's lasting record of the overwrites that it has asked for, and that JetStream has not confirmed. */
export class OverwriteRecord {
  readonly #file: OverwritesFile;
  readonly #inTurn = serialQueue();

  constructor(file: OverwritesFile) {
    this.#file = file;
  }

  /**
   * Returns whether an overwrite is unconfirmed, once the batch in flight has ended.
   * @param created identifies the stream.
   */
  hasUnconfirmed(created: string): Promise<boolean> {
    return this.#inTurn(async () => (await this.#read(created)).length > 0);
  }

  /**
   * Overwrites a batch of messages. It sends nothing unless the record is saved.
   * @param overwrite sends one request, and returns whether the message was there.
   * @returns the answers. It rejects if any request does.
   */
  overwriteAll(
    created: string,
    sequences: readonly number[],
    overwrite: (sequence: number) => Promise<boolean>,
  ): Promise<boolean[]> {
    return this.#inTurn(async () => {
      if (sequences.length === 0) return [];
      const earlier = await this.#read(created);
      const unconfirmed = new Set([...(earlier.length > SEQUENCES_MAX ? [OVERFLOW] : earlier), ...sequences]);
      await this.#file.write({ created, sequences: [...unconfirmed] });
      const answers = sequences.map(async (sequence) => {
        const wasThere = await overwrite(sequence);
        // "No such message" confirms nothing if an earlier request may have hidden it.
        if (wasThere || !earlier.includes(sequence)) unconfirmed.delete(sequence);
        return wasThere;
      });
      await Promise.allSettled(answers);
      await this.#file.write({ created, sequences: [...unconfirmed] });
      return await Promise.all(answers);
    });
  }

  async #read(created: string): Promise<readonly number[]> {
    const saved = await this.#file.read();
    return saved?.created === created ? saved.sequences : [];
  }
}
