import { showKeep } from '../../../common/contract/mark-words.ts';
import { problemWithName } from '../../../common/contract/names.ts';
import { type Retirement, Retirements } from '../../../common/contract/retirement.ts';

/*
 * The rules of retirement in an export. A rule is a line with the name and the body of a request to retire it. The line of a
 * strict mark says so. A time without it has the wider meaning.
 */

/** Returns the body of the request that makes a rule. */
export function markOf(rule: Retirement): { readonly before?: string; readonly keep?: string; readonly strict?: true } {
  switch (rule.kind) {
    case 'name':
      return {};
    case 'number':
      return { before: `${rule.stem}${rule.before}` };
    case 'time':
      return { before: new Date(rule.before).toISOString(), ...(rule.isStrict && { strict: true }) };
    case 'keep':
      return { keep: rule.keepMs === null ? 'forever' : showKeep(rule.keepMs) };
  }
}

export function formatRule(rule: Retirement): string {
  return `${JSON.stringify({ retire: rule.name, ...markOf(rule) })}\n`;
}

/**
 * Returns the rules that an export of a pattern has yet to write, and adds them to `written`. A `keep` that the cluster
 * has stopped since is stopped in the export too. Its mark shows that it was this cluster's: the file may also have the
 * rules of other groups.
 */
export function rulesToWrite(rules: Retirements, pattern: string, written: Retirements): readonly Retirement[] {
  const stopped = [...written.keeps.keys()]
    .filter((name) => rules.markOf(name) !== undefined && !rules.keeps.has(name))
    .map((name): Retirement => ({ kind: 'keep', name, keepMs: null }));
  const fresh: Retirement[] = [];
  for (const whole of [...rules.rules(), ...stopped]) {
    const rule = narrowed(whole, pattern.split('.'));
    if (rule === undefined || !changes(written, rule)) continue;
    written.apply([rule]);
    fresh.push(rule);
  }
  return fresh;
}

function changes(rules: Retirements, rule: Retirement): boolean {
  if (rules.covers(rule.name)) return false;
  if (rule.kind === 'keep') return (rules.keeps.get(rule.name) ?? null) !== rule.keepMs;
  if (rule.kind === 'name') return true;
  return rule.before > (rules.markOf(rule.name, rule.kind === 'number' ? rule.stem : undefined) ?? 0);
}

/**
 * Narrows a rule to a pattern, as far as a rule can express that: for `orders.eu.>`, the rule for `orders` becomes one
 * for `orders.eu`. Returns undefined if the rule covers no name that matches.
 */
function narrowed(rule: Retirement, pattern: readonly string[]): Retirement | undefined {
  const tokens = rule.name.split('.');
  for (const [at, token] of tokens.entries()) {
    if (pattern[at] === '>') return rule;
    if (pattern[at] !== '*' && pattern[at] !== token) return undefined;
  }
  const below = pattern.slice(tokens.length);
  if (below.length === 0) return rule.kind === 'name' ? rule : undefined;
  const wildcard = below.findIndex((token) => token === '*' || token === '>');
  if (wildcard === 0) return rule;
  const name = [...tokens, ...(wildcard === -1 ? below : below.slice(0, wildcard))].join('.');
  const table = new Retirements();
  table.apply([rule]);
  return table.covers(name) && problemWithName(name) === undefined ? { kind: 'name', name } : undefined;
}
