import { UnavailableError } from '../../common/contract/errors.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { sleep } from '../../common/timing/timers.ts';
import { apiErrorOf, WITHOUT_MAJORITY } from './context.ts';

/** Enough for JetStream to elect another leader, and for a slow link to deliver the answers that were given up. */
const PATIENCE_MS = 60_000;
const PAUSE_MS = 250;
const UNAVAILABLE = 503;

/**
 * Repeats a request that only reads, while JetStream gives no answer.
 * @throws UnavailableError if that lasts for a minute.
 */
export async function untilAnswered<Answer>(ask: () => Promise<Answer>): Promise<Answer> {
  for (const endMs = performance.now() + PATIENCE_MS; ; await sleep(PAUSE_MS)) {
    try {
      return await ask();
    } catch (error) {
      if (!isPassing(error)) throw error;
      if (performance.now() >= endMs) {
        throw new UnavailableError(`JetStream did not answer for ${PATIENCE_MS / 1_000} s. ${WITHOUT_MAJORITY}`, error);
      }
    }
  }
}

function isPassing(error: unknown): boolean {
  return ['timeout', 'no-responders'].includes(natsFaultOf(error)) || apiErrorOf(error)?.code === UNAVAILABLE;
}
