import type { Timeline } from './timeline.ts';

/** A link drops a message that would wait for longer, as NATS disconnects a slow consumer. */
const BACKLOG_MAX_MS = 10_000;
/** The subject and the headers of a message. */
const ENVELOPE_BYTES = 100;

/** One direction of a link. It carries one message after the other. */
interface Lane {
  readonly bytesPerMs: number;
  freeAtMs: number;
}

/**
 * The links between the hosts and NATS. A message passes the sender's link and then the receiver's, and waits at each
 * behind earlier messages. A link without a limit takes no time.
 */
export class Links {
  readonly #timeline: Timeline;
  readonly #links = new Map<string, { readonly up: Lane; readonly down: Lane }>();
  /** When each message has left its sender. One that is published to several members passes that link once. */
  readonly #leftAtMs = new WeakMap<object, number | undefined>();
  readonly #delaysMs = new Map<string, number>();

  constructor(timeline: Timeline) {
    this.#timeline = timeline;
  }

  /** Sets the bandwidth of a host in each direction. Infinity lifts the limit. */
  limit(address: string, megabitsPerSecond: number): void {
    const lane = () => ({ bytesPerMs: megabitsPerSecond * 125, freeAtMs: 0 });
    if (Number.isFinite(megabitsPerSecond)) this.#links.set(address, { up: lane(), down: lane() });
    else this.#links.delete(address);
  }

  /** Sets the time that each message of a host takes in each direction, whatever its size. */
  delay(address: string, oneWayMs: number): void {
    this.#delaysMs.set(address, oneWayMs);
  }

  /** Returns the time that some bytes take on the link of a host. */
  transferMs(address: string, bytes: number): number {
    return bytes / (this.#links.get(address)?.down.bytesPerMs ?? Number.POSITIVE_INFINITY);
  }

  /** Empties the link of a host, because a new process has a new connection. */
  reconnect(address: string): void {
    for (const lane of Object.values(this.#links.get(address) ?? {})) lane.freeAtMs = 0;
  }

  carry(from: string, to: string, message: object, next: () => void, drop: (why: string) => void): void {
    const after = (endMs: number | undefined, run: () => void) => {
      if (endMs === undefined) drop('link overloaded');
      else if (endMs <= this.#timeline.nowMs) run();
      else this.#timeline.plan(endMs - this.#timeline.nowMs, run);
    };
    const delayMs = (this.#delaysMs.get(from) ?? 0) + (this.#delaysMs.get(to) ?? 0);
    const travel = () => after(this.#timeline.nowMs + delayMs, next);
    const receive = () => after(this.#enqueue(this.#links.get(to)?.down, message), travel);
    const up = this.#links.get(from)?.up;
    if (up !== undefined && !this.#leftAtMs.has(message)) this.#leftAtMs.set(message, this.#enqueue(up, message));
    after(up === undefined ? 0 : this.#leftAtMs.get(message), receive);
  }

  /** Returns when the message will have passed the lane; undefined if the lane is too full to take it. */
  #enqueue(lane: Lane | undefined, message: object): number | undefined {
    const { nowMs } = this.#timeline;
    if (lane === undefined) return nowMs;
    if (lane.freeAtMs > nowMs + BACKLOG_MAX_MS) return undefined;
    lane.freeAtMs = Math.max(nowMs, lane.freeAtMs) + (ENVELOPE_BYTES + bytesOf(message)) / lane.bytesPerMs;
    return lane.freeAtMs;
  }
}

/** Estimates the encoded size of a part of a message. */
function bytesOf(part: unknown): number {
  if (typeof part === 'string' || part instanceof Uint8Array) return 1 + part.length;
  if (typeof part !== 'object' || part === null) return 1;
  return Object.values(part).reduce((sum: number, inner) => sum + bytesOf(inner), 0);
}
