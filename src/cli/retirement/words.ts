import { formOf, showTime, spellKeep } from '../../common/contract/mark-words.ts';
import type { Origin, Retirement } from '../../protocol/retirement.ts';

const CONSEQUENCE =
  'These names can never be written or read again, not even those that were never written.\nTheir values are erased. This cannot be undone.';

/** Explains a rule to the operator who is about to add it. */
export function meaningOf(rule: Retirement, nowMs: number): string {
  const { name } = rule;
  switch (rule.kind) {
    case 'name':
      return `This retires ${name} and all names below it.\n${CONSEQUENCE}`;
    case 'number':
      return `This retires ${name}.${rule.stem}<n> and all names below it, for each number <n> under ${rule.before}.\n${CONSEQUENCE}`;
    case 'time':
      return `This retires ${name}.<t> and all names below it, where <t> is ${formOf(rule)} before ${showTime(rule.before)} (UTC).\n${CONSEQUENCE}`;
    case 'keep':
      if (rule.keepMs === null) return `This stops the mark of ${name}. Retired names stay retired.`;
      return `From now on, this retires ${name}.<t> and all names below it, once <t> is ${formOf(rule)} older than ${spellKeep(rule.keepMs)}.\nAt present, that is before ${showSecond(nowMs - rule.keepMs)} (UTC).\n${CONSEQUENCE}`;
  }
}

/** Formats the time at which a rule was made. */
export function showMade({ atMs }: Origin): string {
  return showSecond(atMs);
}

function showSecond(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/\.\d+Z$/, 'Z');
}
