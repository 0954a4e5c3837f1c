import { type Registers, WaitTimeoutError } from '../index.ts';
import { assertCount, refuse } from './arguments.ts';
import { warnOnce } from './warnings.ts';

/** The outcome of a transaction, the same for all participants. */
export type Fate = 'committed' | 'aborted';

/**
 * Ends a transaction of several services. Commits it once all of them have prepared, or aborts it if one failed to. A
 * transaction that was already aborted stays aborted.
 *
 * It does not prepare or undo anything. Each service must save its part before it reports that it is prepared, and keep
 * the part and its locks until it knows the outcome. The parts do not become visible at the same time.
 * @param prepared resolves once all have prepared, and rejects if one has failed to. Any value commits, even `false`.
 * @throws the errors of `Registers.write`. The parts stay prepared, also after a RefusedError: call again, or call
 * `fateOf`.
 * @example
 * const fate = await commit(registers, 'transfers.17', Promise.all([debit.prepare(), credit.prepare()]));
 */
export async function commit(registers: Registers, transaction: string, prepared: Promise<unknown>): Promise<Fate> {
  if (typeof prepared?.then !== 'function')
    refuse('The argument prepared', prepared, 'a promise, such as of Promise.all');
  const wish = await prepared.then(
    (answers) => {
      warnOfRefusals(answers);
      return 'committed';
    },
    () => 'aborted',
  );
  return fateIn((await registers.write(transaction, wish)).value);
}

/** Warns of answers that look like a no. They do not abort, because a program may mean something else by them. */
function warnOfRefusals(answers: unknown): void {
  const refusal = [answers].flat().map(refusalIn).find(Boolean);
  if (refusal === undefined) return;
  warnOnce(`commit() got the answer ${refusal}, and counts it as prepared. To abort, let the promise reject.`);
}

function refusalIn(answer: unknown): string | undefined {
  if (answer === false) return 'false';
  // These are the forms of `Promise.allSettled` and `fetch`.
  const { status, ok } = Object(answer);
  if (status === 'rejected') return "{ status: 'rejected' }";
  return ok === false ? '{ ok: false }' : undefined;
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
