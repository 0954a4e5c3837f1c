import type { Msg } from 'nats';
import { attempt, type OnFailure } from '../../timing/timers.ts';

/** The time for requests in one turn of the event loop. */
const PORTION_MS = 10;
/** The requests that may wait for a later turn, and the bytes of their payloads. Further ones are refused. */
const REQUESTS_MAX = 32_768;
const BYTES_MAX = 33_554_432;
/** The longest wait. Older requests are refused, because their clients may have given up. */
const WAIT_MAX_MS = 1_000;

const NO_MESSAGE = { data: new Uint8Array(0) } as Msg;

/** The two ways to end a request. `receivedMs` is the time at which it arrived, by `performance.now()`. */
export interface Handler {
  readonly handle: (message: Msg, receivedMs: number) => void;
  /** Refuses it without parsing it. */
  readonly refuse: (message: Msg, receivedMs: number) => void;
  /** Receives the errors of both. */
  readonly onFailure: OnFailure;
}

interface Waiting {
  readonly handler: Handler;
  readonly message: Msg;
  readonly receivedMs: number;
}

/**
 * Handles the requests of clients in portions. Many can arrive in one turn of the event loop. Handled in that turn,
 * they would delay the votes and commits that all earlier requests wait for, until these time out.
 */
export class Intake {
  readonly #now: () => number;
  #waiting: Waiting[] = [];
  /** The index of the request that has waited longest. */
  #first = 0;
  #bytes = 0;
  /** The time spent on requests since the last pause. */
  #spentMs = 0;
  #isPaused = false;

  constructor(now = () => performance.now()) {
    this.#now = now;
  }

  /** Handles a request at once, or after those that wait. */
  take(handler: Handler, message: Msg): void {
    const receivedMs = this.#now();
    if (!this.#isPaused) this.#spend(handler, message, receivedMs, receivedMs);
    else if (this.#waiting.length - this.#first >= REQUESTS_MAX || this.#bytes >= BYTES_MAX) {
      handler.refuse(message, receivedMs);
    } else {
      this.#bytes += message.data.length;
      this.#waiting.push({ handler, message, receivedMs });
    }
  }

  /** Does some work in the place of a request. It is never refused, and must not throw. */
  schedule(work: () => void, onFailure: OnFailure): void {
    this.take({ handle: work, refuse: work, onFailure }, NO_MESSAGE);
  }

  #spend({ handle, refuse, onFailure }: Handler, message: Msg, receivedMs: number, beganMs: number): void {
    const work = beganMs - receivedMs > WAIT_MAX_MS ? refuse : handle;
    try {
      work(message, receivedMs);
    } catch (error) {
      onFailure(error);
    }
    this.#spentMs += this.#now() - beganMs;
    if (this.#spentMs < PORTION_MS) return;
    this.#isPaused = true;
    setImmediate(attempt, () => this.#goOn(), onFailure);
  }

  #goOn(): void {
    this.#isPaused = false;
    this.#spentMs = 0;
    while (!this.#isPaused) {
      const waiting = this.#waiting[this.#first];
      if (waiting === undefined) break;
      const { handler, message, receivedMs } = waiting;
      this.#first += 1;
      this.#bytes -= message.data.length;
      this.#spend(handler, message, receivedMs, this.#now());
    }
    // Frees handled requests, at a cost that does not depend on the number of waiting ones.
    if (2 * this.#first < this.#waiting.length) return;
    this.#waiting = this.#waiting.slice(this.#first);
    this.#first = 0;
  }
}
