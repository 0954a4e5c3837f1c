import { StoreCorruptError } from './errors.ts';

/**
 * A block of a store's journal cannot be read. The rest of the store may be intact: `Store` says which of its calls
 * survive this error. Outside of a member it is a `StoreCorruptError` like any other.
 */
export class DamagedBlockError extends StoreCorruptError {
  override readonly name = StoreCorruptError.name;
  /** One sentence that names the file and the damage. */
  readonly finding: string;
  /** A commit before the block. */
  readonly after: number;

  constructor(finding: string, advice: string, after: number, cause?: unknown) {
    super(`${finding} ${advice}`, cause);
    this.finding = finding;
    this.after = after;
  }
}
