import type { Scenario } from './scenario.ts';
import { CHOOSING } from './scenarios/choosing.ts';
import { FAILING } from './scenarios/failing.ts';
import { VOTING } from './scenarios/voting.ts';

/** The guided tour. */
export const CHAPTERS: readonly { readonly title: string; readonly scenarios: readonly Scenario[] }[] = [
  { title: 'One value is decided', scenarios: CHOOSING },
  { title: 'Something fails', scenarios: FAILING },
  { title: 'Who is a member', scenarios: VOTING },
];

export const SCENARIOS: readonly Scenario[] = CHAPTERS.flatMap(({ scenarios }) => scenarios);
