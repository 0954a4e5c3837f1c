import { epochOfTransfer, isOfSystem, isRetirementEntry, type RegisterState } from '../../protocol/register.ts';
import { Retirements } from '../../protocol/retirement.ts';
import { applyAmong } from '../../protocol/retirement-log.ts';
import { damaged } from '../failures.ts';
import type { Block } from '../journal/block.ts';
import type { Journal } from '../journal/journal.ts';
import { type Progress, requireRules } from './progress.ts';

/** Returns whether the register at a position of a block is erased. */
export function isErasedAt(block: Block, index: number): boolean {
  return block.isHole || block.names[index] === '';
}

/** Checks a whole journal against its rules and its record of erased registers, for `stele verify`. */
export class ErasureAudit {
  readonly #journal: Journal;
  readonly #file: string;
  readonly #entries = new Map<string, Pick<RegisterState, 'accepted' | 'decided'>>();
  /** The registers with a state whose proposal is erased. A pass has not reached that state yet. */
  readonly #halfErased: string[] = [];
  #registers = 0;

  constructor(journal: Journal, file: string) {
    this.#journal = journal;
    this.#file = file;
  }

  async add(block: Block): Promise<void> {
    for (const [index, name] of block.names.entries()) {
      if (block.isNew(index) && !isOfSystem(name)) this.#registers += 1;
      const { decided, accepted } = block.saved(index);
      if (accepted === null) continue;
      const { ballot, at } = accepted;
      const holder = at.commit === block.commit ? block : ((await this.#journal.block(at.commit)) as Block);
      if (holder !== block && isErasedAt(holder, at.index)) this.#halfErased.push(name);
      else if (decided && isRetirementEntry(name)) {
        this.#entries.set(name, { decided, accepted: { ballot, proposal: holder.proposal(at.index) } });
      }
    }
  }

  /**
   * @param registers the number of registers that the store should have.
   * @throws StoreCorruptError if something is erased that should not be.
   */
  end(progress: Progress, registers: number): void {
    const rules = new Retirements();
    applyAmong(rules, this.#entries);
    requireRules(progress, rules.entries, this.#file);
    const lost = this.#halfErased.find((name) => !rules.covers(name) && epochOfTransfer(name) === undefined);
    if (lost !== undefined)
      throw damaged(`${this.#file} has erased the value of register ${lost}, which is not retired.`);
    if (this.#registers === registers) return;
    throw damaged(
      `${this.#file} has ${this.#registers} registers, but should have ${registers} beside the erased ones.`,
    );
  }
}
