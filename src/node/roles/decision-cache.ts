import { assertSameDecision } from '../../protocol/acceptor.ts';
import type { Decision } from '../../protocol/register.ts';

/** The approximate size of an entry, without its name and value. */
const ENTRY_OVERHEAD_BYTES = 200;
/** Once a generation is full, the cache takes one in this many offers. */
const OFFERS_PER_ENTRY = 8;

/**
 * Caches the decisions that clients asked for. Entries never go out of date, because a decided value never
 * changes. Only requested decisions are cached, since the store finds the others as well: keeping every decision
 * was a third of the cost of a write. The cache has two generations, and forgets the older one as a whole.
 */
export class DecisionCache {
  readonly #generationBytesMax: number;
  #young = new Map<string, Decision>();
  #old = new Map<string, Decision>();
  #youngBytes = 0;
  #offers = 0;

  constructor(bytesMax: number) {
    this.#generationBytesMax = bytesMax / 2;
  }

  get(name: string): Decision | undefined {
    const young = this.#young.get(name);
    if (young !== undefined) return young;
    const old = this.#old.get(name);
    if (old !== undefined) this.#insert(name, old);
    return old;
  }

  /** Adds a decision that a client was answered with. */
  add(name: string, decision: Decision): void {
    if (this.get(name) === undefined) this.#insert(name, decision);
  }

  /**
   * Adds a decision that the store can find again, if there is room, and otherwise now and then. One that is read often
   * soon gets in. Random reads would replace all entries without gaining a hit, and leave them to the garbage collector.
   */
  offer(name: string, decision: Decision): void {
    this.#offers = (this.#offers + 1) % OFFERS_PER_ENTRY;
    if (this.#old.size === 0 || this.#offers === 0) this.add(name, decision);
  }

  /** Forgets all decisions, because some may be retired. */
  clear(): void {
    this.#young = new Map();
    this.#old = new Map();
    this.#youngBytes = 0;
  }

  /** Asserts that a decision agrees with the cached one. */
  assertConsistent(name: string, decision: Decision): void {
    const known = this.#young.get(name) ?? this.#old.get(name);
    if (known !== undefined) assertSameDecision(name, known, decision);
  }

  #insert(name: string, decision: Decision): void {
    if (this.#youngBytes >= this.#generationBytesMax) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#youngBytes = 0;
    }
    this.#young.set(name, decision);
    this.#youngBytes += ENTRY_OVERHEAD_BYTES + name.length + decision.proposal.value.length;
  }
}
