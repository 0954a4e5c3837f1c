import { problemWithPattern } from '../../common/contract/patterns.ts';
import type { Retirement } from '../../common/contract/retirement.ts';
import type { RetirePreview } from '../outcomes.ts';
import type { Outlook } from './request.ts';
import { Survey } from './survey.ts';
import { dangerOf, warningsOf } from './warnings.ts';

/** Counts the decided registers that a rule covers, by the clock of this machine, and says what looks wrong. */
export async function previewOf(
  rule: Retirement,
  outlook: Outlook,
  list: (pattern: string) => AsyncIterable<string>,
): Promise<RetirePreview> {
  const survey = new Survey(rule, outlook.mark, Date.now());
  for (const pattern of patternsOf(rule)) for await (const name of list(pattern)) survey.add(name);
  const { covered, examples } = survey;
  const warnings = warningsOf(rule, survey, outlook);
  const danger = dangerOf(rule, survey);
  return { covered, examples, ...(warnings.length > 0 && { warnings }), ...(danger !== undefined && { danger }) };
}

function patternsOf({ kind, name }: Retirement): readonly string[] {
  // The longest names have no room for names below them.
  const below = problemWithPattern(`${name}.>`) === undefined ? [`${name}.>`] : [];
  return kind === 'name' ? [name, ...below] : below;
}
