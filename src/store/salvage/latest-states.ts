import type { Accepted } from '../../protocol/register.ts';
import type { Block, Saved } from '../journal/block.ts';
import type { IndexEvidence } from './index-evidence.ts';
import { type Gap, type IntactBlocks, isInGap } from './intact-blocks.ts';

/** The last state of a register that can be read. */
export interface LastState {
  readonly name: string;
  readonly commit: number;
  /** Null if it has accepted nothing, or the proposal cannot be read. */
  readonly accepted: Accepted | null;
  readonly decided: boolean;
}

/** Finds the last readable state of each register, and the registers whose latest state may be another. */
export class LatestStates {
  readonly #blocks: IntactBlocks;
  readonly #gaps: readonly Gap[];
  readonly #evidence: IndexEvidence;
  /** For each slot of the blocks, from the last to the first: 1 if no later block has its register. */
  #isLast = new Uint8Array(1_024);
  #slots = 0;
  /** Whether the store is silent on a register, where the index alone would give the other answer. */
  readonly #exceptions = new Map<string, boolean>();

  /** @param onBlock receives each block, from the last to the first. */
  constructor(blocks: IntactBlocks, gaps: readonly Gap[], evidence: IndexEvidence, onBlock: (block: Block) => void) {
    this.#blocks = blocks;
    this.#gaps = gaps;
    this.#evidence = evidence;
    // A name stays here only until its first state is reached, which is seldom far from the others.
    const withEarlierState = new Set<string>();
    for (const block of blocks.backwards()) {
      const { names } = block;
      for (let index = names.length - 1; index >= 0; index -= 1) {
        const name = names[index] as string;
        const isLast = name !== '' && !withEarlierState.has(name);
        this.#push(isLast);
        if (isLast) this.#judge(name, block.commit, block.saved(index));
        if (block.isNew(index)) withEarlierState.delete(name);
        else withEarlierState.add(name);
      }
      onBlock(block);
    }
  }

  /** Returns whether the latest state of a register, or its proposal, may be in a gap. */
  isSilentOn(name: string): boolean {
    return this.#gaps.length > 0 && (this.#exceptions.get(name) ?? this.#evidence.mayBeLostAfter(name, 0));
  }

  /** Reads the last states, one block at a time. */
  *read(): Generator<{ readonly commit: number; readonly states: LastState[] }> {
    let slot = this.#slots;
    for (const block of this.#blocks.forwards()) {
      const { commit } = block;
      // All are parsed before another block is used, which would make this one begin again.
      const last = block.names.flatMap((name, at) => (this.#isLast[--slot] ? [{ name, saved: block.saved(at) }] : []));
      const states = last.map(({ name, saved }) => {
        const accepted = this.#acceptedIn(block, name, saved);
        return { name, commit, accepted, decided: accepted !== null && this.#isDecided(name, commit, saved) };
      });
      yield { commit, states };
    }
  }

  #judge(name: string, commit: number, saved: Saved): void {
    if (this.#gaps.length === 0) return;
    const isProposalLost = saved.accepted !== null && isInGap(this.#gaps, saved.accepted.at.commit);
    // A decision settles the register whoever is silent on it, so it needs no memory.
    if (!isProposalLost && this.#isDecided(name, commit, saved)) return;
    const isSilent = isProposalLost || this.#evidence.mayBeLostAfter(name, commit);
    if (isSilent !== this.#evidence.mayBeLostAfter(name, 0)) this.#exceptions.set(name, isSilent);
  }

  #isDecided(name: string, commit: number, { decided }: Saved): boolean {
    return decided || this.#evidence.isDecided(name, commit);
  }

  #acceptedIn(block: Block, name: string, { accepted }: Saved): Accepted | null {
    if (accepted === null) return null;
    const { ballot, at } = accepted;
    if (at.commit === block.commit) return { ballot, proposal: block.proposal(at.index) };
    // If an intact block lacks the proposal, the register is retired, and partly erased.
    const holder = this.#blocks.find(at.commit);
    return holder?.names[at.index] === name ? { ballot, proposal: holder.block.proposal(at.index) } : null;
  }

  #push(isLast: boolean): void {
    if (this.#slots === this.#isLast.length) {
      const larger = new Uint8Array(2 * this.#slots);
      larger.set(this.#isLast);
      this.#isLast = larger;
    }
    this.#isLast[this.#slots++] = isLast ? 1 : 0;
  }
}
