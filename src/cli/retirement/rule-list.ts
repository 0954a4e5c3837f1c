import { isWithin } from '../../contract/names.ts';
import type { Source } from '../../follow/source.ts';
import { broken } from '../../protocol/invariant.ts';
import { stepOf } from '../../protocol/marks.ts';
import { type Retirement, Retirements } from '../../protocol/retirement.ts';
import { decodeEntry } from '../../protocol/retirement-log.ts';
import { pullEntries } from '../journal/entries.ts';
import { MARK_LAG_MS_MAX } from '../status/report.ts';

/** A rule that is in force. A time mark that the members move has `keepMs`, and `overdueMs` if it is late. */
export type ListedRule = Exclude<Retirement, { kind: 'keep' }> & {
  readonly keepMs?: number;
  readonly overdueMs?: number;
};

export interface RuleList {
  /** In the order of their names. */
  readonly rules: readonly ListedRule[];
  /** The number of entries of the log that a store must have erased for these rules. */
  readonly entries: number;
  /** Whether the name that was asked for is retired itself. Absent without one. */
  readonly isRetired?: boolean;
}

/** Reads the first entries of the log of retirement from a store that has applied them. */
export async function* entriesAt(source: Source, count: number): AsyncGenerator<readonly Retirement[]> {
  for await (const { registers } of pullEntries(source, 0, count)) {
    for (const { accepted } of registers)
      yield decodeEntry(accepted?.proposal.value ?? broken('A decided entry has no value'));
  }
}

/**
 * Lists the rules of a log.
 * @param name keeps only the rules for this name or for names below it, and those that cover it.
 */
export async function listRules(
  log: AsyncIterable<readonly Retirement[]> | Iterable<readonly Retirement[]>,
  nowMs: number,
  name?: string,
): Promise<RuleList> {
  const table = new Retirements();
  const concerns = (rule: Retirement) => name === undefined || isWithin(name, rule.name) || covers(rule, name);
  let entries = 0;
  for await (const rules of log) {
    // Once a name is retired, later entries erase nothing more of it.
    const wasRetired = name !== undefined && table.covers(name);
    table.apply(rules);
    if (!wasRetired && rules.some(concerns)) entries = table.entries;
  }
  const rules = [...table.rules()]
    .flatMap((rule) => (rule.kind !== 'keep' && concerns(rule) ? withKeep(rule, table, nowMs) : []))
    .sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
  return { rules, entries, ...(name !== undefined && { isRetired: table.covers(name) }) };
}

function covers(rule: Retirement, name: string): boolean {
  if (!isWithin(rule.name, name)) return false;
  const alone = new Retirements();
  alone.apply([rule]);
  return alone.covers(name);
}

function withKeep(rule: ListedRule, table: Retirements, nowMs: number): ListedRule {
  const keepMs = table.keeps.get(rule.name);
  // The members do not move the mark of a retired name.
  if (rule.kind !== 'time' || keepMs === undefined || table.covers(rule.name)) return rule;
  const overdueMs = nowMs - keepMs - stepOf(keepMs) - rule.before;
  return { ...rule, keepMs, ...(overdueMs > MARK_LAG_MS_MAX && { overdueMs }) };
}
