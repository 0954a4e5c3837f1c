import type { IdempotentRun } from '../../idempotent/options.ts';
import { type Attempt, isGivingUp } from '../attempt.ts';
import { divert } from '../divert.ts';
import type { Guard } from '../guard.ts';
import { Layers } from '../layers.ts';
import type { Answer, HttpResponse } from '../responses.ts';
import { Capture } from './capture.ts';
import { closingIfUnread, exchangeOf, type NodeRequest } from './request.ts';
import { type Head, headOf, type NodeResponse, pairsOf, send, setHead, spareResponse } from './response.ts';

/** What Express, body parsers and connect-timeout add to a request. */
interface Additions {
  readonly originalUrl?: string;
  readonly body?: unknown;
  readonly timedout?: boolean;
  clearTimeout?(): void;
}

const HEAD_WRITERS = ['statusCode', 'setHeader', 'appendHeader', 'removeHeader'];
const MEMBERS = [
  ...HEAD_WRITERS,
  ...['setHeaders', 'getHeader', 'getHeaders', 'getHeaderNames', 'hasHeader', 'headersSent', 'writableEnded'],
  ...['writeHead', 'flushHeaders', 'write', 'end'],
];

/**
 * One request whose handler writes to a response of Node. The handler's response is held until it is stored. That of
 * other middleware is sent at once, and the handler goes on with a spare response that only the register gets.
 */
export class NodePassage<Request extends NodeRequest = NodeRequest, Response extends NodeResponse = NodeResponse> {
  readonly layers: Layers;
  /** Whether a route has taken the request. Otherwise a 404 is the framework's. */
  isRouted = true;
  readonly #request: Request & Additions;
  readonly #response: Response;
  readonly #acceptedEncodings: NodeRequest['headers'][string];
  #capture: Capture | undefined;
  #headAtStart: Head | undefined;
  /** The head as the handler left it, once somebody else has touched it. */
  #handlersHead: Head | undefined;
  #state: 'waiting' | 'running' | 'interrupted' | 'over' = 'waiting';

  constructor(request: Request, response: Response) {
    this.#request = request;
    this.#response = response;
    this.#acceptedEncodings = request.headers['accept-encoding'];
    this.layers = new Layers([request]);
  }

  /** Whether other middleware has answered while the handler ran. */
  get isInterrupted(): boolean {
    return this.#state === 'interrupted';
  }

  /**
   * Answers the request.
   * @param start starts the handler, and tells the attempt of its promises and errors.
   * @returns false if the request is to run as it would without the middleware.
   * @throws an error for the framework.
   */
  async serve(
    guard: Guard<[Request, Response]>,
    start: (attempt: Attempt, run: IdempotentRun) => void,
  ): Promise<boolean> {
    const [request, response] = [this.#request, this.#response];
    const exchange = exchangeOf<[Request, Response]>(request, {
      identities: [request],
      url: request.originalUrl ?? request.url,
      parsed: request,
      presetHeaders: () => pairsOf(response.getHeaders()),
      isAnswered: () => response.headersSent,
      args: () => [request, response],
      run: (run, attempt) => {
        this.#hold(attempt);
        this.layers.enter(() => start(attempt, run));
        return attempt.outcome;
      },
    });
    const answer = await guard.answer(exchange).catch((error: unknown) => {
      // An error handler sees the status and headers that the handler set, but not those of a body that is dropped.
      if (this.#letGo() && this.#capture?.hasBegun && this.#headAtStart) setHead(response, this.#headAtStart);
      throw error;
    });
    if (this.#letGo() && answer !== undefined) send(response, closingIfUnread(request, answer));
    return answer !== undefined;
  }

  #hold(attempt: Attempt): void {
    this.#state = 'running';
    this.#headAtStart = headOf(this.#response);
    this.#watchHead();
    this.#capture = new Capture(this.#response, {
      isHandler: () => this.layers.isInHandler,
      // connect-timeout stops its timer when the head is written, which it does not see yet.
      onHead: () => this.#request.clearTimeout?.(),
      onEnd: (response, isOwn) => {
        // A callback of the handler may have lost its context, as in a pool of connections.
        const mayBeOwn = !isGivingUp(response.status) && !this.#request.timedout;
        if (isOwn || (mayBeOwn && !attempt.isRunning)) return attempt.respond(this.#outcomeOf(response));
        if (mayBeOwn) attempt.fallBackOn(this.#outcomeOf(response));
        this.#interrupt(response, attempt);
      },
    });
  }

  #watchHead(): void {
    let isReading = false;
    divert(this.#response, HEAD_WRITERS, () => {
      if (this.#state !== 'running' || isReading) return undefined;
      isReading = true;
      this.#handlersHead = this.layers.isInHandler ? undefined : (this.#handlersHead ?? headOf(this.#response));
      isReading = false;
      return undefined;
    });
  }

  #interrupt(foreign: HttpResponse, attempt: Attempt): void {
    this.#state = 'interrupted';
    this.#capture?.restore();
    this.#sendForeign(foreign);
    const spare = spareResponse(this.#request, this.#handlersHead ?? this.#headAtStart);
    new Capture(spare, { isHandler: () => true, onEnd: (response) => attempt.respond(this.#outcomeOf(response)) });
    divert(this.#response, MEMBERS, () => (this.layers.isInHandler ? spare : undefined));
  }

  /** Sends a response while the handler runs. Earlier middleware may compress it, though the handler may not. */
  #sendForeign(response: HttpResponse): void {
    const { headers } = this.#request;
    const hidden = headers['accept-encoding'];
    if (hidden !== undefined) headers['accept-encoding'] = this.#acceptedEncodings;
    send(this.#response, response);
    if (hidden !== undefined) headers['accept-encoding'] = hidden;
  }

  #outcomeOf(response: HttpResponse): Answer {
    return response.status === 404 && !this.isRouted ? { ...response, isUnrouted: true } : response;
  }

  /** Ends the hold on the response. Returns whether the client is still to be answered. */
  #letGo(): boolean {
    if (this.isInterrupted) return false;
    this.#state = 'over';
    this.#capture?.restore();
    return !this.#response.headersSent;
  }
}
