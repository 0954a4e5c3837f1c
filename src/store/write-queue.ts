import type { SteleError } from '../common/contract/errors.ts';
import { saveFailure } from './failures.ts';
import type { Scrubber } from './sqlite/scrubber.ts';
import type { FileGuard } from './wal/file-guard.ts';

/**
 * Runs the writes to a store in the order in which they were requested, until one fails. The first failure is final:
 * everything after it fails with the same error.
 */
export class WriteQueue {
  readonly #file: string;
  readonly #scrubber: Pick<Scrubber, 'afterWrite'> | undefined;
  readonly #guard: FileGuard | undefined;
  #failure: SteleError | undefined;
  #unfinished = 0;
  /** Resolves when the last write has ended, successfully or not. */
  #last: Promise<void> = Promise.resolve();

  readonly #end = () => {
    this.#unfinished -= 1;
  };

  constructor(file: string, scrubber?: Pick<Scrubber, 'afterWrite'>, guard?: FileGuard) {
    this.#file = file;
    this.#scrubber = scrubber;
    this.#guard = guard;
  }

  get failure(): SteleError | undefined {
    return this.#failure;
  }

  /** Ends the store. Returns the first failure, which is the one to report. */
  fail(failure: SteleError): SteleError {
    this.#failure ??= failure;
    return this.#failure;
  }

  /**
   * Runs a write after all others, or at once if there are none.
   * @param bytes about how much it changes, if that can be more than a page.
   */
  run<T>(write: () => Promise<T>, bytes = 0): Promise<T> {
    this.#unfinished += 1;
    const running =
      this.#unfinished === 1 ? this.#attempt(write, bytes) : this.#last.then(() => this.#attempt(write, bytes));
    this.#last = running.then(this.#end, this.#end);
    return running;
  }

  /** Resolves when all requested writes have ended. */
  idle(): Promise<void> {
    return this.#last;
  }

  async #attempt<T>(write: () => Promise<T>, bytes: number): Promise<T> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      if (this.#guard?.isLogCut()) await this.#inspect(this.#guard);
      const result = await write();
      const checkpoint = this.#scrubber?.afterWrite(bytes);
      if (checkpoint !== undefined) await checkpoint;
      if (this.#guard?.hasChangedInWrite()) await this.#inspect(this.#guard);
      return result;
    } catch (error) {
      throw this.fail(saveFailure(error, this.#file));
    }
  }

  /** Ends the store if it has lost a file. The running write still succeeds if its commit was saved. */
  async #inspect(guard: FileGuard): Promise<void> {
    const isSaved = await guard.inspect();
    if (guard.loss !== undefined) this.fail(guard.loss);
    if (!isSaved) throw guard.loss;
  }
}
