import { BadInputError, type CallOptions } from '../index.ts';

/* Programs without types, and values from databases, reach the recipes too. */

/** @throws BadInputError unless the argument is a whole number from 0, small enough to count on from. */
export function assertCount(what: string, value: unknown): void {
  if (Number.isSafeInteger(value) && Number(value) >= 0 && value !== Number.MAX_SAFE_INTEGER) return;
  refuse(what, value, 'a whole number from 0');
}

/** @throws BadInputError unless the argument is text. In the name of a register, anything else would become text. */
export function assertText(what: string, value: unknown): void {
  if (typeof value !== 'string') refuse(what, value, 'a string');
}

/** The texts that a missing value turns into. */
const UNSET = new Set(['', 'undefined', 'null', 'NaN', '[object Object]', '[object Promise]']);

/**
 * Checks an owner, a candidate or a caller. Everybody with the same one counts as one.
 * @throws BadInputError unless it is text or a number, which callers can compare with `===`, and is not a missing value.
 */
export function assertId(what: string, value: unknown): void {
  if (typeof value !== 'number') assertText(what, value);
  if (!UNSET.has(String(value).trim())) return;
  refuse(what, value, 'an id of its own, because everybody with such a missing value would count as one');
}

/** @throws BadInputError unless the argument is a function. */
export function assertFunction(what: string, value: unknown): void {
  if (typeof value !== 'function') refuse(what, value, 'a function');
}

/** @throws BadInputError unless the argument is an object whose `signal`, if it has one, is an AbortSignal. */
export function assertOptions(options: CallOptions): void {
  if (Object(options) !== options) refuse('The argument options', options, 'an object such as { signal }');
  const { signal } = options;
  if (signal !== undefined && typeof signal?.throwIfAborted !== 'function') {
    refuse('The option signal', signal, 'an AbortSignal');
  }
}

/** @throws BadInputError always. */
export function refuse(what: string, value: unknown, expected: string): never {
  throw new BadInputError(`${what} is ${shown(value)}. It must be ${expected}. Nothing was sent.`);
}

function shown(value: unknown): string {
  if (typeof value === 'string') return `the string ${JSON.stringify(value)}`;
  if (value === undefined || value === null || typeof value === 'number') return String(value);
  return value instanceof Promise ? 'a promise' : `of type ${typeof value}`;
}
