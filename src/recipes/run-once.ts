import { type CallOptions, type Decided, type Registers, SteleError } from '../index.ts';
import { assertFunction, assertText } from './arguments.ts';
import { bytesAs, classInOpId, classOfBytes, opIdWith } from './bytes.ts';
import { clientOf, snapshotOf, untyped } from './doubles.ts';
import { sentenceOfLoss, whyNeverWritten, withPlainZeros } from './results.ts';
import { retirementIn } from './retired.ts';

/** The value of `<job>.ended`. `result` is missing if the job has none. */
type Ending = { readonly result?: unknown } | { readonly error: string };

/**
 * Runs a job at most once. The first caller runs it. The others wait for its result, or get an error with the message
 * of its error. The registers are `<job>.started`, with the name of the worker, and `<job>.ended`. A result
 * that is bytes is in `<job>.ended.bytes`.
 *
 * If the worker dies, the job is not run again, and the other callers time out. To give up such a job, write
 * `{ error: 'given up' }` to `<job>.ended`. If the worker is still alive, it gets that error too.
 * @param worker the name of the worker, for the investigation of a job that does not end.
 * @param work Its result is JSON or bytes. Every call gets the stored form, in which a `Date` is text.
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
  const decided =
    outcome === 'lost'
      ? await registers.waitFor(ended, { timeoutMs, signal })
      : await end(registers, ended, await Promise.resolve().then(work).then(endingOf).catch(failureOf), { timeoutMs });
  return (await resultIn(registers, decided, { timeoutMs })) as Result;
}

/** Writes the end of a job, or an error that says why its result cannot be kept. */
async function end(registers: Registers, name: string, ending: Ending, given: CallOptions): Promise<Decided> {
  const opId = 'result' in ending ? await keepBytes(registers, name, ending.result, given) : undefined;
  const options = opId === undefined ? given : { ...given, opId };
  try {
    return await registers.write(name, await snapshotOf(registers, name, ending), options);
  } catch (error) {
    if (!isFinal(error)) throw error;
    // The others must not wait for a result that will never be written.
    const why = whyNeverWritten(error);
    return await untyped(registers).write(name, why === undefined ? failureOf(error) : lossOf(why), options);
  }
}

/**
 * Writes a result that is bytes to a register of its own. The ending stays JSON, because releases before 0.5.0 read it.
 * @returns the operation id for the ending, which sends readers to the bytes; undefined if none were written.
 */
async function keepBytes(registers: Registers, ended: string, result: unknown, options: CallOptions) {
  const bytesClass = classOfBytes(result);
  if (bytesClass === undefined || clientOf(registers) === undefined) return undefined;
  try {
    const { outcome } = await registers.write(`${ended}.bytes`, result, options);
    return outcome === 'won' ? opIdWith(bytesClass) : undefined;
  } catch (error) {
    if (!isFinal(error)) throw error;
    return undefined;
  }
}

/** Returns whether a write would fail in the same way later, although its job is not retired. */
function isFinal(error: unknown): boolean {
  return !(SteleError.is(error) && error.isRetryable) && retirementIn(error) === undefined;
}

function endingOf(result: unknown): Ending {
  return result === undefined ? {} : { result: withPlainZeros(result) };
}

const lossOf = (why: string) => ({ error: `The job ran, and is not run again. ${sentenceOfLoss(why)}` });

/** Always has a string as the message: JSON would leave out an undefined one, and the job would count as done. */
function failureOf(error: unknown): { readonly error: string } {
  const message: unknown = Object(error) === error ? Object(error).message : String(error);
  return { error: typeof message === 'string' ? message : 'The job failed, and its error has no message.' };
}

async function resultIn(
  registers: Registers,
  { name, value, winner }: Decided,
  options: CallOptions,
): Promise<unknown> {
  const bytesClass = classInOpId(winner);
  const bytes = bytesClass && (await registers.readBytes(`${name}.bytes`, options));
  if (bytesClass !== undefined && bytes !== undefined) return bytesAs(bytesClass, bytes);
  const ending = value as Ending;
  if ('error' in ending) throw new Error(ending.error);
  return ending.result;
}
