import { RefusedError } from '../../common/contract/errors.ts';
import { natsFaultOf } from '../../common/nats-libraries/nats-errors.ts';
import type { Connection } from '../connection.ts';
import type { FailedOutcome } from '../outcomes.ts';
import type { Many } from '../registers.ts';
import { ByteWindow, OUTAGE_FACTOR, UNKNOWN_VALUE_BYTES, WINDOW_BYTES_MAX } from '../requests/window.ts';
import { OutageDetector } from './outage-detector.ts';

/*
 * Two limits decide how far operations run ahead of the loop. The number of operations grows by one with each quick
 * one and shrinks with each slow one, which follows the speed of the members. A `ByteWindow` follows the speed of the
 * link. The size of a reply is not known in advance, so an operation counts with the size of recent values.
 *
 * In an outage each operation takes its whole timeout, however few there are. Then the limits grow, so that the loop does
 * not wait for one timeout after the other. The `CircuitBreaker` holds those operations back, and releases them slowly.
 */

/** The most operations in flight, or finished and not yet taken by the loop. */
const BEGUN_MAX = 2_000;
const BEGUN_INITIAL = 200;
/** The duration of an operation above which fewer are started, because some would miss their deadline. */
const LONG_MS = 500;
/** The share of the expected size of a value that remains after a smaller one. */
const EXPECTED_DECAY = 0.99;

/**
 * Carries out the operation for an item.
 * @param sends takes the size of the request. Call it before the first `await`.
 */
export type CarryOut<Item, Outcome> = (item: Item, sends: (bytes: number) => void) => Promise<Outcome>;

/** Takes items from a source and begins their operations, as far as the limits allow. */
export class ReadAhead<Item, Outcome> {
  readonly #source: AsyncIterator<Item>;
  readonly #nameOf: (item: Item) => string;
  readonly #carryOut: CarryOut<Item, Outcome>;
  readonly #begun: Promise<Outcome | FailedOutcome>[] = [];
  readonly #window = new ByteWindow();
  readonly #detector: OutageDetector;
  readonly #areReads: boolean;
  #begunMax = BEGUN_INITIAL;
  #expectedBytes: number;
  #hasSeenValue = false;
  /** The bytes of the values in outcomes that the loop has not taken. */
  #finishedBytes = 0;
  #end: { readonly error?: unknown } | undefined;
  #wakeLoop: () => void = () => undefined;
  #wakeSource: () => void = () => undefined;

  /** @param readsOver undefined unless the operations are reads. */
  constructor(
    items: Many<Item>,
    nameOf: (item: Item) => string,
    carryOut: CarryOut<Item, Outcome>,
    readsOver?: Connection,
  ) {
    this.#source = (Symbol.asyncIterator in items ? items : fromCollection(items))[Symbol.asyncIterator]();
    this.#nameOf = nameOf;
    this.#carryOut = carryOut;
    this.#detector = new OutageDetector(readsOver);
    this.#areReads = readsOver !== undefined;
    this.#expectedBytes = this.#areReads ? UNKNOWN_VALUE_BYTES : 0;
  }

  /** The oldest operation that the loop has not taken. */
  get first(): Promise<Outcome | FailedOutcome> | undefined {
    return this.#begun[0];
  }

  /** Removes the oldest operation, which had this outcome. */
  shift(outcome: Outcome | FailedOutcome): void {
    void this.#begun.shift();
    this.#finishedBytes -= valueBytesOf(outcome);
    this.#wakeSource();
  }

