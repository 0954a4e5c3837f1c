import type { Clock } from '../../ports.ts';
import type { Reply, Request } from '../../protocol/messages.ts';
import { OpenRequests } from '../../timing/open-requests.ts';
import { RecentPeak } from '../../timing/recent-peak.ts';

/*
 * Lengthens the phases of reads and rounds where large values cross a slow link.
 *
 * A phase that times out is repeated, and its answers queue behind those of the last attempt. So once one answer is
 * late, all further ones can be, for good. This measures the answers that arrive after their phase has ended, and
 * allows twice the slowest of them, so that the queue drains. Lost messages and dead members lengthen nothing, because
 * no late answer arrives. If the estimate is too high, a lost message is noticed later.
 */

/** Fewer bytes than this do not fill a link. Their answer was late for another reason. */
const BYTES_MIN = 4_096;
/** A slower answer counts as this slow, so that no phase takes more than twice as long. */
const ANSWER_MS_MAX = 2_500;
const HALF_LIFE_MS = 10_000;
/** The most ended phases whose answers are still measured. All phases behind a large answer time out with it. */
const OVERDUE_MAX = 128;

/** The answers that arrived after their phase had timed out. */
export class LateAnswers {
  readonly #overdue = new OpenRequests(OVERDUE_MAX);
  readonly #slowest: RecentPeak;

  constructor(clock: Clock) {
    this.#slowest = new RecentPeak(clock, HALF_LIFE_MS);
  }

  /** The time that a phase needs at least. Close to 0 unless an answer was late recently. */
  get phaseMs(): number {
    return this.#slowest.timeoutMs;
  }

  /** Goes on listening for the answers of a phase that has timed out. `stop` ends that. */
  listenOn(stop: () => void): void {
    this.#overdue.add(stop);
  }

  /** Records a late answer, with the bytes of the values that crossed the link for it, in both directions. */
  note(bytes: number, tookMs: number): void {
    if (isLarge(bytes)) this.#slowest.note(Math.min(ANSWER_MS_MAX, tookMs));
  }
}

/** Returns whether values of this size can fill a slow link. */
export function isLarge(bytes: number): boolean {
  return bytes >= BYTES_MIN;
}

/** Returns the size of the values in some messages. */
export function valueBytesIn(messages: readonly (Request | Reply)[]): number {
  return messages.reduce((sum, message) => sum + valueBytesOf(message), 0);
}

function valueBytesOf(message: Request | Reply): number {
  if ('proposal' in message) return message.proposal.value.length;
  if ('decision' in message) return message.decision.proposal.value.length;
  return 'accepted' in message ? (message.accepted?.proposal.value.length ?? 0) : 0;
}
