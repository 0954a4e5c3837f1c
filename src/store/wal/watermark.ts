import { closeSync, constants, openSync, readSync } from 'node:fs';
import { StoreCorruptError } from '../../common/contract/errors.ts';
import { runbookOf } from '../../common/contract/runbook.ts';
import { damaged } from '../failures.ts';
import { exists, lockFileOf, logOf } from '../files.ts';
import { readNote, type StoreLock } from '../lock/store-lock.ts';
import type { IdentityRow } from '../sqlite/identity.ts';
import { checksumOf } from '../sqlite/schema.ts';
import { SALT } from './log-frames.ts';

/*
 * A store without its write-ahead log looks intact, and lacks its latest votes. So the lock file has a **watermark**: a
 * state that the store has reached. It is raised only after that state is on disk, so no crash leaves a store below it.
 * It is raised before the first vote in each new log is answered, so a store that loses such a log is below it.
 */

const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK, O_NOATIME } = constants;

/** A state of a store. Each field only grows, except that a new incarnation may be unsealed. */
export type Watermark = Pick<IdentityRow, 'storeId' | 'incarnation' | 'enrolled' | 'sealed' | 'commits'>;

/** Raises the watermark of an open store. */
export class WatermarkWriter {
  readonly #lock: StoreLock;
  readonly #log: string;
  readonly #bytes = new DataView(new ArrayBuffer(SALT.bytes));
  /** SQLite has no lock on the log, so closing this drops none. */
  #descriptor: number | undefined;
  #watermark: Watermark;
  /** The salt of the log that has the watermark's commit. SQLite changes it when it reuses the log after a checkpoint. */
  #salt: bigint | undefined;

  private constructor(lock: StoreLock, log: string, watermark: Watermark) {
    this.#lock = lock;
    this.#log = log;
    this.#watermark = watermark;
  }

  /** @param identity is on disk. */
  static async start(lock: StoreLock, file: string, identity: IdentityRow): Promise<WatermarkWriter> {
    const writer = new WatermarkWriter(lock, logOf(file), identity);
    await writer.#raise(identity);
    return writer;
  }

  /** Follows a commit that is on disk. Returns undefined unless that is the first one of its log. */
  afterCommit(commits: number): Promise<void> | undefined {
    const last = this.#salt;
    this.#salt = this.#readSalt();
    return last !== undefined && last === this.#salt ? undefined : this.#raise({ ...this.#watermark, commits });
  }

  /** Follows an identity that is on disk. */
  async afterIdentity(identity: IdentityRow): Promise<void> {
    if (isAbove(identity, this.#watermark)) await this.#raise(identity);
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
  }

  /** This blocks, because a trip to the thread pool would make the commit wait behind reads. The disk has just answered. */
  #readSalt(): bigint | undefined {
    try {
      this.#descriptor ??= openSync(this.#log, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOATIME);
      const bytes = readSync(this.#descriptor, this.#bytes, 0, SALT.bytes, SALT.at);
      return bytes === SALT.bytes ? this.#bytes.getBigUint64(0) : undefined;
    } catch {
      return undefined;
    }
  }

  async #raise({ storeId, incarnation, enrolled, sealed, commits }: Watermark): Promise<void> {
    this.#watermark = { storeId, incarnation, enrolled, sealed, commits };
    await this.#lock.writeNote(JSON.stringify([this.#watermark, checksumOf([this.#watermark])]));
  }
}

/** Reads the watermark of a store. Undefined if its lock file has none that is whole: that of a closed store is empty. */
export async function readWatermark(file: string, storeId: string | undefined): Promise<Watermark | undefined> {
  try {
    const [watermark, checksum] = JSON.parse(await readNote(file));
    return checksum === checksumOf([watermark]) && watermark.storeId === storeId ? watermark : undefined;
  } catch {
    return undefined;
  }
}

class LostVotesError extends StoreCorruptError {
  override readonly name = StoreCorruptError.name;

  override get runbook(): string {
    return runbookOf('lost-log');
  }
}

/**
 * Checks that a store has reached its watermark.
 * @param found its identity, with the last commit of its journal.
 * @throws StoreCorruptError otherwise.
 */
export async function requireWatermark(file: string, watermark: Watermark, found: Watermark): Promise<void> {
  if (!isAbove(watermark, found) && watermark.commits <= found.commits) return;
  const log = logOf(file);
  const cause = (await exists(log))
    ? 'has lost commits, or it or the store was replaced by an older copy'
    : 'is missing';
  const finding = `${log} ${cause}. The store has forgotten votes: ${lockFileOf(file)} shows that it had saved more than it has now. Nothing was changed. If that file was moved or left out of a copy, put it back. Otherwise give the member a new store, with "stele init --learner" and "stele members replace".`;
  throw new LostVotesError(damaged(finding).message);
}

/** Returns whether one identity of a store is later than another. */
function isAbove(a: Watermark, b: Watermark): boolean {
  if (a.incarnation !== b.incarnation) return a.incarnation > b.incarnation;
  return (a.enrolled && !b.enrolled) || (a.sealed && !b.sealed);
}
