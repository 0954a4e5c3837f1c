import { type Attempt, isTimeoutStatus } from '../attempt.ts';
import { divert } from '../divert.ts';
import type { Layers } from '../layers.ts';
import { override } from '../override.ts';
import type { Answer, HeaderPairs, HttpResponse } from '../responses.ts';
import { type IsAnswer, standInFor } from '../thrown.ts';
import { Capture, conversionsOf } from './capture.ts';
import { DisconnectFilter, isClosed } from './disconnect-filter.ts';
import type { NodeRequest } from './request.ts';
import { type Head, headOf, type NodeResponse, send, spareResponse } from './response.ts';

/** What connect-timeout adds to a request. */
type Request = NodeRequest & { readonly timedout?: boolean; clearTimeout?(): void };

/** What differs between frameworks. */
interface Framework {
  /** Returns the headers that are set so far, if the framework keeps some outside the response of Node. */
  headers?(): HeaderPairs;
  readonly isAnswer: IsAnswer;
  outcomeOf(response: HttpResponse): Answer;
  onInterrupt?(): void;
}

type FullHead = Head & { readonly allHeaders: HeaderPairs | undefined };

const HEAD_WRITERS = ['setHeader', 'appendHeader', 'removeHeader'];
const STATE = ['statusCode', 'headersSent', 'writableEnded'];
const MEMBERS = [
  ...HEAD_WRITERS,
  ...STATE,
  ...['setHeaders', 'getHeader', 'getHeaders', 'getHeaderNames', 'hasHeader'],
  ...['writeHead', 'flushHeaders', 'write', 'end'],
];

/**
 * A response of Node while its handler runs. The handler's own is held until it is stored. Any other is sent at once,
 * and the handler goes on with a spare response that only the register gets.
 */
export class HeldResponse {
  readonly headAtStart: FullHead;
  /**
   * Whether an empty response of the handler would be no sign of success. It may have sent the response of unknown
   * origin itself, and only clean up. That doubt ends when it sets a status, or if a timeout is known to have fired.
   */
  isEmptyInDoubt = true;
  readonly #request: Request;
  readonly #response: NodeResponse;
  readonly #attempt: Attempt;
  readonly #layers: Layers;
  readonly #framework: Framework;
  readonly #capture: Capture;
  readonly #disconnectFilter: DisconnectFilter;
  readonly #isConverted: (chunk: unknown) => boolean;
  /** Waits for the end of the real response. Undefined after that. */
  #onSent: (() => void)[] | undefined = [];
  /** The head as the handler left it, once somebody else has touched it. */
  #handlersHead: FullHead | undefined;
  #isHolding = true;
  #hasClosed: boolean;
  #spare: NodeResponse | undefined;

