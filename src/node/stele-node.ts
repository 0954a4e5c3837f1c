import type { MemberStatus } from '../common/contract/status.ts';
import type { Listener } from '../common/events.ts';
import type { Health } from './observe/health.ts';

// The public declarations import this file, and must not lead to those of a NATS library.

/** A member in this process. */
export interface SteleNode {
  /** Returns the current status of the member. */
  status(): MemberStatus;
  /** Returns the health of the member, for the probes of a supervisor. */
  health(): Health;
  /**
   * Returns the metrics of the member in the text format of Prometheus, to be served as `text/plain; version=0.0.4`.
   *
   * You can append them to other metrics. `docs/METRICS.md` explains them.
   */
  metrics(): Promise<string>;
  /**
   * Subscribes to the events of the member, the current state first. Returns a function that unsubscribes. The listener
   * must not change the bytes of values.
   *
   * The first call comes soon after this returns. An error of the listener does not affect the member: see `Listener`.
   */
  subscribe(listener: Listener): () => void;
  /**
   * Refuses new requests, completes those in progress, and closes the store. The connection stays open.
   *
   * The promise settles as `done` does, within `drainTimeoutMs` and two seconds, whatever state NATS is in. A slow disk
   * adds the time that it takes to close the store.
   */
  drain(): Promise<void>;
  /**
   * Resolves once the member has drained. Rejects with a `SteleError` if it had to stop.
   *
   * You can ignore it: it never causes an unhandled rejection.
   */
  readonly done: Promise<void>;
}
