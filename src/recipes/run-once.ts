import { type CallOptions, type Decided, RefusedError, type Registers, SteleError } from '../index.ts';
import { assertFunction, assertText } from './arguments.ts';
import { bytesAs, classInOpId, classOfBytes, opIdWith } from './bytes.ts';
import { clientOf, isOutageLasting, snapshotOf, untyped } from './doubles.ts';
import { foreignValue } from './foreign-value.ts';
import { tracked } from './in-progress.ts';
import { start } from './job-start.ts';
import { afterEffect, reasonOf, repeated } from './outages.ts';
import { sentenceOfLoss, snapshotOfResult, whyNeverWritten } from './results.ts';
import { retirementIn } from './retired.ts';

/** The value of `<job>.ended`. `result` is missing if the job has none. */
type Ending = { readonly result?: unknown } | { readonly error: string };

/** The end of a job. Its worker already has the bytes of the result, and must not depend on another read. */
interface End {
  readonly decided: Decided;
  readonly bytes?: Uint8Array | undefined;
}

/** Repeats a write through an outage. */
type Persist = <Outcome>(write: () => Promise<Outcome>) => Promise<Outcome>;

/** The time for which the worker's call waits out an outage: the default lease of `runIdempotent`. */
const OUTAGE_WAIT_MS = 30_000;

/**
 * Runs a job at most once. The first caller runs it, and the others wait for its result or error. If that caller dies,
 * the job is not run again. After an `UnknownOutcomeError`, call again in the same process.
 *
 * The registers are `<job>.started`, with the name of the worker, and `<job>.ended`. A result that is bytes is in
 * `<job>.ended.bytes`.
 *
 * If the worker dies, the other callers time out. To give up such a job, write `{ error: 'given up' }` to
 * `<job>.ended`. If the worker is still alive, it gets that error too.
 *
 * A worker keeps trying to write the end for as long as its connection is open. Its call waits 30 seconds for that,
 * or about three on registers in memory. Disposing of the registers waits for a job until it is 30 seconds old.
 * @param worker the name of the worker, for the investigation of a job that does not end.
 * @param work Its result is JSON or bytes. Every call gets the stored form, in which a `Date` is text.
 * @param options `timeoutMs` applies to each step: the start, the wait for the end, and each try to write the end.
 * `signal` ends the first two, and the worker's wait after the present try. It stops neither the job nor the tries.
 * @throws UnknownOutcomeError if the start of the job is unknown: this call did not run it. Call again in this process,
 * because maybe no other can. If the error names `<job>.ended`, the job did run.
 * @throws RefusedError if the start is refused, or if NATS denies the end. Then its message says that the job ran.
 * @throws RetiredError if the job is retired. It never runs again.
 * @throws ValueError if `<job>.ended` has a value that is not the end of a job.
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
  if (!(await start(registers, job, worker, options))) {
    const decided = await registers.waitFor(ended, { timeoutMs, signal });
    return (await resultIn(registers, { decided }, { timeoutMs })) as Result;
  }
  return (await tracked(registers, runOnce, OUTAGE_WAIT_MS, () => run(registers, ended, work, options))) as Result;
}

/** Runs a job that this call has started, and writes its end. */
async function run(registers: Registers, ended: string, work: () => Promise<unknown>, options: CallOptions) {
  const { timeoutMs, signal } = options;
  const ending = await Promise.resolve().then(work).then(endingOf).catch(failureOf);
  try {
    const isCutShort = () => signal?.aborted || isOutageLasting(registers);
    const end = await throughOutage(isCutShort, (persist) =>
      writeEnd(registers, ended, ending, { timeoutMs }, persist),
    );
    return await resultIn(registers, end, { timeoutMs });
  } catch (error) {
    throw afterEffect(error, `The job ran, and is not run again, but its end may not be in ${ended} yet.`);
  }
}

/** Waits for writes that are repeated. They go on after the wait has ended, because nobody else can end the job. */
function throughOutage(isCutShort: () => boolean, task: (persist: Persist) => Promise<End>): Promise<End> {
  const untilMs = performance.now() + OUTAGE_WAIT_MS;
  const isAwaited = () => !isCutShort() && performance.now() < untilMs;
  return new Promise((resolve, reject) => {
    const goOn = (_: number, error: unknown) => {
      if (!isAwaited()) reject(error);
      return true;
    };
    task((write) => repeated(write, goOn, isAwaited)).then(resolve, reject);
  });
}

/** Writes the end of a job, or an error that says why its result cannot be kept. */
async function writeEnd(
  registers: Registers,
  name: string,
  ending: Ending,
  given: CallOptions,
  persist: Persist,
): Promise<End> {
  const kept = 'result' in ending ? await keepBytes(registers, name, ending.result, given, persist) : undefined;
  const write = async (to: Registers, value: unknown) => {
    // The class in the operation id sends readers to the bytes.
    const options = () => (kept === undefined ? given : { ...given, opId: opIdWith(kept.bytesClass) });
    return { decided: await persist(() => to.write(name, value, options())), bytes: kept?.bytes };
  };
  try {
    return await write(registers, await snapshotOfResult(registers, name, ending));
  } catch (error) {
    if (!isFinal(error)) throw error;
    // The others must not wait for a result that will never be written.
    const why = whyNeverWritten(error) ?? (RefusedError.is(error) ? reasonOf(error).replace(/\.$/, '') : undefined);
    return await write(untyped(registers), why === undefined ? failureOf(error) : lossOf(why));
  }
}

/**
 * Writes a result that is bytes to a register of its own. The stored ending is always JSON.
 * @returns the bytes and their class; undefined if none were written.
 */
async function keepBytes(registers: Registers, ended: string, result: unknown, given: CallOptions, persist: Persist) {
  const bytesClass = classOfBytes(result);
  if (bytesClass === undefined || clientOf(registers) === undefined) return undefined;
  const name = `${ended}.bytes`;
  try {
    const value = await snapshotOf(registers, name, result);
    const write = () => registers.write(name, value, { ...given, opId: opIdWith(bytesClass) });
    const { winner, bytes } = await persist(write);
    // The winner may be an earlier try.
    return classInOpId(winner) === bytesClass ? { bytesClass, bytes } : undefined;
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
  return result === undefined ? {} : { result };
}

const lossOf = (why: string) => ({ error: `The job ran, and is not run again. ${sentenceOfLoss(why)}` });

/** Always has a string as the message: JSON would leave out an undefined one, and the job would count as done. */
function failureOf(error: unknown): { readonly error: string } {
  const message: unknown = Object(error) === error ? Object(error).message : String(error);
  return { error: typeof message === 'string' ? message : 'The job failed, and its error has no message.' };
}

async function resultIn(registers: Registers, end: End, options: CallOptions): Promise<unknown> {
  const { name, value, winner } = end.decided;
  const bytesClass = classInOpId(winner);
  const bytes = bytesClass && (end.bytes ?? (await registers.readBytes(`${name}.bytes`, options)));
  if (bytesClass !== undefined && bytes !== undefined) return bytesAs(bytesClass, bytes);
  if (!isEnding(value)) throw foreignValue(end.decided, 'the end of a job, such as {"error":"given up"}');
  if ('error' in value) throw new Error(value.error);
  return value.result;
}

function isEnding(value: unknown): value is Ending {
  if (typeof value !== 'object' || value === null || Symbol.iterator in value) return false;
  return 'error' in value || 'result' in value || Object.keys(value).length === 0;
}
