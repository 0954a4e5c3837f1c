import { RecentPeak } from '../../common/timing/recent-peak.ts';

/*
 * Notices a lost request when a later one overtakes it, as TCP's RACK does (RFC 8985). Only an answer that needed a
 * majority is evidence, because one member answers from its memory much sooner.
 *
 * Large values, contested registers and regions are overtaken honestly. Such a request stays open, and its answer raises
 * the time that later ones get. A wrong guess costs one more message, and a missed loss waits for its timer.
 *
 * A member that is cut off from the others answers late too: it gives up, or hears of the decision that the repeat has
 * brought about. So late answers teach nothing while most overdue requests get none. Nor do those to repeats, which may
 * have had to beat the rounds of that member.
 *
 * Names with different first tokens may belong to different groups, of which one is far away or stalled. So they are
 * evidence for each other only while repeats get answers.
 */

/** A request is lost if it is older than this, and has taken this many times as long as a later one. */
const LOST_MS_MIN = 20;
const LOST_FACTOR = 4;
const HALF_LIFE_MS = 5_000;
/** After many requests that were really lost, it takes this many late answers to believe in them again. */
const UNANSWERED_MAX = 4;
/** The further time for the calls and bytes of a message. A large one takes longer, and its repeat is costly. */
const CALL_MS = 1;
const BYTES_PER_MS = 1_024;

interface Outcome {
  readonly outcome: string;
}

/** A request that `Overtaking` follows. */
export interface Tracked {
  /** Records that it is overdue. */
  stop(): void;
  /**
   * Records its end, with an answer or without.
   * @param isFirst false for a repeat, which a member may answer from its memory although it says `won`.
   */
  end(answer: readonly Outcome[] | undefined, isFirst: boolean): void;
}

/** Follows a request for some register, or for several with the same first token. */
export type Tracker = (sent: Record<'sentMs' | 'calls' | 'bytes', number>, onLost: () => void) => Tracked;

interface Request {
  readonly name: string;
  readonly sentMs: number;
  readonly slackMs: number;
  readonly onLost: () => void;
}

export function neededMajority({ outcome }: Outcome): boolean {
  return outcome === 'won' || outcome === 'empty';
}

/** The requests of one kind that are in flight, and not overdue. */
export class Overtaking {
  /** The oldest first. */
  readonly #requests = new Set<Request>();
  /** The times of the requests that were answered, although they had been overtaken. */
  readonly #honest = new RecentPeak({ now: () => performance.now() }, HALF_LIFE_MS);
  /** When the latest request was sent that a majority has answered. */
  #overtakerSentMs = Number.NEGATIVE_INFINITY;
  /** The time that the request took. */
  #overtakerTookMs = Number.POSITIVE_INFINITY;
  /** When a request last counted as lost. */
  #lossMs = Number.NEGATIVE_INFINITY;
  /** When a repeat was last answered. */
  #recoveryMs = Number.NEGATIVE_INFINITY;
  /** The overdue first attempts that have ended without an answer lately, less those that got one. */
  #unanswered = 0;

  /** The age at which a request is probably lost, while others are being lost. Otherwise infinite. */
  get suspectAfterMs(): number {
    return performance.now() - this.#lossMs < HALF_LIFE_MS ? this.#lostAfterMs : Number.POSITIVE_INFINITY;
  }

  get #lostAfterMs(): number {
    return Math.max(LOST_MS_MIN, LOST_FACTOR * this.#overtakerTookMs, this.#honest.timeoutMs);
  }

  trackerOf(name: string): Tracker {
    return ({ sentMs, calls, bytes }, onLost) => {
      const request = { name, sentMs, slackMs: calls * CALL_MS + bytes / BYTES_PER_MS, onLost };
      this.#requests.add(request);
      return {
        stop: () => void this.#requests.delete(request),
        end: (answer, isFirst) => {
          const wasOverdue = !this.#requests.delete(request);
          if (wasOverdue && isFirst) this.#countOverdue(answer !== undefined);
          if (answer === undefined) return;
          if (!isFirst) this.#recoveryMs = performance.now();
          else if (!wasOverdue || this.#unanswered === 0) this.noteAnswer(request, answer.some(neededMajority));
        },
      };
    };
  }

  /** @param isEvidence whether the answer has needed a majority. */
  noteAnswer({ name, sentMs }: Request, isEvidence: boolean): void {
    const nowMs = performance.now();
    if (sentMs < this.#overtakerSentMs) this.#honest.note(nowMs - sentMs);
    else if (isEvidence) {
      this.#overtakerSentMs = sentMs;
      this.#overtakerTookMs = nowMs - sentMs;
      if (this.#requests.size > 0) this.#findLost(name, nowMs);
    }
  }

  #countOverdue(isAnswered: boolean): void {
    this.#unanswered = isAnswered ? Math.max(0, this.#unanswered - 1) : Math.min(UNANSWERED_MAX, this.#unanswered + 1);
  }

  #findLost(overtaker: string, nowMs: number): void {
    const lostBeforeMs = nowMs - this.#lostAfterMs;
    const areRepeatsAnswered = nowMs - this.#recoveryMs < HALF_LIFE_MS;
    for (const request of this.#requests) {
      if (request.sentMs >= lostBeforeMs) return;
      if (request.sentMs + request.slackMs >= lostBeforeMs) continue;
      if (!areRepeatsAnswered && !shareFirstToken(request.name, overtaker)) continue;
      this.#requests.delete(request);
      this.#lossMs = nowMs;
      request.onLost();
    }
  }
}

function shareFirstToken(one: string, other: string): boolean {
  const dot = one.indexOf('.');
  return dot !== -1 && other.startsWith(one.slice(0, dot + 1));
}
