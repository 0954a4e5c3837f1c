import type { Logger } from 'pino';
import { showTime, spellKeep } from '../../common/contract/mark-words.ts';
import type { RuleReport } from '../../node/retire/rule-reporter.ts';
import type { Retirement } from '../../protocol/retirement.ts';
import { showMade } from './words.ts';

/** Creates a listener that logs each rule of retirement, and its erasure. */
export function logRules(log: Logger): (report: RuleReport) => void {
  return ({ stage, rule: { made, entry, ...rule } }) => {
    const madeAt = made && showMade(made);
    const origin = made === undefined ? '' : `, as requested at ${madeAt} by ${made.by ?? 'an unnamed sender'}`;
    const what = stage === 'applied' ? effectOf(rule) : `has erased from its store the retired ${extentOf(rule)}`;
    log.info({ retirement: stage, rule, entry, madeAt, by: made?.by }, `${what}${origin}`);
  };
}

function effectOf(rule: Retirement): string {
  if (rule.kind !== 'keep') return `has retired ${extentOf(rule)}`;
  const { name, keepMs } = rule;
  return keepMs === null ? `stops the mark of ${name}` : `retires names below ${name} after ${spellKeep(keepMs)}`;
}

function extentOf(rule: Retirement): string {
  if (rule.kind === 'number') return `names below ${rule.name} before ${rule.stem}${rule.before}`;
  if (rule.kind === 'time') return `names below ${rule.name} before ${showTime(rule.before)}`;
  return `${rule.name} and all names below it`;
}
