import type { RegisterClient, RetirePreview } from '../../client/index.ts';
import { problemWithPattern } from '../../contract/patterns.ts';
import { coverOf } from '../../contract/retirement.ts';
import type { Retirement } from '../../protocol/retirement.ts';
import { counted, formOf } from './words.ts';

/** The number of names that are examined for the form of a mark. */
const EXAMINED_MAX = 1_000;

/** Formats the count of the covered registers, and their first names. */
export function describePreview({ covered, examples }: RetirePreview): string {
  const others = covered - examples.length;
  return [
    `It covers ${counted(covered, 'register')} now${covered === 0 ? '.' : ':'}`,
    ...examples.map((name) => `  ${name}`),
    ...(others > 0 ? [`  and ${others.toLocaleString('en')} more`] : []),
  ].join('\n');
}

/** Explains why a rule covers no register, because that may be a mistake. */
export async function warningOf(registers: RegisterClient, rule: Retirement): Promise<string> {
  const pattern = `${rule.name}.>`;
  const unused = `No register is called ${rule.name} or is below it, unless it is retired already. Check the spelling.`;
  if (rule.kind === 'name' || problemWithPattern(pattern) !== undefined) return unused;
  const before = Number.POSITIVE_INFINITY;
  const hasForm = coverOf(rule.kind === 'keep' ? { kind: 'time', name: rule.name, before } : { ...rule, before }, 0);
  const none = `The mark covers none of the registers below ${rule.name}`;
  let example: string | undefined;
  for await (const { name } of registers.list(pattern, { limit: EXAMINED_MAX })) {
    if (hasForm(name)) return `${none} yet: ${name}, for example, is not before it.`;
    example ??= name;
  }
  if (example === undefined)
    return `No register is below ${rule.name}, unless it is retired already. Check the spelling.`;
  return `${none}, and will never cover ${example}: the token after ${rule.name} must be ${formOf(rule)}.`;
}
