import { RefusedError, UnavailableError, UnknownOutcomeError } from '../contract/errors.ts';
import { natsFaultOf } from '../nats-libraries/nats-errors.ts';
import type { FailedOutcome } from './outcomes.ts';
import type { Many } from './registers.ts';
import { ByteWindow, OUTAGE_FACTOR, WINDOW_BYTES_MAX } from './requests/window.ts';

/*
 * Two limits decide how far operations run ahead of the loop. The number of operations grows by one with each quick
 * one and shrinks with each slow one, which follows the speed of the members. A `ByteWindow` follows the speed of the
 * link. The size of a reply is not known in advance, so an operation counts with the size of recent values.
 *
 * In an outage each operation takes its whole timeout, however few there are. Then the limits grow, so that the loop does
 * not wait for one timeout after the other.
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
  #begunMax = BEGUN_INITIAL;
  #expectedBytes: number;
  #hasSeenValue = false;
  /** The bytes of the values in outcomes that the loop has not taken. */
  #finishedBytes = 0;
  #answeredMs = Number.NEGATIVE_INFINITY;
  /** Whether operations fail, and none is answered. */
  #isOutage = false;
  #end: { readonly error?: unknown } | undefined;
  #wakeLoop: () => void = () => undefined;
  #wakeSource: () => void = () => undefined;

  constructor(items: Many<Item>, nameOf: (item: Item) => string, carryOut: CarryOut<Item, Outcome>, bytes: number) {
    this.#source = (Symbol.asyncIterator in items ? items : fromCollection(items))[Symbol.asyncIterator]();
    this.#nameOf = nameOf;
    this.#carryOut = carryOut;
    this.#expectedBytes = bytes;
  }

  /** The oldest operation that the loop has not taken. */
  get first(): Promise<Outcome | FailedOutcome> | undefined {
    return this.#begun[0];
  }

  /** Removes the oldest operation, which had this outcome. */
  shift(outcome: Outcome | FailedOutcome): void {
    this.#begun.shift();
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
      this.#answeredMs = performance.now();
      this.#isOutage = false;
      return outcome;
    } catch (error) {
      // Slow members still answer other operations while this one runs out of time.
      this.#isOutage ||= isUnavailable(error) && this.#answeredMs < (startedMs + performance.now()) / 2;
      const { cause } = Object(error);
      if (natsFaultOf(cause) === 'closed') this.end({ error: new RefusedError(503, CLOSED, cause) });
      return { outcome: 'failed', name, value: undefined, error };
    } finally {
      this.#adjustLimits(bytes, performance.now() - startedMs);
      this.#wakeSource();
    }
  }

  #adjustLimits(bytes: number, tookMs: number): void {
    if (this.#isOutage) {
      this.#begunMax = Math.min(BEGUN_MAX, this.#begunMax + OUTAGE_FACTOR - 1);
      this.#expectedBytes = 0;
      this.#window.removeUnanswered(bytes);
    } else {
      this.#begunMax = tookMs > LONG_MS ? Math.max(1, this.#begunMax - 1) : Math.min(BEGUN_MAX, this.#begunMax + 1);
      this.#window.remove(bytes, tookMs);
    }
  }

  #learnSize(bytes: number): void {
    this.#finishedBytes += bytes;
    this.#expectedBytes = Math.max(bytes, this.#hasSeenValue ? this.#expectedBytes * EXPECTED_DECAY : 0);
    this.#hasSeenValue = true;
  }
}

const CLOSED = 'The connection to NATS is closed, so no further operation of this loop was begun. Connect again.';

/** Returns whether an operation failed for lack of members or of NATS. A refusal for overload shows that both are there. */
function isUnavailable(error: unknown): boolean {
  if (RefusedError.is(error)) return error.isRetryable && error.status !== 429;
  return UnknownOutcomeError.is(error) || UnavailableError.is(error);
}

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
