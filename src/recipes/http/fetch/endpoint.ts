import type { Registers } from '../../../index.ts';
import { tagOf } from '../../idempotent/fingerprint.ts';
import type { IdempotentRun } from '../../idempotent/options.ts';
import { type Body, bodyIsGone } from '../bodies.ts';
import { Guard } from '../guard.ts';
import { Layers } from '../layers.ts';
import { assertFunction, type HttpIdempotencyOptions } from '../options.ts';
import { type Answer, readResponse, toResponse } from '../responses.ts';
import { ensureRun } from '../runs.ts';
import type { IsAnswer } from '../thrown.ts';
import { copyWithoutBody, hideAbort, identityOf, isUnread, peekAtRequest } from './request.ts';

/** Each function gets a copy of the request, and the further arguments of the endpoint. */
export interface IdempotentEndpointOptions<Rest extends unknown[] = []>
  extends HttpIdempotencyOptions<[request: Request, ...rest: Rest]> {
  /** Returns the identity of the caller, which you have authenticated before. */
  readonly callerOf: (request: Request, ...rest: Rest) => string | Promise<string>;
  /** Returns the key. The header `Idempotency-Key` by default. */
  readonly keyOf?: ((request: Request, ...rest: Rest) => string | null | Promise<string | null>) | undefined;
  /** Returns what must be equal in a retry, beside method, path and query. The body by default. */
  readonly payloadOf?: ((request: Request, ...rest: Rest) => unknown) | undefined;
}

/**
 * Wraps a handler of the Fetch standard in `runIdempotent`. Replays have the status, headers and body of the first
 * response, and the header `Idempotent-Replayed: true`.
 *
 * It answers 400 without a key, 413 for a body over the limit, and as `problemOf` says. Other errors are thrown.
 * A `Response` below 500 that the handler throws is stored, and thrown again for each retry.
 * @throws BadInputError for an invalid option.
 * @example
 * const pay = idempotentEndpoint(registers, { scope: 'payments', callerOf }, async (request, { id }) =>
 *   Response.json(await charge(await request.json(), id)),
 * );
 */
export function idempotentEndpoint<Rest extends unknown[] = []>(
  registers: Registers,
  options: IdempotentEndpointOptions<Rest>,
  handler: (request: Request, run: IdempotentRun, ...rest: Rest) => Response | Promise<Response>,
): (request: Request, ...rest: Rest) => Promise<Response> {
  const guard = new Guard<[Request, ...Rest]>(registers, options, false);
  assertFunction('handler', handler);
  return async (request, ...rest) => {
    const identity = identityOf(request);
    let body: Body | undefined;
    let copy = () => (isUnread(request) ? request.clone() : request);
    const answer = await guard.answer({
      identities: [identity],
      method: request.method,
      url: request.url,
      keyHeader: request.headers.get('Idempotency-Key') ?? undefined,
      presetHeaders: () => [],
      isAnswered: () => false,
      args: () => [copy(), ...rest],
      async buffer(bytesMax) {
        body = await peekAtRequest(request, bytesMax).catch((error: unknown) => {
          copy = () => copyWithoutBody(request, error);
          throw error;
        });
      },
      body: () => body ?? Promise.reject(bodyIsGone()),
      run(run, attempt, isAnswer) {
        hideAbort(request, attempt);
        attempt.respond(new Layers([identity]).enter(() => answerOf(() => handler(request, run, ...rest), isAnswer)));
        return attempt.outcome;
      },
    });
    if (answer?.isThrown) throw toResponse(answer);
    return answer === undefined ? await handler(request, ensureRun(identity), ...rest) : toResponse(answer);
  };
}

/** Reads the `Response` that a handler returns or throws. */
async function answerOf(handler: () => Response | Promise<Response>, isAnswer: IsAnswer): Promise<Answer> {
  try {
    return await readResponse(await handler());
  } catch (thrown) {
    if (tagOf(thrown) !== 'Response' || !isAnswer(thrown)) throw thrown;
    return { ...(await readResponse(thrown as Response).catch(() => Promise.reject(thrown))), isThrown: true };
  }
}
