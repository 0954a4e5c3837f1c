/** A decided register. */
export interface Decided<Value = unknown> {
  readonly name: string;
  /** As `read` returns it. */
  readonly value: Value;
  /** The bytes that were written. */
  readonly bytes: Uint8Array;
  /** The ballot of the value: `round/member/incarnation`. */
  readonly ballot: string;
  /** The id of the operation that won. */
  readonly winner: string;
}

/** The outcome of a write. `value`, `bytes`, `ballot` and `winner` are those of the register. */
export interface WriteOutcome<Value = unknown> extends Decided<Value> {
  /**
   * `won` if the register has this write's value, `lost` if it has another's. If `winner` is its own `opId` then,
   * that id was used before for another value.
   */
  readonly outcome: 'won' | 'lost';
  /** The id of this write. */
  readonly opId: string;
}

/** An entry of `writeMany`. */
export interface WriteEntry<Input = unknown> {
  readonly name: string;
  readonly value: Input;
  /** As in `WriteOptions`. */
  readonly opId?: string | undefined;
}

/** An outcome of `readMany`. */
export type ReadOutcome<Value = unknown> =
  | (Decided<Value> & { readonly outcome: 'decided' })
  | { readonly outcome: 'empty'; readonly name: string; readonly value: undefined };

/** A register of a list without values. */
export interface ListedOutcome {
  readonly outcome: 'listed';
  readonly name: string;
  readonly value: undefined;
}

/** A failed operation of `writeMany` or `readMany`. */
export interface FailedOutcome {
  readonly outcome: 'failed';
  readonly name: string;
  readonly value: undefined;
  /** The error that `write` or `find` would have thrown. */
  readonly error: unknown;
}

/** A decision that `watch` yields. */
export interface WatchedDecision<Value = unknown> extends Decided<Value> {
  /**
   * `decided`. It has no type, so that a function for decisions accepts every item of a loop, as in the first release.
   */
  // biome-ignore lint/suspicious/noExplicitAny: nothing else accepts a gap, and keeps a decision a `WatchItem`.
  readonly type: any;
  /** The same as `winner`. */
  readonly opId: string;
}

/** Reports that decisions may be missing. Read the registers that you must not miss. */
export interface WatchGap {
  readonly type: 'gap';
  readonly name: undefined;
  readonly value: undefined;
  /** The beginning of the gap, in milliseconds of Unix time. */
  readonly fromMs: number;
  /** Its end. */
  readonly toMs: number;
}

export type WatchItem<Value = unknown, Gap = WatchGap> =
  | (Decided<Value> & { readonly type: 'decided'; readonly opId: string })
  | Gap;

/** A gap in a loop that may take every item for a decision: such a loop gets none. */
export interface UnnoticedGap extends WatchGap {
  readonly name: never;
  readonly value: never;
  readonly bytes: never;
  readonly ballot: never;
  readonly winner: never;
  readonly opId: never;
}

/** A decision in the stream of decisions. */
export interface KeptDecision<Value = unknown> extends Decided<Value> {
  /** The sequence in the stream, which rises. */
  readonly sequence: number;
}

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
export interface Watch<Value = unknown> extends Subscription<WatchItem<Value, UnnoticedGap>> {}

/** The stream of decisions. After `stop`, the loop gets no more. */
export interface Decisions<Value = unknown> extends Subscription<KeptDecision<Value>> {}
