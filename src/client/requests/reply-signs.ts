import type { FrameResult } from '../../common/contract/frame.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import { type Attempt, type Failed, inDoubt, refusedWith } from './attempt.ts';
import type { BatchAttempt } from './requester.ts';

/** What the result of a message shows about the members. */
export interface ReplySigns {
  /**
   * The number of its calls that were settled, or refused for another reason than an outage. A read that is `unavailable`
   * counts too: its member still answers the reads of decided registers.
   */
  readonly answered: number;
  readonly isWon: boolean;
  /** Whether a read was answered. */
  readonly isRead: boolean;
  /** Whether a call was refused for overload. */
  readonly isRefused: boolean;
  /** Whether it has brought a large value that the client did not send. */
  readonly isLarge: boolean;
}

/** An answer, a refusal, or an entry of a frame. */
interface Part {
  readonly outcome: string;
  readonly code?: number;
  readonly body?: Uint8Array;
}

const UNAVAILABLE = 503;
/** As many smaller values as a loop begins cannot fill a link for long. */
export const LARGE_BYTES = 2_048;

export function signsOf(result: Attempt | BatchAttempt, hasEffects: boolean): ReplySigns {
  const signs = { answered: 0, isWon: false, isRead: false, isRefused: false, isLarge: false };
  for (const { outcome, code, body } of partsOf(result, hasEffects)) {
    if (outcome === 'unknown' || code === UNAVAILABLE) continue;
    signs.answered += 1;
    signs.isWon ||= outcome === 'won';
    signs.isRead ||= outcome === 'decided' || outcome === 'empty';
    signs.isRefused ||= code === 429;
    signs.isLarge ||= outcome !== 'won' && body !== undefined && body.length > LARGE_BYTES;
  }
  return signs;
}

/** Returns the failure of a message that was answered for none of its calls. Undefined unless a retry may help. */
export function outageIn(result: Attempt | BatchAttempt): Failed | undefined {
  if (!('type' in result)) return failureOfEntry(result[0]);
  if (!('failure' in result) || !result.failure.isTransient) return undefined;
  return result.type === 'in-doubt' ? { type: 'in-doubt', failure: result.failure } : result;
}

/** Returns the result for an entry of a frame that has settled nothing. */
export function failureOfEntry(entry: FrameResult | undefined): Failed {
  if (entry === undefined) return inDoubt('The answer to a batch was shorter than the batch.', true);
  const reason = new TextDecoder().decode(entry.body) || 'The service did not say why.';
  return entry.outcome === 'refused' ? refusedWith(entry.code, reason) : inDoubt(reason, true);
}

function partsOf(result: Attempt | BatchAttempt, hasEffects: boolean): readonly Part[] {
  if (!('type' in result)) return result;
  if (result.type === 'answered') return [{ outcome: result.outcome, body: result.bytes }];
  if (result.type === 'in-doubt' && result.outcome === 'unavailable') return [{ outcome: result.outcome }];
  if (result.type !== 'not-started') return [];
  // A closed connection counts as an answer, so that the calls that are held learn of it. So does a write that reached
  // nobody, since it leaves no doubt. Reads stay held then: their values would all arrive at once.
  const { isTransient, cause } = result.failure;
  const isAnswer = !isTransient || (hasEffects && natsFaultOf(cause) === 'no-responders');
  return [{ outcome: 'refused', code: isAnswer ? 0 : result.status }];
}
