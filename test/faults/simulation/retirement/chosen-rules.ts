import type { Disk } from '../disk.ts';
import type { Rule } from '../history/history.ts';
import { covers } from '../history/retirement.ts';

const ENTRY = '_retired.';

type Stored = Rule | { readonly kind: 'strict'; readonly before: number; readonly names: readonly string[] };

function rulesOf(stored: Stored): readonly Rule[] {
  if (stored.kind === 'strict') return stored.names.map((name) => ({ kind: 'time', name, before: stored.before }));
  return [stored.kind === 'time' ? { ...stored, isStrict: false } : stored];
}

/** The log of retirement as it is really chosen, whoever knows of it. It shares no rule with the code under test. */
export class ChosenRules {
  readonly #log: (readonly Rule[])[] = [];
  /** For each name, a number of entries that do not cover it. */
  readonly #passed = new Map<string, number>();

  get entries(): number {
    return this.#log.length;
  }

  /** Notes the chosen value of a register. Returns its rules if it is the next entry of the log. */
  onChosen(name: string, value: string): readonly Rule[] | undefined {
    if (name !== `${ENTRY}${this.entries + 1}`) return undefined;
    const rules = (JSON.parse(value) as readonly Stored[]).flatMap(rulesOf);
    this.#log.push(rules);
    return rules;
  }

  covers(name: string): boolean {
    return this.#entriesBefore(name) < this.entries;
  }

  /** Returns whether a disk has the entry that retires a name as decided, and all entries before it. */
  isRetiredOn(disk: Disk, name: string): boolean {
    return this.covers(name) && this.#entriesBefore(name) < entriesOn(disk);
  }

  #entriesBefore(name: string): number {
    let passed = this.#passed.get(name) ?? 0;
    while (this.#log[passed]?.every((rule) => !covers(rule, name))) passed += 1;
    if (passed > 0) this.#passed.set(name, passed);
    return passed;
  }
}

/** Counts the entries that a disk has as decided, up to the first one that it lacks. */
export function entriesOn({ registers }: Disk): number {
  let entries = 0;
  while (registers.get(`${ENTRY}${entries + 1}`)?.decided) entries += 1;
  return entries;
}
