import type { Registers } from '../../index.ts';
import { assertId } from '../arguments.ts';
import { call } from '../idempotent/call.ts';
import type { KeyedRequest } from '../idempotent/chains.ts';
import { type Fingerprints, fingerprintOf, fingerprintOfTexts } from '../idempotent/fingerprint.ts';
import type { HeldLease } from '../idempotent/held-lease.ts';
import { badOption, type IdempotentRun } from '../idempotent/options.ts';
import { NotKept } from '../idempotent/steps.ts';
import { tracked } from '../in-progress.ts';
import { Attempt } from './attempt.ts';
import { fingerprintsOf } from './bodies.ts';
import type { Exchange } from './exchange.ts';
import { forwardLiteralKey, keyMeantBy, literalKeyIn } from './keys.ts';
import { type HttpIdempotencyOptions, parseHttpOptions } from './options.ts';
import { Abandoned, BodyTooLarge, forFramework, NO_KEY, problemOf, responseTo, SEVERAL_KEYS } from './problems.ts';
import type { Answer, HeaderPairs } from './responses.ts';
import { holdsKey, setRun } from './runs.ts';
import { bytesOf, replayOf } from './stored.ts';
import { responseFor, standInFor } from './thrown.ts';

/** Frees the key of an outcome that is not to be kept. */
class Release extends Error {}

