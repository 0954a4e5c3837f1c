import { BadInputError, RefusedError, type Registers } from '../index.ts';
import { clientOf, snapshotOf } from './doubles.ts';

/**
 * Takes a result as it is now, in a form to pass to `write`. Its work has run, so what `write` refuses gets a second try
 * in the form of `JSON.stringify`, as far as that loses no data: `-0` becomes `0`, `undefined` in an array becomes
 * `null`, and symbol keys are left out.
 * @throws BadInputError if `write` would refuse that form too.
 */
export async function snapshotOfResult(registers: Registers, name: string, result: unknown): Promise<unknown> {
  const relaxed = () => snapshotOf(registers, name, relaxedOf(result));
  // A double cannot say whether it would refuse a value.
  return await (clientOf(registers) === undefined ? relaxed() : snapshotOf(registers, name, result).catch(relaxed));
}

/** Returns the result with 0 for -0, with null for `undefined` in an array, and without symbol keys. */
function relaxedOf(result: unknown): unknown {
  try {
    return relax('', result, new Set());
  } catch {
    return result; // A getter throws, or it is nested too deeply. The write refuses it, and says why.
  }
}

/** Copies only the arrays and ordinary objects that change. */
function relax(key: string, value: unknown, above: Set<unknown>): unknown {
  const given = typeof Object(value).toJSON === 'function' ? Object(value).toJSON(key) : value;
  const isArray = Array.isArray(given);
  if (!isArray && Object.prototype.toString.call(given) !== '[object Object]') return given === 0 ? 0 : value;
  if (above.has(given)) return value;
  above.add(given);
  const members = Object.entries(isArray ? { ...given, ...Array.from(given, (item) => item ?? null) } : given);
  const relaxed = members.map(([name, member]) => [name, relax(name, member, above)] as const);
  above.delete(given);
  const isSame = relaxed.every(([name, member]) => Object.is(member, given[name]));
  if (isSame && Object.getOwnPropertySymbols(given).length === 0) return value;
  const copy = Object.fromEntries(relaxed);
  return isArray ? Object.assign([], copy) : Object.setPrototypeOf(copy, Object.getPrototypeOf(given));
}

/** Describes a result that was lost. */
export function sentenceOfLoss(reason: string): string {
  return `Its result could not be kept: ${reason}.`;
}

/** Returns why a result can never be written; undefined if a retry may succeed, or its register is the cause. */
export function whyNeverWritten(error: unknown): string | undefined {
  if (RefusedError.is(error) && error.status === 413) return 'it is larger than a register can be';
  if (!BadInputError.is(error)) return undefined;
  // The caller's function did run, so "nothing was sent" would mislead. The cause follows it only after a colon.
  return error.message
    .replace(/, so nothing was sent:/, ':')
    .replace(/[.,;:]? (?:so )?nothing was sent.*$/is, '')
    .slice(0, REASON_MAX);
}

/** The reason is stored, and a schema may find thousands of issues. */
const REASON_MAX = 1_000;
