import { epochOfTransfer } from '../../protocol/register.ts';
import { type Retirement, Retirements } from '../../protocol/retirement.ts';
import type { Database } from '../sqlite/database.ts';
import { RECORD, readRecord, sqlToWrite } from './records.ts';

/** The most entries that a start reads beside the snapshot: this many, or an eighth of the number of rules. */
const BEHIND_ENTRIES = 1_024;
const BEHIND_SHARE = 8;
/** The same after the store was closed. */
const BEHIND_AT_CLOSE_ENTRIES = 64;

export interface Snapshot {
  readonly entries: number;
  readonly rules: readonly Retirement[];
  /** Absent in the record `rules`. */
  readonly lastNewEntry?: number;
}

/** The rules of a store. A snapshot of them only saves time at a start: the log is never erased. */
export class AppliedRules extends Retirements {
  /** The epoch in which the store votes. */
  epoch = 0;
  #lastNewEntry = 0;
  #latestMarkMs = 0;
  #snapshotEntries = 0;

  /** Reads the snapshot. If it is missing or damaged, no entry is applied yet. */
  static async fromSnapshot(database: Database): Promise<AppliedRules> {
    const applied = new AppliedRules();
    const read = (id: typeof RECORD.table | typeof RECORD.rules) => readRecord<Snapshot>(database, id);
    const snapshot = (await read(RECORD.table)) ?? (await read(RECORD.rules));
    const { entries, rules, lastNewEntry = entries } = snapshot ?? { entries: 0, rules: [] };
    applied.apply(rules, entries);
    applied.#lastNewEntry = lastNewEntry;
    applied.#snapshotEntries = entries;
    return applied;
  }

  /**
   * Returns whether a register is erased, or will be. A state transfer has copies of clients' values, so a store with rules
   * erases it once it has entered that epoch. Only members of the epoch before ask for it, and they ask each other.
   */
  isErasable(name: string): boolean {
    return this.covers(name) || (this.entries > 0 && (epochOfTransfer(name) ?? Number.POSITIVE_INFINITY) <= this.epoch);
  }

  /** The number of an entry after which marks have moved, but no rule is new. */
  get lastNewEntry(): number {
    return this.#lastNewEntry;
  }

  /** No mark for times is later than this. */
  get latestMarkMs(): number {
    return this.#latestMarkMs;
  }

  get isSnapshotDue(): boolean {
    return this.entries - this.#snapshotEntries >= Math.max(BEHIND_ENTRIES, this.size / BEHIND_SHARE);
  }

  get isSnapshotDueAtClose(): boolean {
    return this.entries - this.#snapshotEntries >= BEHIND_AT_CLOSE_ENTRIES;
  }

  override apply(rules: Iterable<Retirement>, entries = 1): void {
    const all = [...rules];
    if (all.some((rule) => this.#isNew(rule))) this.#lastNewEntry = this.entries + entries;
    for (const rule of all) if (rule.kind === 'time') this.#latestMarkMs = Math.max(this.#latestMarkMs, rule.before);
    super.apply(all, entries);
  }

  /** Returns the statement that saves the present rules. */
  takeSnapshot(): string {
    this.#snapshotEntries = this.entries;
    const snapshot: Snapshot = { entries: this.entries, rules: [...this.rules()], lastNewEntry: this.#lastNewEntry };
    return sqlToWrite(RECORD.table, snapshot);
  }

  #isNew(rule: Retirement): boolean {
    if (rule.kind === 'keep') return false;
    return rule.kind === 'name' || this.markOf(rule.name, rule.kind === 'number' ? rule.stem : undefined) === undefined;
  }
}
