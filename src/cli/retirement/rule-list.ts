import { isWithin } from '../../common/contract/names.ts';
import { coverOf } from '../../common/contract/retirement.ts';
import { JOURNAL_START } from '../../common/formats/journal.ts';
import type { Source } from '../../node/follow/source.ts';
import { stepOf } from '../../protocol/marks.ts';
import type { Retired, Retirement, RuleOfKind } from '../../protocol/retirement.ts';
import { decodeEntry, entriesAfter } from '../../protocol/retirement-log.ts';
import { MARK_LAG_MS_MAX } from '../status/report.ts';

/** The most moves of a mark that are searched for the one that retired a name. */
const EARLIER_ENTRIES_MAX = 256;

/** A rule that is in force. A time mark that the members move has `keepMs`, and `overdueMs` if it is late. */
export type ListedRule = RuleOfKind<'name' | 'number' | 'time'> & {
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

/**
 * Lists the rules of a table.
 * @param name keeps only the rules for this name or for names below it, and those that cover it.
 */
export function listRules(table: Retired, nowMs: number, name?: string): RuleList {
  const concerns = (rule: Retirement) => name === undefined || isWithin(name, rule.name) || covers(rule, name);
  const rules: ListedRule[] = [];
  for (const group of table.groups(0)) {
    const keep = group.find((rule) => rule.kind === 'keep');
    for (const rule of group) if (rule.kind !== 'keep' && concerns(rule)) rules.push(withKeep(rule, keep, nowMs));
  }
  rules.sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
  const latest = rules.reduce((last, { entry = 0 }) => Math.max(last, entry), name === undefined ? table.entries : 0);
  if (name === undefined) return { rules, entries: latest };
  // Once a name is retired, later entries erase nothing more of it.
  const retiring = rules.filter((rule) => covers(rule, name)).map(({ entry = latest }) => entry);
  return { rules, entries: Math.min(latest, ...retiring), isRetired: table.covers(name) };
}

/**
 * Lowers the entries that a retired name needs, if its mark has moved on since. Otherwise a name would count as erased
 * only at the moments when the stores have caught up with the last move. It reads one page of the log.
 */
export async function withEarlierMoves(list: RuleList, name: string, source: Source): Promise<RuleList> {
  const { entries, isRetired, rules } = list;
  if (!isRetired || entries <= 1 || rules.every(({ kind }) => kind === 'name')) return list;
  // The latest come first, because a page may not have room for all.
  const names = entriesAfter(Math.max(0, entries - 1 - EARLIER_ENTRIES_MAX), entries - 1).reverse();
  const { registers } = await source({ type: 'pull', after: JOURNAL_START, withProposals: true, names });
  const first = registers.findLast(
    ({ decided, accepted }) =>
      decided && accepted && decodeEntry(accepted.proposal.value).some((rule) => covers(rule, name)),
  );
  return first === undefined ? list : { ...list, entries: entries - 1 - names.indexOf(first.name) };
}

function covers(rule: Retirement, name: string): boolean {
  return rule.kind !== 'keep' && isWithin(rule.name, name) && coverOf(rule, 0)(name);
}

function withKeep(rule: ListedRule, keep: RuleOfKind<'keep'> | undefined, nowMs: number): ListedRule {
  if (rule.kind !== 'time' || keep === undefined || keep.keepMs === null) return rule;
  const { keepMs, made } = keep;
  const overdueMs = nowMs - keepMs - stepOf(keepMs) - rule.before;
  const isLater = made !== undefined && made.atMs > (rule.made?.atMs ?? 0);
  return { ...rule, ...(isLater && { made }), keepMs, ...(overdueMs > MARK_LAG_MS_MAX && { overdueMs }) };
}
