import type { Attempt } from '../attempt.ts';
import { type Layers, OUTSIDE } from '../layers.ts';
import { override } from '../override.ts';
import { warnOfWaiting } from '../problems.ts';
import type { Answer } from '../responses.ts';
import { hasArrived } from './body.ts';
import { type Audience, type Emitter, EventFilter, type Listener, type Signs } from './event-filter.ts';
import { isCalledByDriver, seemsOwn } from './origin.ts';
import type { NodeRequest } from './request.ts';
import type { NodeResponse } from './response.ts';

/*
 * Frameworks such as tRPC and Yoga drop a response, or end it without its body, once the connection has closed. So the
 * handler learns of that only when its attempt is over. Earlier middleware learns at once.
 *
 * The same events tell that a response has been sent. A job that sends a response of unknown origin may wait for them,
 * while the attempt waits for that job. So they reach the listeners of the sender. They reach all other listeners only
 * if the response seems to be the handler's (origin.ts), because a handler may also stop on them after a deadline.
 */

type Request = NodeRequest & { socket?: { readonly writable: boolean }; destroy?: Listener };
type Source = { prependListener?(event: 'end', listener: () => void): unknown } | undefined;
type Response = NodeResponse & { readonly socket?: unknown; readonly writableFinished?: boolean };

const OF_RESPONSE: Signs = { events: ['finish', 'close'], flags: ['closed', '_closed', 'destroyed'] };
const OF_SOCKET: Signs = { events: ['end', 'error', 'close'], flags: ['destroyed', 'writable', 'readable'] };
const OF_HTTP2_REQUEST: Signs = { events: ['aborted'], flags: ['aborted'] };

/** The attempts on a connection end in any order, so they share one filter, which the last of them removes. */
const socketFilters = new WeakMap<Emitter, EventFilter>();

/** A test double may be no emitter. */
const isEmitter = (object: unknown): object is Emitter => Object(object).rawListeners !== undefined;

/** Keeps the end of the connection from the code and the listeners that come after the middleware. */
export class DisconnectFilter implements Audience {
  isOver = false;
  readonly #response: Response;
  readonly #socket: unknown;
  readonly #attempt: Attempt;
  readonly #layers: Layers;
  readonly #filters: EventFilter[] = [];
  /** The listeners that came after the middleware, with the job that added each, if any. */
  readonly #later = new Map<Listener, number | undefined>();
  readonly #senders: (number | 'handler' | undefined)[] = [];
  /** The sender, until its microtasks have run. They include the callers that await it, which lack its number. */
  #sending: number | undefined;
  /** The number of responses whose stream a listener could still destroy. */
  #unread = 0;
  readonly #postponed: (() => void)[] = [];
  #sent: 'nothing' | 'possible timeout' | 'response' = 'nothing';
  #isFromDriver: boolean | undefined;
  /** Whether the connection is reporting its end. It is a socket too, and earlier middleware may respond then. */
  #isEnding = false;
  #seemsOwn = false;

  constructor(request: Request, response: Response, attempt: Attempt, layers: Layers) {
    const [isHttp1, hasLeft] = [request.httpVersionMajor === 1, isClosed(response)];
    this.#response = response;
    this.#socket = isHttp1 ? request.socket : undefined;
    this.#attempt = attempt;
    this.#layers = layers;
    if (isEmitter(response)) this.#join(new EventFilter(response, OF_RESPONSE, hasLeft));
    response.once('pipe', (source?: Source) => this.#notePipe(source));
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

  /** Notes that other code than the handler's begins a response. Later middleware may end it from another callback. */
  noteBegun(): void {
    this.#isFromDriver ??= !this.#isEnding && isCalledByDriver();
  }

  /** Notes that the running code has sent a response of unknown origin, whose body may still be being read. */
  noteSent(response: Answer | Promise<Answer>, mayBeTimeout: boolean): void {
    this.noteBegun();
    const mayBeOwn = this.#sent === 'nothing' && !mayBeTimeout;
    // A deadline answers only once.
    const isHandler = this.#layers.isInHandler || (this.#sent !== 'nothing' && !mayBeTimeout);
    this.#sent = mayBeTimeout ? 'possible timeout' : 'response';
    this.#sending = this.#layers.markJob();
    this.#senders.push(isHandler ? 'handler' : this.#sending);
    this.#unread += 1;
    void Promise.allSettled([response]).then(([read]) => {
      this.#seemsOwn = mayBeOwn && 'value' in read && seemsOwn(read.value.status, this.#isFromDriver === true);
      if (this.#seemsOwn) this.#senders.push('handler');
      this.#unread -= 1;
      this.#flush();
    });
    void this.#attempt.nearlyOver.then(() => {
      if (!this.isOver && this.#filters.some((filter) => filter.isWithholding)) warnOfWaiting();
    });
    queueMicrotask(() => {
      // A sender can also tell from the flags that the connection has closed.
      const listeners = isClosed(this.#response) ? [...this.#later.keys()] : [];
      for (const listener of listeners) if (this.#isOfSender(listener)) this.noteCalled(listener);
      process.nextTick(() => {
        this.#sending = undefined;
      });
    });
  }

  noteAdded(listener: Listener, emitter: Emitter): void {
    const isOutside = this.#layers.current === OUTSIDE;
    const isOfOtherRequest = isOutside && emitter === this.#socket && emitter !== this.#response.socket;
    if (isOfOtherRequest) return;
    const isOfJob = isOutside && emitter !== this.#socket && !this.isOver;
    this.#later.set(listener, isOfJob ? (this.#sending ?? this.#layers.markJob()) : this.#later.get(listener));
    // The flags are masked, so `finished` waits for an event that may have passed.
    if (this.#seemsOwn && !this.isOver) queueMicrotask(() => this.#flush());
  }

  noteCalled(listener: Listener): void {
    if (!this.#later.has(listener)) this.#noteEnding();
    else if (this.isOver) this.#attempt.noteDisconnect();
    // A premature close would fail a handler whose response is complete, and a retry would run it again.
    else if (this.#sent === 'response' && !this.#response.writableFinished) this.#attempt.takeFallback();
    else if (this.#seemsOwn) this.#attempt.confirmFallback();
  }

  hidesFrom(listener: Listener, emitter: object): boolean {
    if (this.isOver || !this.#later.has(listener)) return false;
    return emitter !== this.#response || this.#unread > 0 || !this.#isOfSender(listener);
  }

  #noteEnding(): void {
    if (this.isOver || this.#isEnding) return;
    this.#isEnding = true;
    queueMicrotask(() => {
      this.#isEnding = false;
    });
  }

  #isOfSender(listener: Listener): boolean {
    const job = this.#later.get(listener);
    return this.#sent !== 'nothing' && this.#senders.some((one) => one === 'handler' || (job && one === job));
  }

  /** A stream may flow in any context. Its sender is the code that has piped it. */
  #notePipe(source: Source): void {
    if (this.isOver) return;
    const sender = this.#layers.isInHandler ? 'handler' : this.#layers.markJob();
    source?.prependListener?.('end', () => this.#senders.push(sender));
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
    override(request, 'destroy', (...args) => {
      const isEarly = !this.isOver && socket?.writable === false && hasArrived(request) && !request.readableEnded;
      if (!isEarly) return destroy.apply(request, args);
      this.#postponed.push(() => destroy.apply(request, args));
      return request;
    });
  }
}

/** Returns whether a response has emitted `close`. */
export function isClosed(response: NodeResponse & { closed?: boolean; stream?: { destroyed: boolean } }): boolean {
  return (response.stream?.destroyed ?? response.closed) === true;
}
