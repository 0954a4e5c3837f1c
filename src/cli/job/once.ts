import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RegisterClient } from '../../client/index.ts';
import { BadInputError } from '../../common/contract/errors.ts';
import { InProgressError, KeyReusedError } from '../../recipes/idempotent/errors.ts';
import type { IdempotentRun } from '../../recipes/idempotent/options.ts';
import { runIdempotent } from '../../recipes/idempotent/run.ts';
import { mayPass } from '../../recipes/lead/persist.ts';
import { sentenceOf } from '../failure.ts';
import { say } from '../output.ts';
import { exitCodeOfEnding, type Job } from './job.ts';
import { type KeyedJobFlags, TIMER_MS_MAX } from './job-command.ts';

/** It is hashed with each key, so it can never change. */
const CALLER = 'stele once';
const RETRY_MS = 500;
/** The time that a call gets after a signal: to release a key that it is just claiming, or to record a run. */
const GRACE_MS = { waiting: 300, started: 5_000 } as const;

/** Ends an attempt without a result, which frees the key. */
class UnfinishedError extends Error {}

/** Returns the exit code that a key has, after running the command if that falls to this process. */
export async function runOnceFor(
  key: string,
  registers: RegisterClient,
  job: Job,
  flags: KeyedJobFlags,
): Promise<number> {
  try {
    return await Promise.race([standBy(key, registers, job, flags), giveUpAfterSignal(job)]);
  } catch (error) {
    if (KeyReusedError.is(error)) {
      throw new BadInputError('This key was used for another command, so this one was not started. Use another key.');
    }
    if (job.ending === undefined) throw error;
    const why = error instanceof UnfinishedError || error === job.signal.reason ? '' : ` ${sentenceOf(error)}`;
    say(`stele: no exit code is known to be stored, so another call may run the command.${why}`);
    return exitCodeOfEnding(job.ending);
  }
}

/** Calls until the key has an exit code. After a run, the next call stores what an outage has kept from being stored. */
async function standBy(key: string, registers: RegisterClient, job: Job, flags: KeyedJobFlags): Promise<number> {
  const endMs = performance.now() + (flags.wait ?? Number.POSITIVE_INFINITY);
  for (let hasWarned = false; ; await sleep(RETRY_MS)) {
    job.signal.throwIfAborted();
    try {
      return await call(key, registers, job, flags, endMs);
    } catch (error) {
      const hasRun = job.ending !== undefined;
      if (!mayPass(error) || (!hasRun && performance.now() >= endMs)) throw error;
      if (hasWarned || InProgressError.is(error)) continue;
      say(`stele: the members do not answer, and stele keeps trying. ${sentenceOf(error)}`);
      hasWarned = true;
    }
  }
}

async function call(
  key: string,
  registers: RegisterClient,
  job: Job,
  flags: KeyedJobFlags,
  endMs: number,
): Promise<number> {
  const { scope, keep, lease: leaseMs } = flags;
  const waitMs = Math.min(TIMER_MS_MAX, Math.max(0, Math.ceil(endMs - performance.now())));
  const settings = { scope, keep, waitMs, leaseMs, leaseMsMax: TIMER_MS_MAX, releaseOnError: true };
  const options = { ...settings, caller: CALLER, key, payload: job.command };
  const { result, isReplay } = await runIdempotent(registers, options, (run) => attempt(job, run));
  // Cron sends a mail for any output.
  if (isReplay && (result.exitCode !== 0 || process.stderr.isTTY)) {
    say(`stele: the command has run for this key, and its exit code was ${result.exitCode}.`);
  }
  return result.exitCode;
}

/** Runs the command, unless this process has done so. Only an exit code of its own choice counts as its result. */
async function attempt(job: Job, { attempt: token, signal }: IdempotentRun): Promise<{ exitCode: number }> {
  if (job.ending === undefined) {
    await job.run(token, signal).catch((error: unknown) => {
      throw error === signal.reason ? new InProgressError('The key has no exit code yet. Call again.') : error;
    });
  }
  const { ending, stoppedBy } = job;
  if (ending?.type !== 'exited' || (ending.exitCode !== 0 && stoppedBy !== undefined)) throw new UnfinishedError();
  return { exitCode: ending.exitCode };
}

async function giveUpAfterSignal(job: Job): Promise<never> {
  if (!job.signal.aborted) await once(job.signal, 'abort');
  await sleep(job.hasStarted ? GRACE_MS.started : GRACE_MS.waiting);
  throw job.signal.reason;
}