  constructor(request: Request, response: NodeResponse, attempt: Attempt, layers: Layers, framework: Framework) {
    this.#request = request;
    this.#response = response;
    this.#attempt = attempt;
    this.#layers = layers;
    this.#framework = framework;
    this.headAtStart = this.#head();
    this.#hasClosed = isClosed(response);
    response.once('close', () => {
      if (attempt.hasOutcome) return;
      // Loggers read the response in their listeners.
      queueMicrotask(() => {
        this.#hasClosed = true;
        if (this.isInterrupted) this.#noteEnd();
      });
    });
    this.#disconnectFilter = new DisconnectFilter(request, response, attempt, layers);
    this.#watchDestroy();
    this.watchHead(response, HEAD_WRITERS);
    divert(response, ['statusCode'], () => void this.#noteHead());
    this.#isConverted = conversionsOf(response);
    this.#capture = new Capture(response, {
      isHandler: () => layers.isInHandler,
      isConverted: this.#isConverted,
      onHead: () => {
        if (!layers.isInHandler) this.#disconnectFilter.noteBegun();
        // connect-timeout stops its timer when the head is written, which it does not see yet.
        request.clearTimeout?.();
      },
      onEnd: (written, isOwn) => {
        const mayBeTimeout = isTimeoutStatus(written.status) || request.timedout === true;
        if (isOwn || attempt.takesAtOnce(mayBeTimeout)) return attempt.respond(framework.outcomeOf(written));
        this.fallBackOn(framework.outcomeOf(written), mayBeTimeout);
        this.interrupt(written);
      },
      onIntrusion: (written) => attempt.fallBackOn(framework.outcomeOf(written), true),
      onPassedEnd: () => this.#noteEnd(),
    });
  }

  /** Whether a response is being written or held, so that nobody else can answer. */
  get isTaken(): boolean {
    return this.#isHolding && this.hasBegun;
  }

  get hasBegun(): boolean {
    return this.#capture.hasBegun;
  }

  /** Whether the client has been given a response of unknown origin. */
  get isInterrupted(): boolean {
    return this.#spare !== undefined;
  }

  /** The status and headers of the handler at the interruption. */
  get handlersHead(): FullHead {
    return this.#handlersHead ?? this.headAtStart;
  }

  /**
   * The spare response, if the running code is to use it. The handler is. So is all other code once the real response
   * is complete, because it may be a callback of the handler that has lost its context.
   */
  get spare(): NodeResponse | undefined {
    if (this.#spare === undefined || this.#layers.isInHandler) return this.#spare;
    return this.#hasClosed && this.#response.writableEnded && !this.#attempt.hasOutcome ? this.#spare : undefined;
  }

  /** Calls back once the real response has ended, or has lost its connection after an interruption. */
  whenSent(resolve: () => void): void {
    if (this.#onSent === undefined || this.#response.writableEnded) resolve();
    else this.#onSent.push(resolve);
  }

  /** Notes a response of unknown origin. */
  fallBackOn(response: Answer | Promise<Answer>, mayBeTimeout: boolean): void {
    this.isEmptyInDoubt = true;
    this.#attempt.fallBackOn(response, mayBeTimeout);
    this.#disconnectFilter.noteSent(response, mayBeTimeout);
  }

  /** Returns whether a thrown value is to go to the error handler now, whose page is then the handler's response. */
  awaitsPageFor(thrown: unknown): boolean {
    if (this.#attempt.hasOutcome || this.isInterrupted || this.hasBegun) return false;
    if (!this.#framework.isAnswer(thrown)) return false;
    // The error handler may never answer.
    this.#attempt.fallBackOn(standInFor(thrown, this.headAtStart.allHeaders ?? this.headAtStart.headers), true);
    return true;
  }

  /** Notes the handler's head before other code calls these methods. */
  watchHead(object: object, names: readonly string[]): void {
    const methods = object as Record<string, ((...args: unknown[]) => unknown) | undefined>;
    for (const name of names) {
      const method = methods[name];
      if (method === undefined) continue;
      override(methods, name, (...args) => {
        this.#noteHead();
        return method.apply(object, args);
      });
    }
  }

  /** Node does not call `destroy` when a client leaves. A pipeline calls it in any context, once its source has broken. */
  #watchDestroy(): void {
    const response = this.#response;
    const { destroy } = response;
    let source: { readonly destroyed?: boolean } | undefined;
    response.once('pipe', (piped?: typeof source) => {
      source = piped;
    });
    override(response, 'destroy', (...args) => {
      if (this.#layers.isInHandler || source?.destroyed) this.#attempt.noteDestroyed();
      return destroy.apply(response, args);
    });
  }

  #noteEnd(): void {
    for (const resolve of this.#onSent ?? []) resolve();
    this.#onSent = undefined;
  }

  #head(): FullHead {
    return Object.assign(headOf(this.#response), { allHeaders: this.#framework.headers?.() });
  }

  #noteHead(): void {
    if (!this.#isHolding || this.#attempt.hasOutcome) return;
    // Reading the head uses the members that are watched.
    this.#isHolding = false;
    this.#handlersHead = this.#layers.isInHandler ? undefined : (this.#handlersHead ?? this.#head());
    this.#isHolding = true;
  }

  /** Gives the real response to somebody else. @param written what that one has written already. */
  interrupt(written?: HttpResponse): void {
    this.#noteHead();
    this.release();
    this.renewSpare();
    this.#framework.onInterrupt?.();
    if (written !== undefined) send(this.#response, written);
    if (this.#hasClosed) this.#noteEnd();
    if (this.#request.timedout) this.isEmptyInDoubt = false;
    divert(this.#response, MEMBERS, (access, name) => {
      if (!this.#layers.isInHandler) return access === 'use' && STATE.includes(name) ? undefined : this.spare;
      if (name === 'writeHead' || (name === 'statusCode' && access === 'assign')) this.isEmptyInDoubt = false;
      return this.spare;
    });
  }

  /** Leaves the handler an unused spare response. */
  renewSpare(): void {
    const spare = spareResponse(this.#request, this.handlersHead);
    this.#spare = spare;
    new Capture(spare, {
      isHandler: () => this.#layers.isInHandler,
      isConverted: this.#isConverted,
      onEnd: (written, isOwn) => {
        const outcome = this.#framework.outcomeOf(written);
        const isInDoubt = written.body.length === 0 && this.isEmptyInDoubt;
        // The callback of `end` waits for this event.
        queueMicrotask(() => spare.emit('finish'));
        if (isOwn && isInDoubt) return this.#attempt.takeFallback();
        if (isOwn) return this.#attempt.respond(outcome);
        // Cleanup code may call `end()` on a response that has ended.
        if (written.body.length > 0) this.fallBackOn(outcome, isTimeoutStatus(written.status));
        this.renewSpare();
      },
    });
  }

  /** Lets the real response be sent. */
  release(): void {
    if (!this.#isHolding) return;
    this.#isHolding = false;
    this.#capture.restore();
  }
}
