import { BadInputError, RefusedError, UnavailableError, WaitTimeoutError } from '../../contract/errors.ts';
import { BALLOT_HEADER, OP_ID_HEADER } from '../../contract/headers.ts';
import { natsFaultOf } from '../../contract/nats-errors.ts';
import { attempt, listen } from '../../contract/way-in.ts';
import { onAbort } from '../abort.ts';
import type { Connection, Message } from '../connection.ts';
import type { WaitOptions, WatchOptions } from '../options.ts';
import type { Decided, Subscription, Watch, WatchGap, WatchItem } from '../outcomes.ts';
import { ConnectionWatch, closedError } from './jetstream.ts';

/*
 * Programs of the first release read `name` and `value` of each item, because there were no gaps. Later ones look at
 * `type` first. Both call `watch` in the same way and must keep working, so a loop that did not look at the type of
 * its first decision gets no gaps.
 */

/**
 * Leaves out gaps until the loop has looked at the `type` of an item.
 * @param isTold whether the loop is known to expect gaps. One with options does, because the first release had none.
 */
async function* withGapsForWhoLooks(items: AsyncIterable<WatchItem>, isTold: boolean): AsyncGenerator<WatchItem> {
  let looks = isTold ? true : undefined;
  const onLook = () => {
    looks = true;
  };
  for await (const item of items) {
    if (item.type === 'gap') {
      if (looks !== false) yield looks ? item : readable(item);
    } else if (looks === undefined) {
      looks = false;
      yield noticing(item, onLook);
    } else yield item;
  }
}

/** Makes a gap before the first decision readable as a decision, because it is unknown what the loop expects. */
function readable(gap: WatchGap): WatchItem {
  const nothing = new Uint8Array();
  return { ...gap, name: '', value: nothing, bytes: nothing, ballot: '', winner: '', opId: '' } as unknown as WatchGap;
}

/** Returns the item with a `type` that reports when it is read. */
function noticing(item: WatchItem, onLook: () => void): WatchItem {
  const plain = { ...item };
  const look = () => {
    onLook();
    return plain.type;
  };
  return Object.defineProperties(item, {
    type: { get: look, enumerable: true },
    // A loop that logs an item does not look at its type.
    [Symbol.for('nodejs.util.inspect.custom')]: { value: () => plain },
    toJSON: { value: () => plain },
  });
}

/** A queue for one loop. A gap replaces the items without room. The loop ends, or throws, after the last item. */
class Mailbox {
  readonly #itemsMax: number;
  #items: WatchItem[] = [];
  /** The time since which there has been no room. */
  #lostSinceMs: number | undefined;
  #end: { readonly error?: unknown } | undefined;
  #wake: () => void = () => undefined;

  constructor(itemsMax: number) {
    this.#itemsMax = itemsMax;
  }

