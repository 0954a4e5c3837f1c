import type { Msg } from 'nats';
import type { OnFailure } from '../../../common/timing/timers.ts';
import { type Item, TimeSlicedQueue } from './time-sliced-queue.ts';

const REQUESTS = { sliceMs: 10, itemsMax: 65_536, bytesMax: 33_554_432 };
const REFUSALS = { sliceMs: 0.5, itemsMax: 65_536, bytesMax: 16_777_216 };
/** The longest wait. Older requests are refused, because their clients may have given up. */
const WAIT_MAX_MS = 1_000;

const NO_MESSAGE = { data: new Uint8Array(0) } as Msg;

/** The two ways to end a request. `receivedMs` is the time at which it arrived, by `performance.now()`. */
export interface Handler {
  /** Returns `'free'` if it has only put the request into another queue, which takes no part of a time slice. */
  readonly handle: (message: Msg, receivedMs: number) => unknown;
  /** Refuses it without parsing it. */
  readonly refuse: (message: Msg, receivedMs: number) => void;
  /** Receives the errors of both. */
  readonly onFailure: OnFailure;
}

interface Request extends Item {
  readonly handler: Handler;
  readonly message: Msg;
  readonly receivedMs: number;
}

/**
 * Handles the requests of clients in time slices. Many can arrive in one turn of the event loop. Handled in that turn,
 * they would delay the votes and commits that all earlier requests wait for.
 */
export class Intake {
  readonly now: () => number;
  readonly #requests: TimeSlicedQueue<Request>;
  readonly #refusals: TimeSlicedQueue<Item & { readonly send: () => void }>;
  #lastRefused: ArrayBufferLike | undefined;

  constructor(now = () => performance.now()) {
    this.now = now;
    this.#requests = new TimeSlicedQueue(REQUESTS, now, ({ handler, message, receivedMs }, nowMs) => {
      if (nowMs - receivedMs <= WAIT_MAX_MS) return handler.handle(message, receivedMs) === 'free' ? 'free' : undefined;
      handler.refuse(message, receivedMs);
      // If these used up the time slice, the requests behind them would grow too old in turn, and none would be handled.
      return 'free';
    });
    this.#refusals = new TimeSlicedQueue(REFUSALS, now, ({ send }) => void send());
  }

  /** Handles a request at once, or after those that wait. Refuses it if too many do. */
  take(handler: Handler, message: Msg): void {
    const receivedMs = this.now();
    const request = { handler, message, receivedMs, bytes: message.data.length, onFailure: handler.onFailure };
    if (!this.#requests.offer(request, receivedMs)) handler.refuse(message, receivedMs);
  }

  /** Does some work in the place of a request. It is never refused, and must not throw. */
  schedule(work: () => void, onFailure: OnFailure): void {
    this.take({ handle: work, refuse: work, onFailure }, NO_MESSAGE);
  }

  /**
   * Sends a refusal for overload in the time that other work leaves, or at once if too many wait. A refusal costs about
   * half as much as a small write, and frees its client to send more. A flooded member that sent them first would do
   * nothing else.
   */
  sendRefusal({ data: { buffer } }: Msg, send: () => void, onFailure: OnFailure): void {
    // The payload is a view of everything that arrived with it, and keeps all that in memory.
    const bytes = buffer === this.#lastRefused ? 0 : buffer.byteLength;
    if (this.#refusals.offer({ send, bytes, onFailure }, this.now())) this.#lastRefused = buffer;
    else send();
  }
}
