import type { Registers } from '../../index.ts';
import { call } from '../idempotent/call.ts';
import type { KeyedRequest } from '../idempotent/chains.ts';
import { type Fingerprints, fingerprintOf, fingerprintOfTexts } from '../idempotent/fingerprint.ts';
import { badOption, type IdempotentRun } from '../idempotent/options.ts';
import { type Body, fingerprintsOf } from './bodies.ts';
import { type HttpIdempotencyOptions, parseHttpOptions } from './options.ts';
import { BodyLost, forFramework, NO_KEY, problemOf, responseTo } from './problems.ts';
import { type HeaderPairs, type HttpResponse, overlaid } from './responses.ts';
import { bytesOf, replayOf } from './stored.ts';

/** One request, as the layer of a framework presents it. */
export interface Exchange<Args extends unknown[]> {
  readonly method: string;
  /** A whole URL, or its path and query. */
  readonly url: string;
  /** The header `Idempotency-Key`. */
  readonly keyHeader: string | undefined;
  /** The headers that earlier middleware has set for the response. They belong to this request, and are not kept. */
  readonly presetHeaders: HeaderPairs;
  /** Returns the arguments for a function of the options. */
  args(): Args;
  /** Reads a body that nobody has read, and leaves it readable. @throws BodyTooLarge */
  buffer(bytesMax: number): Promise<void>;
  /** Returns the body, after `buffer`. */
  body(): Body | Promise<Body>;
  /** Runs the handler, and returns its response without sending it. */
  run(run: IdempotentRun): Promise<HttpResponse>;
}

/** Frees the key of a response that is not to be kept. */
class Release extends Error {}

const SAFE_METHODS = ['GET', 'HEAD', 'OPTIONS', 'TRACE'];

/** Decides how each request is answered, in every framework. */
export class Guard<Args extends unknown[]> {
  readonly #registers: Registers;
  readonly #options: ReturnType<typeof parseHttpOptions<Args>>;

  /** @throws BadInputError for an invalid option. */
  constructor(registers: Registers, options: HttpIdempotencyOptions<Args>, passesByDefault = true) {
    if (typeof registers?.write !== 'function') throw badOption('registers', 'the result of createRegisters');
    this.#registers = registers;
    this.#options = parseHttpOptions(options, passesByDefault);
  }

  /**
   * Returns the response to send. Undefined if the request is to run as it would without the middleware.
   * @throws an error for the framework's error handler.
   */
  async answer(exchange: Exchange<Args>): Promise<HttpResponse | undefined> {
    const { settings, passSafeMethods, onUnavailable } = this.#options;
    if (passSafeMethods && SAFE_METHODS.includes(exchange.method)) return undefined;
    try {
      return await this.#answer(exchange);
    } catch (error) {
      const problem = problemOf(error, settings);
      if (problem === undefined) throw forFramework(error);
      if (problem.status === 503)
        void (async () => onUnavailable?.(error, ...exchange.args()))().catch(() => undefined);
      return withPreset(exchange, responseTo(problem));
    }
  }

  async #answer(exchange: Exchange<Args>): Promise<HttpResponse | undefined> {
    const { callerOf, keyOf, isKeyOptional, bodyBytesMax } = this.#options;
    if (keyOf === undefined && isKeyOptional && !keyIn(exchange.keyHeader)) return undefined;
    await exchange.buffer(bodyBytesMax);
    const key = keyOf === undefined ? keyIn(exchange.keyHeader) : await keyOf(...exchange.args());
    if (!key && isKeyOptional) return undefined;
    const caller = await callerOf(...exchange.args());
    if (!key) return withPreset(exchange, responseTo(NO_KEY));
    if (typeof key !== 'string') throw badOption('keyOf', 'a function that returns a string');
    if (typeof caller !== 'string') throw badOption('callerOf', 'a function that returns the caller as a string');
    return await this.#runOrReplay(exchange, { caller, key, ...(await this.#fingerprintsOf(exchange)) });
  }

  async #runOrReplay(exchange: Exchange<Args>, request: KeyedRequest): Promise<HttpResponse> {
    const { settings, isReleasing } = this.#options;
    let own: HttpResponse | undefined;
    const handler = async (run: IdempotentRun) => {
      own = await exchange.run(run);
      if (isReleasing(own)) throw new Release();
      return bytesOf(own, exchange.presetHeaders, this.#options.isReplayed);
    };
    const releases = (error: unknown) =>
      error instanceof Release || error instanceof BodyLost || (!own && isReleasing(responseFor(error)));
    try {
      const { result, isReplay } = await call(this.#registers, settings, { ...request, handler, releases });
      return own === undefined || isReplay ? replayOf(result, exchange.presetHeaders) : own;
    } catch (error) {
      if (error instanceof Release && own !== undefined) return own;
      throw error;
    }
  }

  async #fingerprintsOf(exchange: Exchange<Args>): Promise<Fingerprints> {
    const { payloadOf } = this.#options;
    const { method, url } = exchange;
    const { pathname, search } = new URL(url.startsWith('/') ? `http://host${url}` : url, 'http://host');
    const { fingerprint, alias }: Fingerprints =
      payloadOf === undefined
        ? await fingerprintsOf(await exchange.body())
        : { fingerprint: await fingerprintOf(await payloadOf(...exchange.args())) };
    const ofRequest = (ofBody: string) => fingerprintOfTexts([method, pathname + search, ofBody]);
    return { fingerprint: await ofRequest(fingerprint), alias: alias && (await ofRequest(alias)) };
  }
}

/** Reads the header. The IETF draft puts a key in quotes, and most clients do not; both forms mean the same key. */
function keyIn(header: string | undefined): string | undefined {
  const quoted = /^"((?:[^"\\]|\\["\\])*)"$/.exec(header ?? '')?.[1];
  return quoted?.replaceAll(/\\(.)/g, '$1') ?? header;
}

function withPreset({ presetHeaders }: Pick<Exchange<[]>, 'presetHeaders'>, response: HttpResponse): HttpResponse {
  return { ...response, headers: overlaid(presetHeaders, response.headers) };
}

/** Returns an empty response with the status that frameworks give to an error. */
function responseFor(error: unknown): HttpResponse {
  const { status, statusCode } = Object(forFramework(error));
  const found = [status, statusCode].find((code) => Number.isInteger(code) && code >= 400 && code <= 599);
  return { status: found ?? 500, statusText: '', headers: [], body: new Uint8Array() };
}
