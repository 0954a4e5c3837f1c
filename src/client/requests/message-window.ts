import { Window } from '../../common/timing/window.ts';

/*
 * Decides how many messages of one scope are in flight. Near members get two, so that load makes the messages larger.
 * A message to far members spends its time in transit, and a call that waited for it would pay the distance twice. So
 * further messages follow it, spread over the round trip.
 *
 * A client sees only how long its messages take, and tells distance from load by two signs:
 *
 * - Load passes, and distance stays. The round trip is the lowest recent median of the durations. The window grows
 *   while messages take about that long, and shrinks when they take much longer or fail.
 * - If the client's own calls are enough work to fill the round trip, no further message is sent.
 *
 * A round trip that is too short makes a call wait for an earlier message. One that is too long, as when other clients
 * keep the members busy for minutes, costs at most one small message per `PAUSE_MS_MIN` and scope.
 */

/** The messages that may always be in flight, so that client and members work at the same time. */
export const MESSAGES_MIN = 2;
const MESSAGES_MAX = 32;
const PAUSE_MS_MIN = 4;
/** The shortest round trip in which a further message has room. */
const FAR_MS = 10;
/** A message was delayed by load if it takes this many round trips, or `SLOW_MS`. */
const SLOW_TRIPS = 2;
const SLOW_MS = 500;
/** The durations in one median. A minimum would not do, because a member answers a repeated write by itself. */
const SAMPLES = 15;
/** The time after which a higher median replaces the lowest, since the route may have changed. */
const MEMORY_MS = 60_000;
/** Generous estimates of the time that members spend on a call, and that the network spends on its bytes. */
const CALL_MS = 0.5;
const BYTES_PER_MS = 4_096;
const NEVER = Number.NEGATIVE_INFINITY;

/** How a message ended: with an outcome that needs a majority, with outcomes that one member may know, or with none. */
export type Ending = 'majority' | 'known' | 'failed';

/** Adapts the number of messages in flight to the round trip. */
export class MessageWindow {
  readonly #window = new Window({ min: MESSAGES_MIN, max: MESSAGES_MAX });
  #samplesMs: number[] = [];
  #roundTripMs = 0;
  #measuredAtMs = NEVER;
  /** The estimated work of the messages in flight, in all scopes. */
  #workMs = 0;

  get size(): number {
    return this.#window.size;
  }

  /** The time between a message and a further one. */
  get pauseMs(): number {
    return Math.max(PAUSE_MS_MIN, this.#roundTripMs / this.#window.size);
  }

  /** Returns whether a scope may send a further message, given its messages in flight and its waiting calls. */
  hasRoom(messages: number, waiting: number): boolean {
    return messages < this.size && this.#workMs + waiting * CALL_MS < this.#roundTripMs;
  }

  /**
   * Records that a message is sent.
   * @returns a function that records its end.
   */
  begin(calls: number, bytes: number): (ending: Ending) => void {
    const { size } = this.#window;
    const sentMs = performance.now();
    const workMs = calls * CALL_MS + bytes / BYTES_PER_MS;
    this.#workMs += workMs;
    return (ending) => {
      const tookMs = performance.now() - sentMs;
      this.#workMs -= workMs;
      // A nearby member answers from its earlier decisions, which says nothing about the distance of the others.
      if (ending === 'known' && tookMs < FAR_MS) return;
      if (ending !== 'failed') this.#measure(tookMs);
      if (ending !== 'failed' && this.#isDistance(tookMs)) this.#window.onQuick(size);
      else this.#window.onSlow(size);
    };
  }

  #isDistance(tookMs: number): boolean {
    return this.#roundTripMs >= FAR_MS && tookMs < Math.min(SLOW_MS, SLOW_TRIPS * this.#roundTripMs);
  }

  #measure(tookMs: number): void {
    const count = this.#samplesMs.push(tookMs);
    if (count < SAMPLES && this.#measuredAtMs !== NEVER) return;
    const medianMs = this.#samplesMs.sort((a, b) => a - b)[count >> 1] ?? tookMs;
    if (count < SAMPLES) {
      // A new client goes by the few samples that it has.
      this.#roundTripMs = medianMs;
      return;
    }
    const nowMs = performance.now();
    this.#samplesMs = [];
    const isRecent = nowMs - this.#measuredAtMs < MEMORY_MS;
    if (isRecent && medianMs > Math.max(FAR_MS, this.#roundTripMs)) return;
    this.#roundTripMs = medianMs;
    this.#measuredAtMs = nowMs;
  }
}
