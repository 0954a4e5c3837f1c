import { type Attempt, NO_ANSWER } from '../client/requests/attempt.ts';
import { Requester } from '../client/requests/requester.ts';
import { backoffMs } from '../common/timing/pauses.ts';
import { sleep } from './real-time.ts';

const PAUSE_MS_MIN = 25;
const PAUSE_MS_MAX = 500;

/**
 * Repeats a request that the members gave up or refused on a busy machine, within the time of its attempt. The client
 * would do so after a pause, but under fake timers that pause never ends.
 */
export class PatientRequester extends Requester {
  /** False while the test has taken the majority away, and so expects the members to give up. */
  hasMajority = true;

  override async attempt(...[subject, payload, options, form]: Parameters<Requester['attempt']>): Promise<Attempt> {
    const endMs = performance.now() + options.timeoutMs;
    let last = await super.attempt(subject, payload, options, form);
    let doubt: Attempt | undefined;
    for (let repeats = 0; this.hasMajority && isTooBusy(last); repeats += 1) {
      const pauseMs = backoffMs(repeats, PAUSE_MS_MIN, PAUSE_MS_MAX);
      const timeoutMs = endMs - performance.now() - pauseMs;
      if (timeoutMs < pauseMs) break;
      if (last.type === 'in-doubt') doubt = last;
      await sleep(pauseMs);
      last = await super.attempt(subject, payload, { ...options, timeoutMs }, form);
    }
    // A refusal does not settle an earlier request.
    return last.type === 'answered' ? last : (doubt ?? last);
  }
}

function isTooBusy(attempt: Attempt): boolean {
  return 'failure' in attempt && attempt.failure.isTransient && attempt.failure.reason !== NO_ANSWER;
}