  put(item: WatchItem): void {
    if (this.#end !== undefined) return;
    if (this.#items.length < this.#itemsMax) this.#items.push(item);
    else this.#lostSinceMs ??= Date.now();
    this.#wake();
  }

  /** Stops accepting items. The first end counts. */
  end(end: { readonly error?: unknown } = {}): void {
    this.#end ??= end;
    this.#wake();
  }

  async *items(): AsyncGenerator<WatchItem, void> {
    for (;;) {
      const items = this.#takeAll();
      yield* items;
      if (items.length > 0 || this.#items.length > 0) continue;
      if (this.#end !== undefined && 'error' in this.#end) throw this.#end.error;
      if (this.#end !== undefined) return;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  #takeAll(): WatchItem[] {
    const items = this.#items;
    if (this.#lostSinceMs !== undefined) items.push(gapOf(this.#lostSinceMs, Date.now()));
    this.#items = [];
    this.#lostSinceMs = undefined;
    return items;
  }
}

const QUEUE_MAX = 10_000;

export interface Watched {
  /** The subject of the decisions, with the wildcards of the pattern. */
  readonly subject: string;
  readonly nameIn: (subject: string) => string;
  readonly decode: (bytes: Uint8Array) => unknown;
  /**
   * Registers a function that ends the watch or the wait when the registers are disposed of.
   * @returns a function that removes it.
   */
  readonly hold: (end: (error: unknown) => void) => () => void;
}

/** Subscribes at once, and keeps the decisions for the loop. */
export function startWatch(
  connection: Connection,
  { subject, nameIn, decode, hold }: Watched,
  options: WatchOptions | undefined,
): Watch {
  const { timeoutMs, signal, queueMax = QUEUE_MAX } = options ?? {};
  const expectsGaps = options !== undefined;
  signal?.throwIfAborted();
  const startedMs = Date.now();
  const mailbox = new Mailbox(queueMax);
  const subscription = subscribe(connection, subject, {
    onMessage: (message) => {
      const decided = decidedIn(message, nameIn, decode);
      if (decided !== undefined) mailbox.put({ type: 'decided', ...decided, opId: decided.winner });
    },
    onRefused: (error) => end({ error }),
  });
  const unfollow = ConnectionWatch.of(connection).follow({
    onBack: (downSinceMs = startedMs) => mailbox.put(gapOf(Math.max(startedMs, downSinceMs), Date.now())),
    onClosed: (error) => end({ error }),
  });
  const endAbort = onAbort(signal, () => end({ error: signal?.reason }));
  // Whichever way it ends, nothing else remains.
  const end = (how?: { readonly error: unknown }) => {
    mailbox.end(how);
    clearTimeout(timer);
    endAbort();
    unfollow();
    subscription.unsubscribe();
    letGo();
  };
  const stop = () => end();
  const letGo = hold(stop);
  const timer = timeoutMs === undefined ? undefined : setTimeout(attempt, timeoutMs, stop, letGo);
  return subscriptionOver(withGapsForWhoLooks(mailbox.items(), expectsGaps), stop) as Watch;
}

/** Creates a subscription that one loop can read. Leaving the loop ends it. */
export function subscriptionOver<Item>(items: AsyncIterable<Item>, stop: () => void): Subscription<Item> {
  let isTaken = false;
  return {
    [Symbol.asyncIterator]() {
      if (isTaken) throw new BadInputError('Another loop already uses this subscription. Create one for each loop.');
      isTaken = true;
      return untilLeft(items, stop);
    },
    stop,
    async [Symbol.asyncDispose]() {
      stop();
    },
  };
}

async function* untilLeft<Item>(items: AsyncIterable<Item>, stop: () => void): AsyncGenerator<Item, void> {
  try {
    yield* items;
  } finally {
    stop();
  }
}

function gapOf(fromMs: number, toMs: number): WatchGap {
  return { type: 'gap', name: undefined, value: undefined, fromMs, toMs };
}

/** Reads a published decision. */
export function decidedIn(message: Message, nameIn: Watched['nameIn'], decode: Watched['decode']): Decided | undefined {
  const { subject, data } = message;
  const headers = headersIn(message);
  const ballot = headers?.get(BALLOT_HEADER) ?? '';
  // Members always send a ballot, so this message is not from one.
  if (ballot === '') return undefined;
  const bytes = new Uint8Array(data);
  return { name: nameIn(subject), value: decode(bytes), bytes, ballot, winner: headers?.get(OP_ID_HEADER) ?? '' };
}

/** Returns the headers of a message. The NATS library parses them on access, and throws if they are malformed. */
function headersIn(message: Message): Message['headers'] {
  try {
    return message.headers;
  } catch {
    return undefined;
  }
}

/**
 * Subscribes, with separate callbacks for messages and for the end.
 * @throws RefusedError if the connection is closed.
 */
function subscribe(
  connection: Connection,
  subject: string,
  hear: { onMessage(message: Message): void; onRefused(error: unknown): void },
): { unsubscribe(): void } {
  try {
    const callback = (error: Error | null, message: Message) =>
      error === null ? hear.onMessage(message) : hear.onRefused(refusalOf(error));
    const subscription = listen(connection, subject, { callback }, hear.onRefused);
    // A program may pass a function that takes only the subject. Then the subscription that it returns has the
    // messages.
    if (connection.status === undefined && Symbol.asyncIterator in subscription) {
      void hearEach(subscription as unknown as AsyncIterable<Message>, hear.onMessage);
    }
    return subscription;
  } catch (error) {
    throw natsFaultOf(error) === 'closed' ? closedError(error) : error;
  }
}

async function hearEach(messages: AsyncIterable<Message>, onMessage: (message: Message) => void): Promise<void> {
  try {
    for await (const message of messages) onMessage(message);
  } catch {
    // The callback was accepted, and gets the messages.
  }
}

function refusalOf(error: Error): unknown {
  if (natsFaultOf(error) !== 'permissions') return error;
  return new RefusedError(403, 'NATS does not permit this connection to subscribe to these decisions.', error);
}

/** The time after which a subscription has usually reached all NATS servers of a cluster. */
const PAUSE_MIN_MS = 100;
const PAUSE_MAX_MS = 5_000;

interface Waited extends Pick<Watched, 'subject' | 'hold'> {
  readonly name: string;
  /** Reads the register. */
  find(): Promise<Decided | undefined>;
}

/**
 * Waits until a register is decided. Only a read proves that; events can be lost, and only say when to read. It
 * subscribes before the first read, so one of them sees the decision, and reads again from time to time, because the
 * servers of a NATS cluster learn of a subscription one after the other.
 */
export async function waitUntilDecided(
  connection: Connection,
  { name, subject, find, hold }: Waited,
  { timeoutMs, signal }: WaitOptions,
): Promise<Decided> {
  signal?.throwIfAborted();
  const wakeup = new Wakeup();
  let lastFailure: unknown;
  const look = () =>
    find().catch((error: unknown) => {
      if (!mayPass(error)) throw error;
      lastFailure = error;
      return undefined;
    });
  const subscription = subscribe(connection, subject, { onMessage: wakeup.notify, onRefused: wakeup.fail });
  const unfollow = ConnectionWatch.of(connection).follow({ onBack: wakeup.notify, onClosed: wakeup.fail });
  const letGo = hold(wakeup.fail);
  const timeUp = () => wakeup.fail(new WaitTimeoutError(name, timeoutMs ?? 0, lastFailure));
  const timer = timeoutMs === undefined ? undefined : setTimeout(attempt, timeoutMs, timeUp, wakeup.fail);
  const endAbort = onAbort(signal, () => wakeup.fail(signal?.reason));
  try {
    for (let pauseMs = PAUSE_MIN_MS; ; pauseMs = Math.min(pauseMs * 2, PAUSE_MAX_MS)) {
      wakeup.reset();
      const found = await wakeup.unlessFailed(look());
      if (found !== undefined) return found;
      await wakeup.notified(pauseMs * (0.75 + Math.random() / 4));
    }
  } finally {
    endAbort();
    clearTimeout(timer);
    unfollow();
    letGo();
    subscription.unsubscribe();
  }
}

/** Returns whether a failed read can succeed later without any intervention. */
function mayPass(error: unknown): boolean {
  if (error instanceof RefusedError) return error.status === 429 || error.status === 503;
  return error instanceof UnavailableError;
}

/**
 * Wakes a waiter. Each wait has a promise of its own, because a long-lived one would leak memory in every race that
 * it takes part in.
 */
class Wakeup {
  #failure: { readonly error: unknown } | undefined;
  #isNotified = false;
  #wake: () => void = () => undefined;

  readonly notify = (): void => {
    this.#isNotified = true;
    this.#wake();
  };

  /** Makes all waits reject, also later ones. The first failure counts. */
  readonly fail = (error: unknown): void => {
    this.#failure ??= { error };
    this.#wake();
  };

  reset(): void {
    this.#isNotified = false;
  }

  /** Settles like the promise, or rejects as soon as `fail` is called. */
  unlessFailed<Found>(promise: Promise<Found>): Promise<Found> {
    return new Promise((resolve, reject) => {
      this.#wake = () => this.#failure !== undefined && reject(this.#failure.error);
      this.#wake();
      promise.then(resolve, reject);
    });
  }

  /** Resolves once `notify` has been called since `reset`, or after `atMostMs`. Rejects once it has failed. */
  notified(atMostMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#wake = () => {
        clearTimeout(timer);
        if (this.#failure === undefined) resolve();
        else reject(this.#failure.error);
      };
      const timer = setTimeout(attempt, atMostMs, this.#wake, reject);
      if (this.#isNotified || this.#failure !== undefined) this.#wake();
    });
  }
}
