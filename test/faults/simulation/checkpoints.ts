import type { Change } from '../../../src/protocol/register.ts';

/** The size at which the real store copies its write-ahead log. */
const LOG_BYTES = 4_096_000;
/** The commit that fills a log also syncs that log again, and the file. The next one also syncs a header, and the watermark. */
const SYNCS_AT_END = 2;
const SYNCS_AT_START = 2;

/** Counts the syncs of a store's commits, with those of its checkpoints. */
export class Checkpoints {
  #bytes = 0;

  syncsOf(changes: readonly Change[]): number {
    const isEmpty = this.#bytes === 0;
    for (const { name, before, after } of changes) {
      this.#bytes += name.length + (before.accepted === null ? (after.accepted?.proposal.value.length ?? 0) : 0);
    }
    const syncs = isEmpty && this.#bytes > 0 ? 1 + SYNCS_AT_START : 1;
    if (this.#bytes < LOG_BYTES) return syncs;
    this.#bytes = 0;
    return syncs + SYNCS_AT_END;
  }
}
