import { BadInputError, RefusedError, SteleError } from '../../index.ts';
import { InProgressError, KeyReusedError, ResultNotKeptError } from '../idempotent/errors.ts';
import type { IdempotencySettings } from '../idempotent/options.ts';
import { retirementIn } from '../retired.ts';
import { warnOnce } from '../warnings.ts';
import { type Answer, type HeaderPairs, overlaid } from './responses.ts';

/** An error as in RFC 9457. Its sentence is for the client, so it tells nothing about the registers. */
export interface HttpProblem {
  readonly status: number;
  readonly title: string;
  readonly detail: string;
}

export const NO_KEY: HttpProblem = {
  status: 400,
  title: 'Bad Request',
  detail: 'This request needs an idempotency key, such as the header Idempotency-Key.',
};
export const SEVERAL_KEYS: HttpProblem = {
  status: 400,
  title: 'Bad Request',
  detail: 'This request has several idempotency keys. Send the header Idempotency-Key once.',
};
const IN_PROGRESS: HttpProblem = {
  status: 409,
  title: 'Conflict',
  detail: 'A request with this idempotency key is in progress. Send it again later.',
};
const EXPIRED: HttpProblem = {
  status: 410,
  title: 'Gone',
  detail:
    'This idempotency key has expired. A request with it may have been carried out: check before you use a new key.',
};
const REUSED: HttpProblem = {
  status: 422,
  title: 'Unprocessable Content',
  detail: 'This idempotency key was used for another request. Use a new key.',
};
const NOT_KEPT: HttpProblem = {
  status: 500,
  title: 'Internal Server Error',
  detail:
    'The request was carried out, but its response is incomplete or too large to keep. Do not send it again with a new key.',
};
const UNAVAILABLE: HttpProblem = {
  status: 503,
  title: 'Service Unavailable',
  detail: 'The outcome of the request is not known yet. Send it again with the same idempotency key.',
};

/** Returns the problem that stands in for a response which the middleware has not seen. */
export const notKept = (status: number): HttpProblem => ({
  status,
  title: status === 500 ? 'Internal Server Error' : 'Request Failed',
  detail: 'The request was handled, but its response could not be kept. It is not handled again with this key.',
});

/** Ends a request whose body is over the limit. */
export class BodyTooLarge extends Error {
  constructor(bytesMax: number) {
    super(`The body of this request is larger than ${bytesMax} bytes. The request was not carried out.`);
  }
}

/** Ends a request before its handler begins: its client has left with the body, or has been answered already. */
export class Abandoned extends Error {
  constructor() {
    super('The connection ended too early. The request was not carried out.');
  }
}

/**
 * Returns the status and the body with which the middleware answers an error of `runIdempotent`: 409, 410, 422, 500 or
 * 503. Undefined for a mistake of the service, which it should log and answer with 500.
 * @param settings those of the call. They tell an expired key from a retired name that the handler has met.
 * @example
 * const problem = problemOf(error, { scope: 'payments' });
 * if (problem !== undefined) response.status(problem.status).json(problem);
 */
export function problemOf(error: unknown, settings?: IdempotencySettings): HttpProblem | undefined {
  if (error instanceof BodyTooLarge) return { status: 413, title: 'Content Too Large', detail: error.message };
  if (error instanceof Abandoned) return { status: 400, title: 'Bad Request', detail: error.message };
  const retired = retirementIn(error)?.register;
  if (retired !== undefined) {
    const isKey =
      settings === undefined || [settings, settings.earlier].some((one) => one && retired.startsWith(`${one.scope}.`));
    return isKey ? EXPIRED : undefined;
  }
  if (InProgressError.is(error)) return IN_PROGRESS;
  if (KeyReusedError.is(error)) return REUSED;
  if (ResultNotKeptError.is(error)) return NOT_KEPT;
  const isUnavailable = SteleError.is(error) && (error.isRetryable || (RefusedError.is(error) && error.status === 503));
  return isUnavailable ? UNAVAILABLE : undefined;
}

export function responseTo(problem: HttpProblem, preset: HeaderPairs): Answer {
  const headers: [string, string][] = [['content-type', 'application/problem+json']];
  if (problem === IN_PROGRESS || problem === UNAVAILABLE) headers.push(['retry-after', '1']);
  return {
    status: problem.status,
    statusText: '',
    headers: overlaid(preset, headers),
    body: new TextEncoder().encode(JSON.stringify(problem)),
    form: 'text',
  };
}

/** Returns an error to hand to a framework. Those answer with an error's `status`, but a refusal is not the client's fault. */
export function forFramework(error: unknown): unknown {
  return RefusedError.is(error) && error.status !== 500 ? new RefusedError(500, error.message, error) : error;
}

/** Warns that the end of a response of unknown origin has been hidden from a listener for a whole lease. */
export function warnOfWaiting(): void {
  warnOnce(
    "The idempotency middleware could not tell a response from a timeout's, so a listener for its finish or close waited for nearly a whole lease. Requests that queue behind that listener wait as long. If a pool or a queue responds, wrap its callback or job in AsyncResource.bind, or await its result and respond in the handler.",
  );
}

/** Returns the error for a private part of a framework that is not where it was in the versions that were tested. */
export function unknownVersion(framework: string): BadInputError {
  return new BadInputError(
    `The handler did not run: the idempotency middleware does not know this version of ${framework}. Use a version that IDEMPOTENCY.md names, or call runIdempotent in the handler.`,
  );
}
