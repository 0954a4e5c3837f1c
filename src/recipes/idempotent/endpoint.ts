import { RefusedError, type Registers, SteleError } from '../../index.ts';
import { retirementIn } from '../retired.ts';
import { InProgressError, KeyReusedError, ResultNotKeptError } from './errors.ts';
import { fingerprintOf } from './fingerprint.ts';
import { badOption, type IdempotencySettings, type IdempotentRun, parseSettings } from './options.ts';
import { runIdempotent } from './run.ts';
import { joinLine, splitLine } from './steps.ts';

/** Each function gets a copy of the request, and the further arguments of the endpoint. */
export interface IdempotentEndpointOptions<Rest extends unknown[] = []> extends IdempotencySettings {
  /** Returns the identity of the caller, which you have authenticated before. */
  readonly callerOf: (request: Request, ...rest: Rest) => string | Promise<string>;
  /** Returns the key. The header `Idempotency-Key` by default. */
  readonly keyOf?: ((request: Request, ...rest: Rest) => string | null | Promise<string | null>) | undefined;
  /** Returns what must be equal in a retry, beside method, path and query. The bytes of the body by default. */
  readonly payloadOf?: ((request: Request, ...rest: Rest) => unknown) | undefined;
}

/**
 * Wraps an HTTP handler in `runIdempotent`. Replays have the status, headers and body of the first response, and the
 * header `Idempotent-Replayed: true`.
 *
 * It answers 400 without a key, 409 while the key is in progress, 410 if it has expired, 422 if it was used for another
 * request, 500 if the response is too large to keep, and 503 if the registers are unavailable. Other errors are thrown.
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
  const settings = parseSettings(options);
  const { callerOf, keyOf = keyIn, payloadOf = bodyOf } = options;
  for (const [name, given] of Object.entries({ callerOf, keyOf, payloadOf, handler })) {
    if (typeof given !== 'function') throw badOption(name, 'a function');
  }
  return async (request, ...rest) => {
    const caller = await callerOf(copyOf(request), ...rest);
    const key = await keyOf(copyOf(request), ...rest);
    if (!key) return problem(NO_KEY);
    const { pathname, search } = new URL(request.url);
    const payload = [request.method, pathname + search, await fingerprintOf(await payloadOf(copyOf(request), ...rest))];
    const respond = async (run: IdempotentRun) => await bytesOf(await handler(request, run, ...rest));
    try {
      const { result, isReplay } = await runIdempotent(registers, { ...settings, caller, key, payload }, respond);
      return responseOf(result, isReplay);
    } catch (error) {
      return problem(problemOf(error, settings.scope));
    }
  };
}

/** Node 22.12 cancels the body of a request when a copy of it is garbage collected, so copies live as long as it. */
const copies = new WeakMap<Request, Request[]>();

function copyOf(request: Request): Request {
  const copy = request.clone();
  copies.set(request, [...(copies.get(request) ?? []), copy]);
  return copy;
}

/** Reads the header. The IETF draft puts a key in quotes, and most clients do not; both forms mean the same key. */
function keyIn({ headers }: Request): string | null {
  const header = headers.get('Idempotency-Key');
  const quoted = /^"((?:[^"\\]|\\["\\])*)"$/.exec(header ?? '')?.[1];
  return quoted?.replaceAll(/\\(.)/g, '$1') ?? header;
}

async function bodyOf(message: Request | Response): Promise<Uint8Array> {
  return new Uint8Array(await message.arrayBuffer());
}

/** The stored head of a response. Headers are pairs, because `Set-Cookie` can repeat. */
interface Head {
  readonly status: number;
  readonly statusText: string;
  readonly headers: [string, string][];
}

async function bytesOf(response: Response): Promise<Uint8Array> {
  const { status, statusText, headers } = response;
  // `Response.error()` has the status 0, with which no response can be built again.
  if (!(status >= 200)) throw new TypeError('The handler of an idempotent endpoint must return a Response of HTTP.');
  return joinLine({ status, statusText, headers: [...headers] } satisfies Head, await bodyOf(response));
}

function responseOf(bytes: Uint8Array, isReplay: boolean): Response {
  const { line: head, rest: body } = splitLine<Head>(bytes);
  const headers = new Headers(head.headers);
  if (isReplay) headers.set('Idempotent-Replayed', 'true');
  // Statuses such as 204 allow no body, not even an empty one.
  return new Response(body.length === 0 ? null : body, { ...head, headers });
}

/** An error as in RFC 9457. Its sentence is for the client, so it tells nothing about the registers. */
interface Problem {
  readonly status: number;
  readonly title: string;
  readonly detail: string;
}

const NO_KEY: Problem = {
  status: 400,
  title: 'Bad Request',
  detail: 'This request needs an idempotency key, such as the header Idempotency-Key.',
};
const IN_PROGRESS: Problem = {
  status: 409,
  title: 'Conflict',
  detail: 'A request with this idempotency key is in progress. Send it again later.',
};
const EXPIRED: Problem = {
  status: 410,
  title: 'Gone',
  detail:
    'This idempotency key has expired. A request with it may have been carried out: check before you use a new key.',
};
const REUSED: Problem = {
  status: 422,
  title: 'Unprocessable Content',
  detail: 'This idempotency key was used for another request. Use a new key.',
};
const NOT_KEPT: Problem = {
  status: 500,
  title: 'Internal Server Error',
  detail: 'The request was carried out, but its response is too large to keep. Do not send it again with a new key.',
};
const UNAVAILABLE: Problem = {
  status: 503,
  title: 'Service Unavailable',
  detail: 'The outcome of the request is not known yet. Send it again with the same idempotency key.',
};

/** @throws the error itself if it is a mistake of the service, which its framework should log. */
function problemOf(error: unknown, scope: string): Problem {
  // The handler may have met a retired name of its own.
  if (retirementIn(error)?.register.startsWith(`${scope}.`)) return EXPIRED;
  if (InProgressError.is(error)) return IN_PROGRESS;
  if (KeyReusedError.is(error)) return REUSED;
  if (ResultNotKeptError.is(error)) return NOT_KEPT;
  if (SteleError.is(error) && (error.isRetryable || (RefusedError.is(error) && error.status === 503)))
    return UNAVAILABLE;
  throw error;
}

function problem(body: Problem): Response {
  const retry = body === IN_PROGRESS || body === UNAVAILABLE ? { 'Retry-After': '1' } : {};
  const headers = { 'Content-Type': 'application/problem+json', ...retry };
  return new Response(JSON.stringify(body), { status: body.status, headers });
}
