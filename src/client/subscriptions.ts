import type { KeptDecision, WatchItem } from './outcomes.ts';

declare global {
  // Programs may be compiled without the library that declares these, as with `lib: ["ES2023"]` and no types of Node.
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
  interface AsyncDisposable {
    [Symbol.asyncDispose](): PromiseLike<void>;
  }
}

/** A subscription for one loop. */
export interface Subscription<Item> extends AsyncIterable<Item>, AsyncDisposable {
  /** Ends the subscription and its loop. */
  stop(): void;
}

/** New decisions, and gaps. After `stop`, the loop still gets those that had arrived. */
export interface Watch<Value = unknown> extends Subscription<WatchItem<Value>> {}

/** The stream of decisions. After `stop`, the loop gets no more, and those without an acknowledgement come again. */
export interface Decisions<Value = unknown> extends Subscription<KeptDecision<Value>> {
  /**
   * Ends the loop, but keeps its decisions until each has its `ack` or `nak`, and resolves then.
   *
   * `stop` cuts a drain short; an aborted signal or a closed connection rejects it.
   */
  drain(): Promise<void>;
}
