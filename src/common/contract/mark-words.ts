import type { Retirement } from '../../protocol/retirement.ts';

/* The words for marks of retirement that the library and the command line share. */

const UNITS = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
] as const;
const SECOND = ['second', 1_000] as const;

/** Formats a time as `before` takes it. */
export function showTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace('.000Z', 'Z').replace('T00:00:00Z', '');
}

/** Formats a duration as `keep` takes it. */
export function showKeep(keepMs: number): string {
  const [unit, unitMs] = UNITS.find(([, unitMs]) => keepMs % unitMs === 0) ?? SECOND;
  return `${keepMs / unitMs}${unit[0]}`;
}

/** Formats a keep exactly and in words, such as `6 minutes`. */
export function spellKeep(keepMs: number): string {
  const [unit, unitMs] = UNITS.find(([, unitMs]) => keepMs % unitMs === 0) ?? SECOND;
  return counted(keepMs / unitMs, unit);
}

/** Says that the mark of a keep lags, and what follows from that. */
export function describeLag(name: string, lagMs: number): string {
  const [unit, unitMs] = UNITS.find(([, unitMs]) => lagMs >= 2 * unitMs) ?? SECOND;
  const lag = counted(Math.ceil(lagMs / unitMs), unit);
  return `The mark of ${name} lags by ${lag}, and names stay open until it reaches them. It regains one hour in four. To move it at once, retire ${name} before a time.`;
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
