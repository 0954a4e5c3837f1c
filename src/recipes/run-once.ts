import { type CallOptions, type Registers, SteleError } from '../index.ts';
import { assertFunction, assertText } from './arguments.ts';
import { snapshotOf, untyped } from './doubles.ts';
import { sentenceOfLoss, whyNeverWritten, withPlainZeros } from './results.ts';
import { retirementIn } from './retired.ts';

/** The value of `<job>.ended`. `result` is missing if the job has none. */
type Ending<Result> = { readonly result?: Result } | { readonly error: string };

/**
 * Runs a job at most once. The first caller runs it. The others wait for its result, or get an error with the message
 * of its error. The registers are `<job>.started`, with the name of the worker, and `<job>.ended`.
 *
 * If the worker dies, the job is not run again, and the other callers time out. To give up such a job, write
 * `{ error: 'given up' }` to `<job>.ended`. If the worker is still alive, it gets that error too.
 * @param worker the name of the worker, for the investigation of a job that does not end.
 * @param work Every caller gets the stored form of its result, in which a `Date` is text.
 * @param options `timeoutMs` applies to each step: the start, the wait for the end, and the write of the end. `signal`
 * ends the first two, but does not stop the job.
 * @throws UnknownOutcomeError if the start of the job is unknown: this call did not run it, and maybe no other will. If
 * the error names `<job>.ended`, the job did run.
 * @throws RetiredError if the job is retired. It never runs again.
 * @throws WaitTimeoutError if the job did not end in time.
 * @example
 * const { sent } = await runOnce(registers, 'reports.2026-12', hostname(), () => sendReports());
 */
export async function runOnce<Result>(
  registers: Registers,
  job: string,
  worker: string,
  work: () => Promise<Result>,
  options: CallOptions = {},
): Promise<Result> {
  assertText('The name of the job', job);
  assertFunction('The work', work);
  const ended = `${job}.ended`;
  const { timeoutMs, signal } = options;
  const { outcome } = await registers.write(`${job}.started`, worker, options);
  if (outcome === 'lost')
    return resultOf((await registers.waitFor(ended, { timeoutMs, signal })).value as Ending<Result>);
  const end = async (ending: object) =>
    registers.write(ended, await snapshotOf(registers, ended, ending), { timeoutMs });
  const ending = await Promise.resolve().then(work).then(endingOf).catch(failureOf);
  const { value } = await end(ending).catch((error: unknown) => {
    if ((SteleError.is(error) && error.isRetryable) || retirementIn(error) !== undefined) throw error;
    // The result cannot be written, now or later, and the others must not wait for it.
    const why = whyNeverWritten(error);
    return untyped(registers).write(ended, why === undefined ? failureOf(error) : lossOf(why), { timeoutMs });
  });
  return resultOf(value as Ending<Result>);
}

function endingOf(result: unknown): Ending<unknown> {
  return result === undefined ? {} : { result: withPlainZeros(result) };
}

const lossOf = (why: string) => ({ error: `The job ran, and is not run again. ${sentenceOfLoss(why)}` });

/** Always has a string as the message: JSON would leave out an undefined one, and the job would count as done. */
function failureOf(error: unknown): { readonly error: string } {
  const message: unknown = Object(error) === error ? Object(error).message : String(error);
  return { error: typeof message === 'string' ? message : 'The job failed, and its error has no message.' };
}

function resultOf<Result>(ending: Ending<Result>): Result {
  if ('error' in ending) throw new Error(ending.error);
  return ending.result as Result;
}
