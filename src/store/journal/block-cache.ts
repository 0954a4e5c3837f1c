import { LRUCache } from 'lru-cache';
import type { Block } from './block.ts';

/*
 * Keeps recent blocks in memory. Random reads of a large store would replace them all the time without gaining a hit, and
 * each would live just long enough to need a major garbage collection. So a full cache takes the block of a look-up only
 * at its second miss within a short time. A wrong guess costs one more read of that block.
 */

/** The memory for a block beside its bytes. */
const BLOCK_BYTES = 1_024;
/** Larger blocks count twice. They leave the cache so fast that as many again wait for the garbage collector. */
const LARGE_BYTES = 16_384;
const MISSES_REMEMBERED = 64;

export class BlockCache {
  readonly #blocks: LRUCache<number, Block>;
  /** The commits of the latest blocks that were turned away, the oldest first. */
  readonly #missed: number[] = [];

  constructor(bytesMax: number) {
    this.#blocks = new LRUCache({ maxSize: bytesMax, sizeCalculation: sizeOf });
  }

  get(commit: number): Block | undefined {
    return this.#blocks.get(commit);
  }

  keep(block: Block): void {
    this.#blocks.set(block.commit, block);
  }

  /** Keeps a block that a look-up has read, if there is room or it is likely to be needed again. */
  offer(block: Block): void {
    const { calculatedSize, maxSize } = this.#blocks;
    if (calculatedSize + sizeOf(block) <= maxSize || this.#missed.includes(block.commit)) this.keep(block);
    else if (this.#missed.push(block.commit) > MISSES_REMEMBERED) this.#missed.shift();
  }

  delete(commit: number): void {
    this.#blocks.delete(commit);
  }
}

function sizeOf({ bytes }: Block): number {
  return BLOCK_BYTES + (bytes.length > LARGE_BYTES ? 2 : 1) * bytes.length;
}
