import type { Block, Extent } from './block.ts';

/** What the index of names needs of a block. */
export interface Outline extends Extent {
  /** The name of each slot; the empty string for an erased register. */
  readonly names: readonly string[];
  /** For each slot, whether its register was saved as decided. */
  readonly decided: readonly boolean[];
  /** The size of the block. */
  readonly blockBytes: number;
}

export function outlineOf(block: Block): Outline {
  const { commit, checksum, registers, names, bytes } = block;
  const decided = names.map((_, index) => block.isDecided(index));
  return { commit, checksum, registers, names, decided, blockBytes: bytes.length };
}
