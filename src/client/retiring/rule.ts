import { BadInputError } from '../../common/contract/errors.ts';
import type { Retirement } from '../../common/contract/retirement.ts';
import { asSender, parseRetirement, SENDER_LENGTH_MAX } from '../../common/contract/retirement.ts';
import type { RetireOptions } from '../options.ts';

/** A month that every time mark covers. */
export const LONG_AGO = '1970-01';

/** A rule of retirement, and the body of the request for it. */
export interface AskedRule {
  readonly rule: Retirement;
  readonly body: object;
  readonly by: string | undefined;
}

/**
 * Reads the arguments of `retire`. A call without a mark retires the whole name, so nothing that the caller may have
 * meant as a mark is ignored.
 * @throws BadInputError
 */
export function ruleOf(name: string, options: RetireOptions): AskedRule {
  if (!isPlain(options)) throw badInput('The options must be a plain object, such as { before } or { keep }.');
  const { dryRun, by, signal: _signal, timeoutMs: _timeoutMs, ...mark } = options;
  if (dryRun !== undefined && typeof dryRun !== 'boolean') throw badInput('The option dryRun must be true or false.');
  if (by !== undefined && (typeof by !== 'string' || by === '' || by !== asSender(by))) {
    throw badInput(
      `The option by must be 1 to ${SENDER_LENGTH_MAX} printable ASCII characters, without spaces around them.`,
    );
  }
  const body = mark.before instanceof Date ? { ...mark, before: mark.before.toJSON() ?? 'Invalid Date' } : mark;
  const rule = parseRetirement(name, body);
  if (typeof rule === 'string') throw badInput(rule);
  return { rule, body, by };
}

/** Returns whether a rule sets or moves a time mark. One that comes with its form only copies a mark from elsewhere. */
export function setsTimeMark(rule: Retirement): boolean {
  return rule.kind === 'keep' ? rule.keepMs !== null : rule.kind === 'time' && rule.isStrict === undefined;
}

/** Returns false for a `Date`, a `Map`, a promise and other objects whose own fields do not show what they hold. */
function isPlain(options: object | null): boolean {
  if (options === null || Object.getOwnPropertyNames(options).length !== Object.keys(options).length) return false;
  const prototype: object | null = Object.getPrototypeOf(options);
  // Some test runners have another `Object.prototype`.
  return prototype === null || Object.hasOwn(prototype, 'isPrototypeOf');
}

function badInput(problem: string): BadInputError {
  return new BadInputError(`${problem} Nothing was retired.`);
}
