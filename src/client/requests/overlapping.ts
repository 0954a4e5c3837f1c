import { type Attempt, inDoubt } from './attempt.ts';
import type { TryTime } from './settle.ts';

/**
 * Makes attempts as often as a read does, to get past a frozen member, but still takes a late answer to an earlier
 * one: a page of a list, or a rule of retirement, may need longer than an attempt.
 */
export function overlapping(send: (leftMs: number) => Promise<Attempt>): (time: TryTime) => Promise<Attempt> {
  let answer: Attempt | undefined;
  let endLatest: (attempt: Attempt) => void;
  return ({ tryMs, leftMs }) =>
    new Promise((resolve) => {
      if (answer !== undefined) return resolve(answer);
      const timer = tryMs < leftMs ? setTimeout(resolve, tryMs, NO_ANSWER) : undefined;
      const end = (attempt: Attempt) => {
        clearTimeout(timer);
        resolve(attempt);
      };
      endLatest = end;
      void send(leftMs).then((attempt) => {
        if (attempt.type !== 'answered') return end(attempt);
        answer = attempt;
        endLatest(attempt);
      });
    });
}

const NO_ANSWER = inDoubt('There was no answer in time.', true);
