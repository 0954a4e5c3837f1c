import type { Refused } from '../../../common/contract/outcomes.ts';

/** The outcome of a request that this member has not started, while another one may have a copy: see `QueueCheck`. */
export const REFUSAL_IN_DOUBT = { outcome: 'unknown' } as const;

/** Wraps a callback, so that it gets no refusal that depends on the state of this member, and not on the request. */
export function doubtingRefusals<Result extends { readonly outcome: string; readonly code?: Refused['code'] }>(
  done: (result: Result | typeof REFUSAL_IN_DOUBT) => void,
): (result: Result) => void {
  return (result) => done(result.code === 429 || result.code === 503 ? REFUSAL_IN_DOUBT : result);
}
