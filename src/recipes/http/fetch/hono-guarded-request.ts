import type { Attempt } from '../attempt.ts';
import { divert } from '../divert.ts';
import { type Layers, OUTSIDE } from '../layers.ts';
import { type Answer, type HeaderPairs, readResponse, toResponse } from '../responses.ts';
import type { IsAnswer } from '../thrown.ts';
import type { FullContext, HonoContext, Next } from './hono-context.ts';
import { type Reached, spareContext, watchLaterMiddleware, watchRoutes } from './hono-internals.ts';

/** The outcome of a handler that has returned nothing. Hono reports that by itself. */
export class NoResponse extends Error {}

const MEMBERS = ['res', 'error', 'finalized', 'status', 'header', 'newResponse', 'body', 'text', 'json', 'html'];

/**
 * One run of the handlers after the middleware. Hono drops a response once the context has one. So if a layer answers
 * while later ones still run, those go on with a spare context, whose response only the register gets.
 */
export class HonoGuardedRequest {
  readonly #context: FullContext;
  readonly #attempt: Attempt;
  readonly #layers: Layers;
  readonly #newResponse: FullContext['newResponse'];
  /** The layers that have not returned. */
  readonly #open = new Set<number>();
  /** The head as the handler left it, once somebody else has touched it. */
  #handlersHead: { readonly status: number; readonly headers: HeaderPairs } | undefined;
  #spare: FullContext | undefined;
  /** The latest layer that has answered without waiting for those after it. */
  #interrupter = OUTSIDE;

  constructor(context: FullContext, attempt: Attempt, layers: Layers) {
    this.#context = context;
    this.#attempt = attempt;
    this.#layers = layers;
    this.#newResponse = context.newResponse.bind(context);
  }

  /** Returns the handler's response. Calls `onAnswered` first if the client has got another one. */
  async run(next: Next, isAnswer: IsAnswer, onAnswered: () => void): Promise<Answer> {
    const context = this.#context;
    const ownIndex = context.req.routeIndex;
    const reached = watchRoutes(context.req);
    watchLaterMiddleware(context, (later) => this.#enter(later));
    divert(context, MEMBERS, (access) => this.#targetOf(access));
    await this.#enter(next);
    if (this.#spare !== undefined) onAnswered();
    await this.#attempt.ended();
    const source = this.#spare ?? context;
    const { error } = source;
    // Hono has already made a response of an error.
    if (error !== undefined && !isAnswer(error)) throw error;
    if (source.finalized === false) throw new NoResponse();
    const response = await readResponse(source.res);
    if (this.#spare !== undefined) {
      const isMissing = ([name]: HeaderPairs[number]) => !source.res.headers.has(name);
      response.headers.push(...(this.#handlersHead?.headers.filter(isMissing) ?? []));
    } else if (context.error === error) setResponse(context, response); // A timeout must not find its body used.
    return response.status === 404 && !isRouted(reached(), ownIndex) ? { ...response, isUnrouted: true } : response;
  }

  #enter(next: Next): Promise<void> {
    const running = this.#layers.enter(async (layer) => {
      this.#open.add(layer);
      try {
        return await next();
      } finally {
        this.#open.delete(layer);
      }
    });
    this.#attempt.watch(running);
    return running;
  }

  #targetOf(access: 'use' | 'assign'): FullContext | undefined {
    const { current } = this.#layers;
    const isEarly = current < Math.max(...this.#open);
    if (this.#spare === undefined) this.#handlersHead = isEarly ? (this.#handlersHead ?? this.#head()) : undefined;
    if (isEarly && access === 'assign') {
      this.#interrupter = Math.max(this.#interrupter, current);
      this.#spare ??= this.#newSpare();
    }
    return current > this.#interrupter ? this.#spare : undefined;
  }

  #head() {
    const { status, headers } = this.#newResponse(null);
    return { status, headers: [...headers] };
  }

  #newSpare(): FullContext {
    const spare = spareContext(this.#context);
    const { status, headers } = this.#handlersHead ?? this.#head();
    if (status !== 200) spare.status?.(status);
    for (const [name, value] of headers) spare.header?.(name, value, { append: true });
    return spare;
  }
}

export function setResponse(context: HonoContext, response: Answer): void {
  // Hono would merge the headers of the response that it has into the new one.
  context.res = undefined;
  context.res = toResponse(response);
}

/** Returns whether the request ended in a route, and not in middleware or a catch-all. */
function isRouted({ route, index }: Reached, ownIndex?: number): boolean {
  if (route === undefined) return true;
  if (route.path.includes('*')) return route.method !== 'ALL' && index !== ownIndex;
  return route.method !== 'ALL' || route.handler.length < 2;
}
