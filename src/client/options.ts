import { BadInputError } from '../common/contract/errors.ts';

/** The longest duration of a timer. With a longer one it fires at once. */
export const DURATION_MS_MAX = 2_147_483_647;

/**
 * Checks a duration, if there is one.
 * @throws BadInputError for a duration that a timer cannot measure.
 */
export function assertDuration(option: string, durationMs: number | undefined): void {
  if (durationMs === undefined) return;
  if (Number.isSafeInteger(durationMs) && durationMs >= 1 && durationMs <= DURATION_MS_MAX) return;
  throw new BadInputError(
    `The option ${option} is ${String(durationMs)}. It must be a whole number of milliseconds from 1 to ${DURATION_MS_MAX}.`,
  );
}

/**
 * Checks a size, if there is one.
 * @throws BadInputError for an invalid size.
 */
export function assertBytes(option: string, bytes: number | undefined): void {
  if (bytes === undefined || (Number.isSafeInteger(bytes) && bytes >= 1)) return;
  throw new BadInputError(
    `The option ${option} is ${String(bytes)}. It must be a whole number of bytes from 1, or left out.`,
  );
}

/**
 * Checks the options of a call, and the two that most calls have.
 * @throws BadInputError for anything but an object, such as a pattern or a duration in its place.
 */
export function assertOptions(options: unknown): void {
  if (options === undefined || options === null) return;
  if (typeof options !== 'object' || Array.isArray(options) || isSignal(options)) {
    const given = typeof options === 'object' ? 'an array or a signal' : `a ${typeof options}`;
    throw new BadInputError(
      `The options are ${given}. Pass an object that names each, such as { pattern }, { opId }, { timeoutMs } or { signal }. Nothing was sent.`,
    );
  }
  const { signal, timeoutMs } = options as CallOptions;
  assertDuration('timeoutMs', timeoutMs);
  if (signal === undefined || isSignal(signal)) return;
  throw new BadInputError(
    'The option signal is not an AbortSignal. Pass controller.signal of the built-in AbortController. Nothing was sent.',
  );
}

function isSignal(value: unknown): boolean {
  return typeof (value as Partial<AbortSignal> | null)?.throwIfAborted === 'function';
}

/**
 * Checks the source of `writeMany` or `readMany`.
 * @throws BadInputError if it is not iterable, or is a string, whose characters would pass for items.
 */
export function assertMany(what: string, items: unknown): void {
  if (typeof items === 'object' && items !== null && (Symbol.iterator in items || Symbol.asyncIterator in items))
    return;
  throw new BadInputError(`The ${what} must be an array or another iterable, also for a single one. Nothing was sent.`);
}

export interface RegistersOptions {
  /** The subject prefix of the service. `register` by default. */
  readonly prefix?: string;
  /** The JetStream domain of the stream of decisions, if it is across a leaf node. By default that of the server. */
  readonly jetstreamDomain?: string | undefined;
  /** The time for an operation with all retries. 5,000 ms by default. */
  readonly timeoutMs?: number;
  /**
   * The time after which a request is sent again. A later answer to it still counts. By default 1,000 ms, and 800 ms
   * for the first attempt while answers are quick.
   *
   * Under overload it can double. Unless it is set, a request is also sent again as soon as a much quicker, later one
   * has overtaken it.
   */
  readonly tryTimeoutMs?: number;
  /** The size of the cache of decided registers, in bytes. No cache by default. */
  readonly cacheBytesMax?: number;
  /**
   * Returns the scope of a register: its name, or the beginning of it. Calls for one scope that are made at the same
   * time travel in one message; with `undefined` a call travels alone. By default the first token of a name that has
   * several.
   */
  readonly scopeOf?: (name: string) => string | undefined;
  /** Exact JSON by default. */
  readonly codec?: Codec;
}

/** Converts values to bytes and back. Bytes are written as they are. */
export interface Codec {
  /** If it throws, the write throws a BadInputError. */
  encode(value: unknown): Uint8Array;
  /** If it throws, the caller gets the bytes. */
  decode(bytes: Uint8Array): unknown;
}