/** The state of one request. */
interface Visit<Args extends unknown[]> {
  readonly exchange: Exchange<Args>;
  /** Answers the client before the work on its key is done. */
  readonly answerEarly: (outcome: Promise<Answer>) => void;
  /** The headers of earlier middleware, as they were when the handler began. */
  preset?: HeaderPairs;
  outcome?: Promise<Answer>;
}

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

  /** Returns whether requests with this method just run. */
  passes(method = ''): boolean {
    return this.#options.passSafeMethods && SAFE_METHODS.includes(method);
  }

  /**
   * Returns the response to send. Undefined if the request is to run as it would without the middleware.
   * @throws an error for the framework's error handler.
   */
  async answer(exchange: Exchange<Args>): Promise<Answer | undefined> {
    const { settings, onUnavailable } = this.#options;
    if (this.passes(exchange.method)) return undefined;
    let visit: Visit<Args> | undefined;
    try {
      return await new Promise<Answer | undefined>((resolve, reject) => {
        visit = { exchange, answerEarly: resolve };
        this.#answer(visit).then(resolve, reject);
      });
    } catch (error) {
      const problem = problemOf(error, settings);
      if (problem === undefined) throw forFramework(error);
      if (problem.status === 503)
        void (async () => onUnavailable?.(error, ...exchange.args()))().catch(() => undefined);
      return responseTo(problem, visit?.preset ?? exchange.presetHeaders());
    } finally {
      exchange.resume?.();
    }
  }

  async #answer(visit: Visit<Args>): Promise<Answer | undefined> {
    const { settings, keyOf, isKeyOptional, bodyBytesMax, passesLargeBodies } = this.#options;
    if (keyOf === undefined && isKeyOptional && !literalKeyIn(visit.exchange.keyHeader)) return undefined;
    try {
      await visit.exchange.buffer(bodyBytesMax);
    } catch (error) {
      if (!(error instanceof BodyTooLarge && passesLargeBodies)) throw error;
    }
    const limitMs = settings.waitMs + settings.patienceMs;
    return await tracked(this.#registers, this, limitMs, () => this.#identifyAndAnswer(visit));
  }

  async #identifyAndAnswer(visit: Visit<Args>): Promise<Answer | undefined> {
    const { settings, callerOf, keyOf, isKeyOptional } = this.#options;
    const { exchange } = visit;
    const key = keyOf === undefined ? literalKeyIn(exchange.keyHeader) : await keyOf(...exchange.args());
    if (!key && isKeyOptional) return undefined;
    const caller = await callerOf(...exchange.args());
    if (!key) return responseTo(NO_KEY, exchange.presetHeaders());
    if (typeof key !== 'string') throw badOption('keyOf', 'a function that returns a string');
    if (typeof caller !== 'string') throw badOption('callerOf', 'a function that returns the caller as a string');
    assertId('The result of callerOf', caller);
    // A request that meets the middleware a second time would wait for itself.
    if (holdsKey(exchange.identities, { settings, caller, key })) return undefined;
    const request = { caller, key, ...(await this.#fingerprintsOf(exchange)) };
    const meant = keyOf === undefined ? keyMeantBy(exchange.keyHeader ?? '', exchange.rawHeaders) : key;
    const hasKey = meant === key || (await forwardLiteralKey(this.#registers, settings, request, meant));
    return hasKey ? await this.#runOrReplay(visit, request) : responseTo(SEVERAL_KEYS, exchange.presetHeaders());
  }

  async #runOrReplay(visit: Visit<Args>, request: KeyedRequest): Promise<Answer | undefined> {
    const { settings } = this.#options;
    let letGo: (() => void) | undefined;
    const handler = (run: IdempotentRun, lease: HeldLease) => {
      letGo = setRun(visit.exchange.identities, run, { settings, caller: request.caller, key: request.key });
      return this.#run(visit, run, lease);
    };
    const releases = (error: unknown) => error instanceof Release || error instanceof Abandoned;
    try {
      const { result, isReplay } = await call(this.#registers, settings, { handler, releases, ...request });
      if (isReplay) return replayOf(result as Uint8Array, visit.preset ?? visit.exchange.presetHeaders());
    } catch (error) {
      if (!(error instanceof Release)) throw error;
    } finally {
      letGo?.();
    }
    return await visit.outcome;
  }

  /** Runs the handler, and returns what to store. @throws Release once a handler whose key is to be freed has ended. */
  async #run(visit: Visit<Args>, run: IdempotentRun, lease: HeldLease): Promise<Uint8Array | NotKept> {
    const { settings, isReleasing, isReplayed, isNamed } = this.#options;
    const { exchange } = visit;
    if (exchange.isAnswered()) throw new Abandoned();
    const isKept = (response: Answer) => !response.isUnrouted && !isReleasing(response);
    const attempt = new Attempt(settings.patienceMs - lease.ageMs, isKept);
    lease.limitBy(() => (attempt.seemsGivenUp ? settings.patienceMs : undefined));
    visit.preset = exchange.presetHeaders();
    const outcome = exchange.run(run, attempt, (thrown) => this.#isAnswer(thrown, attempt));
    visit.outcome = outcome;
    const own = await attempt.toStore(outcome).catch((error: unknown) => {
      if (this.#isAnswer(error, attempt)) return standInFor(error, visit.preset ?? []);
      if (settings.releaseOnError || isReleasing(responseFor(error))) return undefined;
      // A handler may pass on an error, as at a deadline of its own, and keep running.
      lease.keepFor(attempt.ended());
      throw error;
    });
    if (own !== undefined && isKept(own)) {
      if (attempt.isCutShort && mayBePart(own)) return new NotKept('its client left, and the body may lack its end');
      return bytesOf(own, visit.preset, isReplayed, isNamed);
    }
    // Most handlers end at once, so their clients find the key free. Others may be waiting for their response to leave.
    const timer = setTimeout(() => visit.answerEarly(outcome), 0);
    await attempt.ended();
    clearTimeout(timer);
    throw new Release();
  }

  /** A redirect is no error. An error after a disconnect may be about the connection, and not about the request. */
  #isAnswer(thrown: unknown, attempt: Attempt): boolean {
    const { settings, isReleasing } = this.#options;
    const response = responseFor(thrown);
    if (response.status >= 400 && (settings.releaseOnError || attempt.isCutShort)) return false;
    return response.status < 500 && !isReleasing(response);
  }

  async #fingerprintsOf(exchange: Exchange<Args>): Promise<Fingerprints> {
    const { payloadOf } = this.#options;
    const { method, url } = exchange;
    const target = targetIn(url);
    const { fingerprint, alias, raw }: Fingerprints =
      payloadOf === undefined
        ? await fingerprintsOf(await exchange.body())
        : { fingerprint: await fingerprintOf(await payloadOf(...exchange.args())) };
    const ofRequest = (ofBody: string) => fingerprintOfTexts([method, target, ofBody]);
    return {
      fingerprint: await ofRequest(fingerprint),
      alias: alias && (await ofRequest(alias)),
      raw: raw && (await ofRequest(raw)),
    };
  }
}

/** Returns whether a response is a success whose body was streamed or is missing. */
function mayBePart({ status, body, form, isOnePiece }: Answer): boolean {
  const isWhole = body.length > 0 && (isOnePiece || form === 'text' || form === 'bytes');
  return status < 300 && status !== 204 && !isWhole;
}

/** Returns the path and the query in their normal form, which most paths have already. */
function targetIn(url: string): string {
  if (/^\/[\w/-]*$/.test(url)) return url;
  const { pathname, search } = new URL(url.startsWith('/') ? `http://host${url}` : url, 'http://host');
  return pathname + search;
}
