import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { BadInputError, NoStoreError, StoreLockedError } from '../common/contract/errors.ts';
import { sentenceOf } from './failure.ts';

const PAUSE_MS = 500;
/** The time for other tasks of a booting machine: mounting a volume, writing a key, freeing a port. */
const PATIENCE_MS = 20_000;
/** The time for another process to release the store. `stele verify` reads thirty million registers in it. */
const OTHERS_PATIENCE_MS = 60_000;

/**
 * The error for input that becomes valid when something else on this machine is ready, such as a file that is not
 * written yet.
 */
export class NotReadyError extends BadInputError {
  override readonly isRetryable = true;
}

/**
 * Runs a step of the start of a member, and repeats it for a while if the failure may be temporary.
 * @throws the last failure, or the reason of `signal` once that is aborted.
 */
export async function patiently<Result>(
  log: Logger,
  signal: AbortSignal,
  step: () => Result | Promise<Result>,
): Promise<Result> {
  const startedMs = performance.now();
  for (let tries = 0; ; tries += 1) {
    try {
      return await step();
    } catch (error) {
      const patienceMs = patienceWith(error);
      if (performance.now() - startedMs >= patienceMs) throw error;
      const tryingOn = `This may be temporary, so the member retries for ${patienceMs / 1_000} seconds`;
      if (tries === 0) log.warn(`${tryingOn}: ${sentenceOf(error)}`);
    }
    await sleep(PAUSE_MS, undefined, { signal }).catch(() => undefined);
    signal.throwIfAborted();
  }
}

function patienceWith(error: unknown): number {
  if (error instanceof StoreLockedError) return OTHERS_PATIENCE_MS;
  return error instanceof NotReadyError || error instanceof NoStoreError ? PATIENCE_MS : 0;
}
