import { badOption, type IdempotencySettings, parseSettings } from '../idempotent/options.ts';
import type { HttpResponse } from './responses.ts';

/** The options of all middleware. Its functions get the request of the framework, as `Args`. */
export interface HttpIdempotencyOptions<Args extends unknown[]> extends IdempotencySettings {
  /** Returns the identity of the caller, which you have authenticated before. */
  readonly callerOf: (...request: Args) => string | Promise<string>;
  /** Returns the key. The header `Idempotency-Key` by default. */
  readonly keyOf?: ((...request: Args) => string | null | undefined | Promise<string | null | undefined>) | undefined;
  /** Returns what must be equal in a retry, beside method, path and query. The body by default. */
  readonly payloadOf?: ((...request: Args) => unknown) | undefined;
  /** Whether a request without a key just runs. By default it gets 400. */
  readonly isKeyOptional?: boolean | undefined;
  /** Whether GET, HEAD, OPTIONS and TRACE just run. `true` by default, but `false` in `idempotentEndpoint`. */
  readonly passSafeMethods?: boolean | undefined;
  /**
   * The responses that are not kept, and free the key for any request, such as `[400, '5xx']`. None by default. An
   * error that the handler throws counts as an empty response with the status of the error, or 500.
   */
  readonly releaseOn?: readonly (number | `${number}xx`)[] | ((response: HttpResponse) => boolean) | undefined;
  /** The headers that are kept and replayed, beside `Content-Type` and `Content-Encoding`. All by default. */
  readonly replayHeaders?: readonly string[] | ((name: string) => boolean) | undefined;
  /**
   * The most bytes that are read of a body. A larger one gets 413. The default is 100 MiB, and lets a larger body pass
   * if `payloadOf` does without it.
   */
  readonly bodyBytesMax?: number | undefined;
  /** Gets the cause of each 503, for your log. Its errors are ignored. */
  readonly onUnavailable?: ((error: unknown, ...request: Args) => unknown) | undefined;
}

const BODY_BYTES_MAX = 104_857_600;
/** A body cannot be read without these. */
const ALWAYS_REPLAYED = ['content-type', 'content-encoding'];

/**
 * Fills in the defaults.
 * @param passesByDefault the default of `passSafeMethods`.
 * @throws BadInputError for an invalid option.
 */
export function parseHttpOptions<Args extends unknown[]>(
  options: HttpIdempotencyOptions<Args>,
  passesByDefault: boolean,
) {
  const settings = parseSettings(Object(options));
  const { callerOf, keyOf, payloadOf, onUnavailable } = options;
  const { isKeyOptional = false, passSafeMethods = passesByDefault, bodyBytesMax = BODY_BYTES_MAX } = options;
  assertFunction('callerOf', callerOf);
  for (const [name, given] of Object.entries({ keyOf, payloadOf, onUnavailable })) {
    if (given !== undefined) assertFunction(name, given);
  }
  for (const [name, given] of Object.entries({ isKeyOptional, passSafeMethods })) {
    if (typeof given !== 'boolean') throw badOption(name, 'true or false');
  }
  if (!(typeof bodyBytesMax === 'number' && bodyBytesMax >= 0)) throw badOption('bodyBytesMax', 'a number from 0');
  const isReplayed = headerTest(options.replayHeaders);
  const isNamed = (name: string) => isReplayed(name) && (options.replayHeaders !== undefined || name === 'location');
  return {
    settings,
    callerOf,
    keyOf,
    payloadOf,
    onUnavailable,
    isKeyOptional,
    passSafeMethods,
    bodyBytesMax,
    passesLargeBodies: payloadOf !== undefined && options.bodyBytesMax === undefined,
    isReleasing: releaseTest(options.releaseOn),
    isReplayed,
    /** Returns whether a header is stored even if an `onSend` hook of Fastify has set it. */
    isNamed,
  };
}

export function assertFunction(option: string, given: unknown): void {
  if (typeof given !== 'function') throw badOption(option, 'a function');
}

function releaseTest(given: HttpIdempotencyOptions<[]>['releaseOn'] = []): (response: HttpResponse) => boolean {
  // The promise of an async function must not free the key.
  if (typeof given === 'function') return (response) => given(response) === true;
  if (!Array.isArray(given) || !given.every((status) => /^[2-5](\d\d|xx)$/.test(String(status)))) {
    throw badOption('releaseOn', 'a function, or a list of statuses such as [400, "5xx"]');
  }
  const statuses = given.map(String);
  return ({ status }) => statuses.includes(String(status)) || statuses.includes(`${Math.floor(status / 100)}xx`);
}

function headerTest(given: HttpIdempotencyOptions<[]>['replayHeaders'] = () => true): (name: string) => boolean {
  if (typeof given === 'function') return (name) => ALWAYS_REPLAYED.includes(name) || given(name);
  if (!Array.isArray(given) || !given.every((name) => typeof name === 'string')) {
    throw badOption('replayHeaders', 'a function, or a list of names such as ["Location"]');
  }
  const names = [...ALWAYS_REPLAYED, ...given.map((name) => name.toLowerCase())];
  return (name) => names.includes(name);
}
