import type { Retirement } from '../../protocol/retirement.ts';

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
] as const;

/** Formats a time as `--before` takes it. */
export function showTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace('.000Z', 'Z').replace('T00:00:00Z', '');
}

/** Formats a duration as `--keep` takes it. */
export function showKeep(keepMs: number): string {
  const [unit, unitMs] = UNITS.find(([, unitMs]) => keepMs % unitMs === 0) ?? ['s', 1_000];
  return `${keepMs / unitMs}${unit}`;
}

/** Formats a number with its noun, such as `1,200 registers`. */
export function counted(count: number, noun: string): string {
  return `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;
}

/** Describes the tokens that a mark compares. */
export function formOf(mark: Exclude<Retirement, { kind: 'name' }>): string {
  if (mark.kind !== 'number') return 'a date, a UUIDv7 or a ULID';
  return mark.stem === '' ? 'a number' : `${mark.stem} and a number`;
}

const CONSEQUENCE =
  'These names can never be written or read again, not even those that were never written.\nTheir values are erased. This cannot be undone.';

/** Explains a rule to the operator who is about to add it. */
export function meaningOf(rule: Retirement): string {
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
      return `From now on, this retires ${name}.<t> and all names below it, once <t> is ${formOf(rule)} older than ${showKeep(rule.keepMs)}.\n${CONSEQUENCE}`;
  }
}
