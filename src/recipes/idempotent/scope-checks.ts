import { LRUCache } from 'lru-cache';
import { RefusedError, type Registers } from '../../index.ts';
import { isRetired } from '../retired.ts';
import { keepMsOf } from './options.ts';

/* The parts that all recipes with a `keep` need to check a scope before its first use. */

/** A month that every time mark covers. */
const LONG_AGO = '1970-01';
const SCOPES_REMEMBERED = 10_000;

/** The uses of scopes that have passed a check, or are being checked, for each client. */
export class ScopeChecks<Result> {
  readonly #checks = new WeakMap<Registers, LRUCache<string, Promise<Result>>>();

  /** Runs a check, unless it is running or has passed. */
  once(registers: Registers, use: string, check: () => Promise<Result>): Promise<Result> {
    // With `max`, each client would reserve the room for all scopes at once.
    const uses = this.#checks.get(registers) ?? new LRUCache({ maxSize: SCOPES_REMEMBERED, sizeCalculation: () => 1 });
    const known = uses.get(use);
    if (known !== undefined) return known;
    const checking = check().catch((error: unknown) => {
      uses.delete(use);
      throw error;
    });
    this.#checks.set(registers, uses.set(use, checking));
    return checking;
  }
}

/** Returns whether a name has a time mark. */
export function hasMark(registers: Registers, name: string): Promise<boolean> {
  return isRetired(registers.read(`${name}.${LONG_AGO}`));
}

/**
 * Returns the error of a request for a rule. If NATS has denied it, the error names the command for an operator.
 * @param what names the code of the caller, which did not run.
 */
export function withAdviceOnRule(error: unknown, what: string, root: string, keep: string): unknown {
  if (!RefusedError.is(error) || error.status !== 403) return error;
  const sentence = `${what} did not run: the option keep needs a rule that this user may not set. Ask an operator to run "stele retire ${root} --keep ${keep}".`;
  return new RefusedError(403, sentence, error);
}

export function isSameKeep(keep: string | undefined, other: string): boolean {
  return keep !== undefined && keepMsOf(keep) === keepMsOf(other);
}

export function described(keep: string | undefined): string {
  return keep === undefined ? 'without keep' : `with keep "${keep}"`;
}
