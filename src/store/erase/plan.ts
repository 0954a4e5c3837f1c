import { isOfSystem } from '../../protocol/register.ts';
import type { Keydir } from '../index/keydir.ts';
import { type Block, bytesOf, holeOf, thinnedBlockOf } from '../journal/block.ts';

/** Works out how some consecutive blocks change when their retired registers are erased. It changes nothing itself. */
export class Plan {
  readonly old: Block[] = [];
  readonly replacements: Block[] = [];
  /** The entries to remove from the keydir, once the replacements are on disk. */
  readonly entries: { readonly commit: number; readonly keys: readonly number[] }[] = [];
  /** The number of registers whose first state is erased. So each register counts once. */
  registers = 0;
  /** The number of states that were looked at. */
  states = 0;
  readonly #keydir: Keydir;
  /** The latest blocks, if nothing is left in them. */
  #empty: Block[] = [];

  constructor(keydir: Keydir) {
    this.#keydir = keydir;
  }

  /** Whether the last block is or becomes a hole, which one after it would join. */
  get endsInHole(): boolean {
    return this.#empty.length > 0;
  }

  get freedBytes(): number {
    return Math.max(0, bytesOf(this.old) - bytesOf(this.replacements));
  }

  /**
   * Adds the next block.
   * @param isLive returns whether a register stays.
   * @param mustRewrite whether to write the block again even if it stays as it is.
   */
  add(block: Block, isLive: (name: string) => boolean, mustRewrite = false): void {
    const { names } = block;
    const kept = names.map((name) => name !== '' && isLive(name));
    const erased = names.filter((name, at) => name !== '' && !kept[at]);
    this.states += names.length;
    if (erased.length > 0) {
      this.registers += names.filter((name, at) => !kept[at] && block.isNew(at) && !isOfSystem(name)).length;
      // An entry does not tell whose it is, so it stays while any register of the block has its key.
      const keptKeys = new Set(names.filter((_, at) => kept[at]).map((name) => this.#keydir.keyOf(name)));
      const keys = erased.map((name) => this.#keydir.keyOf(name)).filter((key) => !keptKeys.has(key));
      this.entries.push({ commit: block.commit, keys });
    }
    if (block.isHole || (erased.length > 0 && !kept.includes(true))) {
      this.#empty.push(block);
      return;
    }
    this.end();
    if (erased.length === 0 && !mustRewrite) return;
    this.old.push(block);
    this.replacements.push(erased.length === 0 ? block : thinnedBlockOf(block, (at) => kept[at] === true));
  }

  /** Joins the latest empty blocks into a hole. Call it after the last block. */
  end(): void {
    const empty = this.#empty;
    this.#empty = [];
    if (empty.length === 0 || (empty.length === 1 && empty[0]?.isHole)) return;
    this.old.push(...empty);
    this.replacements.push(holeOf(empty));
  }
}
