import type { IdempotentRun } from '../../idempotent/options.ts';
import type { Attempt } from '../attempt.ts';
import type { Guard } from '../guard.ts';
import { isInLayerOf, Layers } from '../layers.ts';
import { closingIfUnread, encodingRestorer, exchangeOf } from './exchange.ts';
import { HeldResponse } from './held-response.ts';
import type { NodeRequest } from './request.ts';
import { type NodeResponse, pairsOf, send, setHead } from './response.ts';

/** What Express and body parsers add to a request. */
interface Additions {
  readonly originalUrl?: string;
  readonly body?: unknown;
}

/** One request whose handler writes to a response of Node. */
export class NodeGuardedRequest<
  Request extends NodeRequest = NodeRequest,
  Response extends NodeResponse = NodeResponse,
> {
  readonly layers: Layers;
  /** Whether a route has taken the request. Otherwise a 404 is the framework's. */
  isRouted = true;
  readonly #request: Request & Additions;
  readonly #response: Response;
  #held: HeldResponse | undefined;

  constructor(request: Request, response: Response) {
    this.#request = request;
    this.#response = response;
    this.layers = new Layers([request]);
  }

  /** Whether other middleware has answered while the handler ran. */
  get isInterrupted(): boolean {
    return this.#held?.isInterrupted === true;
  }

  /** Returns whether the error handler's page for a thrown value would be stored as the response. */
  awaitsPageFor(thrown: unknown): boolean {
    return this.#held?.awaitsPageFor(thrown) === true;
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
    const onInterrupt = encodingRestorer(request);
    const exchange = exchangeOf<[Request, Response]>(request, {
      identities: [request],
      url: request.originalUrl ?? request.url,
      parsed: request,
      presetHeaders: () => pairsOf(response.getHeaders()),
      isAnswered: () => response.headersSent,
      args: () => [request, response],
      run: (run, attempt, isAnswer) => {
        this.#held = new HeldResponse(request, response, attempt, this.layers, {
          isAnswer,
          outcomeOf: (own) => (own.status === 404 && !this.isRouted ? { ...own, isUnrouted: true } : own),
          onInterrupt,
        });
        this.layers.enter(() => start(attempt, run));
        return attempt.outcome;
      },
    });
    const answer = await guard.answer(exchange).catch((error: unknown) => {
      // An error handler sees the status and headers that the handler set, but not those of a body that is dropped.
      if (this.#letGo() && this.#held?.hasBegun) setHead(response, this.#held.headAtStart);
      throw error;
    });
    if (this.#letGo() && answer !== undefined) send(response, closingIfUnread(request, answer));
    return answer !== undefined;
  }

  /** Ends the hold on the response. Returns whether the client, or a middleware with another scope, awaits an answer. */
  #letGo(): boolean {
    this.#held?.release();
    return (!this.isInterrupted || isInLayerOf(this.#request)) && !this.#response.headersSent;
  }
}