  /**
   * Waits for another operation, and returns false if none follows.
   * @throws the error of the source, or of a closed connection.
   */
  async more(): Promise<boolean> {
    if (this.#end === undefined) await new Promise<void>((resolve) => (this.#wakeLoop = resolve));
    if (this.#begun.length > 0) return true;
    if (this.#end !== undefined && 'error' in this.#end) throw this.#end.error;
    return false;
  }

  /** Begins operations until the source or the loop ends. Never rejects. */
  async run(): Promise<void> {
    try {
      while (this.#end === undefined) {
        const next = await this.#source.next();
        if (next.done || this.#end !== undefined) break;
        this.#begun.push(this.#settle(next.value));
        this.#wakeLoop();
        while (this.#isFull && this.#end === undefined) {
          await new Promise<void>((resolve) => (this.#wakeSource = resolve));
        }
      }
      this.#end ??= {};
    } catch (error) {
      this.#end ??= { error };
    }
    this.#wakeLoop();
  }

  /** Takes no more items, and closes the source. It does not wait for that, because the source may wait for an item. */
  end(end: { readonly error?: unknown } = {}): void {
    if (this.#end === undefined) void close(this.#source);
    if (!('error' in (this.#end ?? {}))) this.#end = end;
    this.#wakeLoop();
    this.#wakeSource();
  }

  get #isFull(): boolean {
    return this.#begun.length >= this.#begunMax || !this.#window.hasRoom || this.#finishedBytes >= WINDOW_BYTES_MAX;
  }

  async #settle(item: Item): Promise<Outcome | FailedOutcome> {
    const startedMs = performance.now();
    // The source may reuse the item.
    const name = this.#nameOf(item);
    let bytes = 0;
    try {
      let sentBytes = 0;
      const carried = this.#carryOut(item, (sent) => (sentBytes = sent));
      bytes = Math.max(sentBytes, Math.floor(this.#expectedBytes));
      this.#window.add(bytes);
      const outcome = await carried;
      this.#learnSize(valueBytesOf(outcome));
      this.#detector.noteAnswer(performance.now() - startedMs);
      return outcome;
    } catch (error) {
      this.#detector.noteFailure(error, performance.now() - startedMs, this.#hasSeenValue ? bytes : 0);
      const { cause } = Object(error);
      if (natsFaultOf(cause) === 'closed') this.end({ error: new RefusedError(503, CLOSED, cause) });
      return { outcome: 'failed', name, value: undefined, error };
    } finally {
      this.#adjustLimits(bytes, performance.now() - startedMs);
      this.#wakeSource();
    }
  }

  #adjustLimits(bytes: number, tookMs: number): void {
    if (this.#detector.isOutage) {
      this.#begunMax = Math.min(BEGUN_MAX, this.#begunMax + OUTAGE_FACTOR - 1);
      // Reads keep the size of the values that they have seen, because all their replies arrive once the members return.
      const isSized = this.#areReads && this.#hasSeenValue;
      if (!isSized) this.#expectedBytes = 0;
      this.#window.removeUnanswered(bytes, isSized);
    } else {
      this.#begunMax = tookMs > LONG_MS ? Math.max(1, this.#begunMax - 1) : Math.min(BEGUN_MAX, this.#begunMax + 1);
      if (this.#detector.isInDoubt) this.#window.removeInDoubt(bytes);
      else this.#window.remove(bytes, tookMs);
    }
  }

  #learnSize(bytes: number): void {
    this.#finishedBytes += bytes;
    this.#expectedBytes = Math.max(bytes, this.#hasSeenValue ? this.#expectedBytes * EXPECTED_DECAY : 0);
    this.#hasSeenValue = true;
  }
}

const CLOSED = 'The connection to NATS is closed, so no further operation of this loop was begun. Connect again.';

function valueBytesOf(outcome: unknown): number {
  return (outcome as { readonly bytes?: Uint8Array } | undefined)?.bytes?.length ?? 0;
}

async function* fromCollection<Item>(items: Iterable<Item>): AsyncGenerator<Item, void> {
  for (const item of items) yield item;
}

async function close(source: AsyncIterator<unknown>): Promise<void> {
  try {
    await source.return?.();
  } catch {
    // The loop has ended for another reason, which its caller is told.
  }
}
