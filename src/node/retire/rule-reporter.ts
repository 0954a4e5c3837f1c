import type { Store } from '../../common/ports.ts';
import type { Lifetime } from '../../common/timing/lifetime.ts';
import type { Retirement } from '../../protocol/retirement.ts';
import { decodeEntry, entriesAfter } from '../../protocol/retirement-log.ts';
import { ignoreSetback } from '../follow/source.ts';

/** The pause between two looks at the store, while it has rules to erase. */
const LOOK_MS = 500;

/** Reports that the store has applied a rule that somebody requested, or has erased all that it covers. */
export interface RuleReport {
  readonly stage: 'applied' | 'erased';
  readonly rule: Retirement;
}

interface ReporterParts {
  readonly store: Pick<Store, 'retired' | 'erasure' | 'loadForCopy'>;
  readonly lifetime: Lifetime;
  readonly report: (report: RuleReport) => void;
}

/** Follows the rules of a store for the operators' logs. It leaves out the moves of marks. No vote depends on it. */
export class RuleReporter {
  readonly #parts: ReporterParts;
  #entries: number;
  /** The names whose marks the members move, as of `#entries`. */
  readonly #kept: Set<string>;
  #unerased: Retirement[];
  #isWatching = false;
  #isReading = false;

  constructor(parts: ReporterParts) {
    const { retired, erasure } = parts.store;
    this.#parts = parts;
    this.#entries = retired.entries;
    this.#kept = new Set(retired.keeps.keys());
    const isUnerased = ({ kind, name, entry = 0 }: Retirement) =>
      entry > erasure.erasedEntries && kind !== 'keep' && (kind !== 'time' || !this.#kept.has(name));
    this.#unerased = erasure.erasedEntries < retired.entries ? [...retired.rules()].filter(isUnerased) : [];
    this.#watchErasure();
  }

  /** Call it whenever the store may have applied a rule. */
  wake(): void {
    if (this.#isReading || this.#entries === this.#parts.store.retired.entries) return;
    this.#isReading = true;
    this.#parts.lifetime.run(this.#read());
  }

  async #read(): Promise<void> {
    const { store, lifetime } = this.#parts;
    while (!lifetime.hasEnded && this.#entries < store.retired.entries) {
      const names = entriesAfter(this.#entries, store.retired.entries);
      // The store reports a damaged block itself.
      const states = await store.loadForCopy(names).catch(ignoreSetback);
      for (const name of names) {
        const value = states?.get(name)?.accepted?.proposal.value;
        this.#entries += 1;
        if (value !== undefined) this.#onEntry(decodeEntry(value));
      }
      this.#watchErasure();
    }
    this.#isReading = false;
  }

  #onEntry(rules: readonly Retirement[]): void {
    for (const rule of rules) {
      const { kind, name, made } = rule;
      // A move has no origin. Nor have the requests in some stored entries, so those for a kept mark pass for moves.
      if (kind === 'time' && made === undefined && this.#kept.has(name)) continue;
      if (kind === 'keep') this.#kept[rule.keepMs === null ? 'delete' : 'add'](name);
      const numbered = { ...rule, entry: this.#entries };
      if (kind !== 'keep') this.#unerased.push(numbered);
      this.#parts.report({ stage: 'applied', rule: numbered });
    }
  }

  #watchErasure(): void {
    if (this.#isWatching || this.#unerased.length === 0) return;
    const { store, lifetime, report } = this.#parts;
    this.#isWatching = true;
    lifetime.after(LOOK_MS, () => {
      const isErased = ({ entry = 0 }: Retirement) => entry <= store.erasure.erasedEntries;
      for (const rule of this.#unerased.filter(isErased)) report({ stage: 'erased', rule });
      this.#unerased = this.#unerased.filter((rule) => !isErased(rule));
      this.#isWatching = false;
      this.#watchErasure();
    });
  }
}
