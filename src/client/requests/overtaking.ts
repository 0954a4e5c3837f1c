import { RecentPeak } from '../../timing/recent-peak.ts';

/*
 * Notices a lost request when a later one overtakes it, as TCP's RACK does (RFC 8985). Only an answer that needed a
 * majority is evidence, because one member answers from its memory much sooner.
 *
 * Large values, contested registers, regions and groups are overtaken honestly. Such a request stays open, and its answer
 * raises the time that later ones get. A wrong guess costs one more message, and a missed loss waits for its timer.
 */

/** A request is lost if it is older than this, and has taken this many times as long as a later one. */
const LOST_MS_MIN = 20;
const LOST_FACTOR = 4;
const HALF_LIFE_MS = 5_000;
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

interface Request {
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

  /** The age at which a request is probably lost, while others are being lost. Otherwise infinite. */
  get suspectAfterMs(): number {
    return performance.now() - this.#lossMs < HALF_LIFE_MS ? this.#lostAfterMs : Number.POSITIVE_INFINITY;
  }

  get #lostAfterMs(): number {
    return Math.max(LOST_MS_MIN, LOST_FACTOR * this.#overtakerTookMs, this.#honest.timeoutMs);
  }

  track({ sentMs, calls, bytes }: Record<'sentMs' | 'calls' | 'bytes', number>, onLost: () => void): Tracked {
    const request = { sentMs, slackMs: calls * CALL_MS + bytes / BYTES_PER_MS, onLost };
    this.#requests.add(request);
    const stop = () => void this.#requests.delete(request);
    return {
      stop,
      end: (answer, isFirst) => {
        stop();
        if (answer !== undefined) this.noteAnswer(sentMs, isFirst && answer.some(neededMajority));
      },
    };
  }

  /** @param isEvidence whether the answer has needed a majority. */
  noteAnswer(sentMs: number, isEvidence: boolean): void {
    const nowMs = performance.now();
    if (sentMs < this.#overtakerSentMs) this.#honest.note(nowMs - sentMs);
    else if (isEvidence) {
      this.#overtakerSentMs = sentMs;
      this.#overtakerTookMs = nowMs - sentMs;
      if (this.#requests.size > 0) this.#findLost(nowMs - this.#lostAfterMs);
    }
  }

  #findLost(lostBeforeMs: number): void {
    for (const request of this.#requests) {
      if (request.sentMs >= lostBeforeMs) return;
      if (request.sentMs + request.slackMs >= lostBeforeMs) continue;
      this.#requests.delete(request);
      this.#lossMs = performance.now();
      request.onLost();
    }
  }
}