export interface CallOptions {
  /**
   * Ends the call with its reason. A write that was sent throws an UnknownOutcomeError instead, with the reason as
   * `cause`.
   */
  readonly signal?: AbortSignal | undefined;
  /** The time for this call. */
  readonly timeoutMs?: number | undefined;
}

/** The options of `list`. */
export interface ListOptions extends CallOptions {
  /** Whether to read the values too. */
  readonly values?: boolean | undefined;
  /** The most registers to list: 1 or more. All by default. */
  readonly limit?: number | undefined;
  /**
   * Lists only the names that sort after this one.
   *
   * It need not exist, or match the pattern. `null` counts as none.
   */
  readonly after?: string | undefined;
}

export interface WriteOptions extends CallOptions {
  /**
   * 1 to 64 printable ASCII characters, unique to this write. To settle an unknown outcome, pass the id of that
   * write.
   */
  readonly opId?: string | undefined;
}

/** The options of `retire`. Without `before` and `keep`, the name and all names below it are retired. */
export interface RetireOptions extends CallOptions {
  /**
   * Retires `<name>.<token>`, and all names below that, for the tokens before a mark: a number (`5000`), a stem and a
   * number (`'epoch-40'`), or a time (`'2026-11-01'`, or a `Date`). A time covers dates, UUIDv7s and ULIDs.
   */
  readonly before?: number | string | Date;
  /** Makes the members keep a time mark this far behind the present, such as `'7d'`. `'forever'` stops the mark. */
  readonly keep?: string;
  /**
   * The sender, for the members' logs and `stele retired`: 1 to 100 printable ASCII characters. It is kept for ever,
   * and nobody checks it.
   *
   * By default they record the connection's inbox prefix, if it has one.
   */
  readonly by?: string | undefined;
  /** Whether to count the covered registers and look for likely mistakes only, and change nothing. */
  readonly dryRun?: boolean | undefined;
}

export interface WaitOptions {
  /** The time to wait. No limit by default. */
  readonly timeoutMs?: number | undefined;
  /** Ends the wait with its reason. */
  readonly signal?: AbortSignal | undefined;
}

export interface WatchOptions {
  /** The time after which the loop ends. No limit by default. */
  readonly timeoutMs?: number | undefined;
  /** Ends the loop, which throws its reason. */
  readonly signal?: AbortSignal | undefined;
  /** The number of decisions that can wait for the loop. More become a gap. By default 10,000, or 32 MiB of values. */
  readonly queueMax?: number | undefined;
}

export interface DecisionsOptions {
  /** As in `watch`. */
  readonly pattern?: string | undefined;
  /**
   * The name under which JetStream remembers which decisions were processed, of `A-Z a-z 0-9 _ -`. Loops with the
   * same name share the work and continue where the last one stopped. Without a name, each loop begins at `from`.
   */
  readonly durable?: string | undefined;
  /**
   * The first decision (`start`, the default), those that the stream stores after this call (`now`), or a sequence.
   * Has no effect on a known `durable`.
   */
  readonly from?: 'start' | 'now' | number | undefined;
  /**
   * How a `durable` learns that a decision was processed. With `auto`, the default, asking for the next one
   * acknowledges it. With `manual`, only its `ack()` does: use that if anything reads ahead, as `writeMany` does.
   */
  readonly ack?: 'auto' | 'manual' | undefined;
  /**
   * The most decisions that all loops of a `durable` together hold without an acknowledgement: 1 to 100,000. At this
   * limit, 1,000 by default, they wait.
   *
   * It changes a known `durable` too, and stays for later loops. Without it, a loop that waits at the limit and
   * acknowledges nothing for 20 seconds warns once.
   */
  readonly unacknowledgedMax?: number | undefined;
  /** Ends the loop, which throws its reason. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of `KeptDecision.nak`. */
export interface NakOptions {
  /** The time before the decision comes again. 0 by default. */
  readonly delayMs?: number | undefined;
}

export interface MirrorOptions {
  /** The size of the copy, in bytes. Beyond it, the registers that were read last stay. 100,000,000 by default. */
  readonly bytesMax?: number | undefined;
}
