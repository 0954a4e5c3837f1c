import type { NakOptions } from './options.ts';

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

/** The items of `list`, for one loop. */
export interface Listing<Item> extends AsyncIterable<Item> {
  /**
   * Returns whether a register follows the last one that the loop got.
   *
   * Unless the list has reached its end, it asks the members, and throws the errors of `list`.
   */
  hasMore(): Promise<boolean>;
}

/** The items of one loop. `await` runs it instead, and returns them as an array. */
export interface AwaitableLoop<Item> extends AsyncIterable<Item>, PromiseLike<Item[] & AsyncIterable<Item>> {}

/** A failed operation of `writeMany` or `readMany`. */
export interface FailedOutcome {
  readonly outcome: 'failed';
  readonly name: string;
  readonly value: undefined;
  /** The error that `write` or `find` would have thrown. */
  readonly error: unknown;
}

/** The outcome of `retire`. */
export interface RetireOutcome {
  /** False if this call changed nothing for certain, because earlier rules covered as much. */
  readonly isNew: boolean;
  /** How far the mark of a `keep` lags. Names stay open until it reaches them. Absent if it is on time. */
  readonly lagMs?: number;
}

/** The outcome of `retire` with `dryRun`. */
export interface RetirePreview {
  /** The number of decided registers that the rule would retire now. */
  readonly covered: number;
  /** The first ten of their names. */
  readonly examples: string[];
  /** What looks wrong, as the sentences that `stele retire` prints. Absent if nothing does. */
  readonly warnings?: string[];
  /** The warning for which a first time mark is refused: it would erase registers by chance. Usually absent. */
  readonly danger?: string;
}

/** A decision that `watch` yields. */
export interface WatchedDecision<Value = unknown> extends Decided<Value> {
  readonly type: 'decided';
  /** The same as `winner`. */
  readonly opId: string;
}

/** Reports that decisions may be missing. Read the registers that you must not miss. */
export interface WatchGap {
  readonly type: 'gap';
  /** The beginning of the gap, in milliseconds of Unix time. */
  readonly fromMs: number;
  /** Its end. */
  readonly toMs: number;
}

/** An item of `watch`. A gap has no `name` and no `value`, so a loop compiles only if it tests `type`. */
export type WatchItem<Value = unknown> = WatchedDecision<Value> | WatchGap;

/** A decision in the stream of decisions. Only the first call of `ack` or `nak` counts. */
export interface KeptDecision<Value = unknown> extends Decided<Value> {
  /** The sequence in the stream, which rises. */
  readonly sequence: number;
  /** Tells JetStream that the decision was processed. A loop with the option `ack: 'manual'` must call it for each. */
  ack(): void;
  /** Has a `durable` deliver the decision again, while the loop goes on. */
  nak(options?: NakOptions): void;
  /** Returns 1 the first time. It also counts deliveries to loops that never got to the decision. */
  deliveries(): number;
}

/** The outcome of a ping. `nobody`: NATS knows no client that would answer. `silent`: no answer came in time. */
export type PingOutcome = 'answered' | 'nobody' | 'silent';
