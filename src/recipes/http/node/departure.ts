import type { Attempt } from '../attempt.ts';
import { type Layers, OUTSIDE } from '../layers.ts';
import { hasArrived } from './body.ts';
import { type Audience, type Emitter, EventFilter, type Listener, type Signs } from './event-filter.ts';
import type { NodeRequest } from './request.ts';
import type { NodeResponse } from './response.ts';

/*
 * Frameworks such as tRPC and Yoga drop a response, or end it without its body, once the connection has closed. So the
 * handler learns of that only when its attempt is over. Earlier middleware learns at once.
 *
 * The same events tell that a response has been sent. The sender of a response of unknown origin may wait for them,
 * while the attempt waits for the handler. So they reach every listener that may be the sender's.
 */

type Request = NodeRequest & { socket?: { readonly writable: boolean }; destroy?: Listener };
type Response = NodeResponse & { readonly socket?: unknown; readonly writableFinished?: boolean };

const OF_RESPONSE: Signs = { events: ['finish', 'close'], flags: ['closed', '_closed', 'destroyed'] };
const OF_SOCKET: Signs = { events: ['end', 'error', 'close'], flags: ['destroyed', 'writable', 'readable'] };
const OF_HTTP2_REQUEST: Signs = { events: ['aborted'], flags: ['aborted'] };

/** The attempts on a connection end in any order, so they share one filter, which the last of them removes. */
const socketFilters = new WeakMap<Emitter, EventFilter>();

/** A test double may be no emitter. */
const isEmitter = (object: unknown): object is Emitter => Object(object).rawListeners !== undefined;

/** Keeps the end of the connection from the code and the listeners that come after the middleware. */
export class Departure implements Audience {
  isOver = false;
  readonly #response: Response;
  readonly #socket: unknown;
  readonly #attempt: Attempt;
  readonly #layers: Layers;
  readonly #filters: EventFilter[] = [];
  /** The listeners that came after the middleware, with the layer that added each. */
  readonly #later = new Map<Listener, number>();
  readonly #postponed: (() => void)[] = [];
  #sent: 'nothing' | 'possible timeout' | 'response' = 'nothing';

  constructor(request: Request, response: Response, attempt: Attempt, layers: Layers) {
    const [isHttp1, hasLeft] = [request.httpVersionMajor === 1, isClosed(response)];
    this.#response = response;
    this.#socket = isHttp1 ? request.socket : undefined;
    this.#attempt = attempt;
    this.#layers = layers;
    if (isEmitter(response)) this.#join(new EventFilter(response, OF_RESPONSE, hasLeft));
    if (isEmitter(this.#socket)) this.#joinSocket(this.#socket, hasLeft);
    if (isHttp1) this.#keepBody(request);
    else if (isEmitter(request)) this.#join(new EventFilter(request, OF_HTTP2_REQUEST, hasLeft));
    void attempt.over.then(() => {
      this.isOver = true;
      this.#flush();
      for (const step of this.#postponed) step();
    });
  }

  get isRunning(): boolean {
    return !this.isOver && this.#layers.current !== OUTSIDE;
  }

  /** Notes a response of unknown origin. The end of a possible timeout stays hidden from the handler's own context. */
  noteSent(mayBeTimeout: boolean): void {
    this.#sent = mayBeTimeout ? 'possible timeout' : 'response';
    queueMicrotask(() => this.#flush());
  }

  noteAdded(listener: Listener, emitter: Emitter): void {
    const layer = this.#layers.current;
    const isOfOtherRequest = layer === OUTSIDE && emitter === this.#socket && emitter !== this.#response.socket;
    if (!isOfOtherRequest) this.#later.set(listener, layer);
  }

  noteCalled(listener: Listener): void {
    if (!this.#later.has(listener)) return;
    if (this.isOver) this.#attempt.noteDeparture();
    // A premature close would fail a handler whose response is complete, and a retry would run it again.
    else if (this.#sent === 'response' && !this.#response.writableFinished) this.#attempt.takeFallback();
  }

  hidesFrom(listener: Listener, emitter: object): boolean {
    const layer = this.#later.get(listener);
    if (this.isOver || layer === undefined) return false;
    if (emitter !== this.#response || this.#sent === 'nothing') return true;
    return this.#sent === 'possible timeout' && layer !== OUTSIDE;
  }

  #flush(): void {
    for (const filter of this.#filters) filter.flush();
  }

  #join(filter: EventFilter): void {
    filter.audiences.add(this);
    this.#filters.push(filter);
  }

  #joinSocket(socket: Emitter, hasLeft: boolean): void {
    const filter = socketFilters.get(socket) ?? new EventFilter(socket, OF_SOCKET, hasLeft);
    socketFilters.set(socket, filter);
    this.#join(filter);
    this.#postponed.push(() => {
      filter.audiences.delete(this);
      if (filter.remove()) socketFilters.delete(socket);
    });
  }

  /** Node destroys the request of a client that has left, and with it a body that the handler has yet to read. */
  #keepBody(request: Request): void {
    const { socket, destroy } = request;
    if (destroy === undefined || request.readableEnded) return;
    request.destroy = (...args) => {
      const isEarly = !this.isOver && socket?.writable === false && hasArrived(request) && !request.readableEnded;
      if (!isEarly) return destroy.apply(request, args);
      this.#postponed.push(() => destroy.apply(request, args));
      return request;
    };
  }
}

/** Returns whether a response has emitted `close`. */
export function isClosed(response: NodeResponse & { closed?: boolean; stream?: { destroyed: boolean } }): boolean {
  return (response.stream?.destroyed ?? response.closed) === true;
}
