import type { Found } from './breadth-first.ts';
import type { Report } from './search.ts';
import { traceOf } from './trace.ts';

const TITLE_WIDTH = 66;

const whole = new Intl.NumberFormat('en');

export function row(title: string, numbers: readonly (string | number)[], verdict: string): string {
  const cells = numbers.map((cell) => (typeof cell === 'number' ? whole.format(cell) : cell).padStart(13));
  return `${title.padEnd(TITLE_WIDTH)}${cells.join('')}   ${verdict}`;
}

const seconds = ({ tookMs }: Found<unknown>): string => (tookMs / 1_000).toFixed(1);

export function configsHeader(): string {
  return row('world', ['states', 'transitions', 'depth', 'seconds'], 'verdict');
}

export function configRow(title: string, found: Found<unknown>): string {
  const { states, transitions, depth } = found;
  return row(title, [states, transitions, depth, seconds(found)], verdictOf(found));
}

function verdictOf({ violation, complete, states }: Found<unknown>): string {
  if (violation !== undefined) return `VIOLATION: ${violation.what}`;
  if (complete) return 'every state searched: no violation';
  return `stopped at ${whole.format(states)} states: no violation in what was searched`;
}

export function controlsHeader(): string {
  return row('control', ['states', 'steps', 'seconds'], 'what was broken');
}

/** @param steps how many steps lead to the violation, if there is one. */
export function controlRow(title: string, found: Found<unknown>, steps: number): string {
  const { states, violation } = found;
  const verdict = violation?.what ?? 'NOTHING: this control survived';
  return row(title, [states, violation === undefined ? '-' : steps, seconds(found)], verdict);
}

/** The shortest way to the violation, a line a step; nothing where there is none. */
export function traceLines({ model, violation }: Report): readonly string[] {
  if (violation === undefined) return [];
  const steps = traceOf(model, violation).map(
    ({ who, does }, index) => `${String(index + 1).padStart(5)}  ${who.padEnd(3)} ${does}`,
  );
  return [...steps, `    ✗  ${violation.what}`];
}

/** Numbers the steps of a story. */
export function numbered(story: readonly string[]): readonly string[] {
  return story.map((line, index) => `${String(index + 1).padStart(5)}  ${line}`);
}
