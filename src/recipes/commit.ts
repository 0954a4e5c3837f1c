import { type Registers, WaitTimeoutError } from '../index.ts';
import { assertCount, refuse } from './arguments.ts';

/** The outcome of a transaction, the same for all participants. */
export type Fate = 'committed' | 'aborted';

/**
 * Ends a transaction of several services. Aborts it if `prepared` rejects, or gives `false`, a `Response` that is not
 * `ok` or a rejection of `allSettled`. Any other value commits it. A transaction that was already aborted stays
 * aborted.
 *
 * It does not prepare or undo anything. Each service must save its part before it reports that it is prepared, and keep
 * the part and its locks until it knows the outcome. The parts do not become visible at the same time.
 * @param prepared resolves once all have prepared. It aborts if it rejects, or if it gives `false`, a `Response` that is
 * not `ok`, or a rejection of `Promise.allSettled`, alone or in an array. Any other value commits.
 * @throws the errors of `Registers.write`. The parts stay prepared, also after a RefusedError: call again, or call
 * `fateOf`.
 * @example
 * const fate = await commit(registers, 'transfers.17', Promise.all([debit.prepare(), credit.prepare()]));
 */
export async function commit(registers: Registers, transaction: string, prepared: Promise<unknown>): Promise<Fate> {
  if (typeof prepared?.then !== 'function')
    refuse('The argument prepared', prepared, 'a promise, such as of Promise.all');
  const isAborted = await prepared.then(isRefusal, () => true);
  return fateIn((await registers.write(transaction, isAborted ? 'aborted' : 'committed')).value);
}

/** Returns whether an answer says no, or has such an answer in it. */
function isRefusal(answer: unknown): boolean {
  if (Array.isArray(answer)) return answer.some(isRefusal);
  // These are the forms of `Promise.allSettled` and `fetch`.
  const { status, value, ok } = Object(answer);
  return answer === false || ok === false || status === 'rejected' || (status === 'fulfilled' && isRefusal(value));
}

/**
 * Returns the outcome of a transaction to a service that has prepared its part. If the coordinator does not end the
 * transaction in time, this aborts it.
 * @param patienceMs the time for the coordinator. If it is too short, transactions are aborted that would have been
 * committed.
 * @throws the errors of `Registers.waitFor` and `Registers.write`, except WaitTimeoutError. Keep the part, and call
 * again.
 */
export async function fateOf(registers: Registers, transaction: string, patienceMs: number): Promise<Fate> {
  assertCount('The argument patienceMs', patienceMs);
  try {
    return fateIn((await registers.waitFor(transaction, { timeoutMs: patienceMs })).value);
  } catch (error) {
    if (!WaitTimeoutError.is(error)) throw error;
    return fateIn((await registers.write(transaction, 'aborted')).value);
  }
}

/** Counts any foreign value as `aborted`. All participants read the same value, so they still agree. */
const fateIn = (value: unknown): Fate => (value === 'committed' ? 'committed' : 'aborted');
