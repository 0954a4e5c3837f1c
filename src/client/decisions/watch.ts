import { REPEATED } from '../../common/contract/sequence-header.ts';
import { RecentNames } from '../../common/recent-names.ts';
import { after, attempt } from '../../common/timing/timers.ts';
import { onAbort } from '../abort.ts';
import type { Connection } from '../connection.ts';
import { subscriptionOver } from '../loops.ts';
import type { WatchOptions } from '../options.ts';
import type { WatchGap, WatchItem } from '../outcomes.ts';
import type { Watch } from '../subscriptions.ts';
import { decidedIn, sequenceHeaderIn, subscribe, type Watched } from './announcements.ts';
import { ConnectionWatch } from './connection-watch.ts';
import { LossDetector } from './loss-detector.ts';

/** A queue for one loop. A gap replaces the items without room. The loop ends, or throws, after the last item. */
class Mailbox {
  readonly #itemsMax: number;
  readonly #bytesMax: number;
  #items: WatchItem[] = [];
  #bytes = 0;
  /** The time since which there has been no room. */
  #lostSinceMs: number | undefined;
  #end: { readonly error?: unknown } | undefined;
  #wake: () => void = () => undefined;

  constructor(itemsMax: number, bytesMax: number) {
    this.#itemsMax = itemsMax;
    this.#bytesMax = bytesMax;
  }

  put(item: WatchItem): void {
    if (this.#end !== undefined) return;
    if (this.#items.length < this.#itemsMax && this.#bytes < this.#bytesMax) {
      this.#items.push(item);
      if (item.type === 'decided') this.#bytes += item.bytes.length;
    } else this.#lostSinceMs ??= Date.now();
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
    this.#bytes = 0;
    this.#lostSinceMs = undefined;
    return items;
  }
}

/** The limits of the queue, unless the caller sets `queueMax`. */
const QUEUE_MAX = 10_000;
const QUEUE_BYTES_MAX = 33_554_432;
/** A decision that a second member announces within this many others is not yielded again. */
const YIELDED_NAMES = 4_096;
/** The time that a renewed subscription gets to reach all NATS servers. A second gap covers it. */
const SPREADING_MS = 5_000;

/** Subscribes at once, and keeps the decisions for the loop. */
export function startWatch(
  connection: Connection,
  { subject, nameIn, decode, hold }: Watched,
  options: WatchOptions | undefined,
): Watch {
  const { timeoutMs, signal, queueMax } = options ?? {};
  signal?.throwIfAborted();
  const startedMs = Date.now();
  const mailbox = new Mailbox(
    queueMax ?? QUEUE_MAX,
    queueMax === undefined ? QUEUE_BYTES_MAX : Number.POSITIVE_INFINITY,
  );
  const losses = new LossDetector(nameIn(subject));
  const yielded = new RecentNames(YIELDED_NAMES);
  const putGap = (fromMs: number) => {
    losses.onGap();
    mailbox.put(gapOf(Math.max(startedMs, fromMs), Date.now()));
  };
  const subscription = subscribe(connection, subject, {
    onMessage: (message) => {
      const decided = decidedIn(message, nameIn, decode);
      if (decided === undefined) return;
      const sequenceHeader = sequenceHeaderIn(message);
      const lostForMs = sequenceHeader && losses.lostForMs(decided.name, sequenceHeader);
      if (lostForMs !== undefined) putGap(Date.now() - Math.ceil(lostForMs));
      const isNew = sequenceHeader === undefined || (sequenceHeader.number !== REPEATED && yielded.add(decided.name));
      if (isNew) mailbox.put({ type: 'decided', ...decided, opId: decided.winner });
    },
    onRefused: (error) => end({ error }),
  });
  let cancelSecondGap: (() => void) | undefined;
  const unfollow = ConnectionWatch.of(connection).follow({
    onBack: (downSinceMs = startedMs) => {
      losses.onReconnect();
      putGap(downSinceMs);
      cancelSecondGap?.();
      const putSecondGap = () => putGap(Date.now() - Math.ceil(losses.onSpread()));
      cancelSecondGap = after(SPREADING_MS, putSecondGap, (error) => end({ error }));
    },
    onClosed: (error) => end({ error }),
  });
  const endAbort = onAbort(signal, () => end({ error: signal?.reason }));
  // Whichever way it ends, nothing else remains.
  const end = (how?: { readonly error: unknown }) => {
    mailbox.end(how);
    clearTimeout(timer);
    cancelSecondGap?.();
    endAbort();
    unfollow();
    subscription.unsubscribe();
    letGo();
  };
  const stop = () => end();
  const letGo = hold(stop);
  const timer = timeoutMs === undefined ? undefined : setTimeout(attempt, timeoutMs, stop, letGo);
  return subscriptionOver(mailbox.items(), stop, signal);
}

function gapOf(fromMs: number, toMs: number): WatchGap {
  return { type: 'gap', fromMs, toMs };
}
