import { after, every } from '../timing/timers.ts';
import { followStatus } from './connection-status.ts';
import {
  hasStoppedReading,
  type LibraryTransport,
  type Look,
  lookAt,
  showsLife,
  type Traffic,
  transportOf,
} from './signs-of-life.ts';
import { Uplink } from './uplink.ts';

/** The parts of a connection to NATS that are used. `nats` 2 and `nats-core` 3 both have them. */
export interface Pingable {
  flush(): Promise<void>;
  status(): AsyncIterable<{ readonly type: string }>;
  closed(): Promise<unknown>;
  stats?(): Traffic;
  reconnect?(): Promise<void>;
}

/** Callbacks for the silence of a server. */
export interface KeepaliveListener {
  /**
   * Called when the NATS server has been silent for too long.
   * @param isDropped whether the connection was dropped, so that the library connects again. The status of the
   * connection then reports the rest.
   */
  onSilent?(isDropped: boolean): void;
  /** Called when the server of a connection that could not be dropped was heard again. */
  onHeard?(): void;
  /** Called when the connection was dropped because the library had stopped reading it. */
  onDeaf?(): void;
}

const TICK_MS = 1_000;
/** The time in which data is read that arrived while this process was busy. */
const READING_MS = 50;
/**
 * The number of ticks without a sign of life after which a connection is dead. The server is pinged at the first of
 * them. A ping that may wait behind much data gets longer: see `Uplink`.
 */
const SILENT_TICKS = 5;

/**
 * Detects that the server of a connection has disappeared without closing it, as when its machine or the network
 * fails. TCP takes a quarter of an hour for that. While somebody waits for messages, a silent server is pinged, and a
 * connection without any sign of life for five seconds is dropped. So is one that the library no longer reads.
 *
 * It counts ticks, not time: a process that was frozen or busy has not listened, and finds what arrived meanwhile.
 */
export class Keepalive {
  static readonly #known = new WeakMap<Pingable, Keepalive>();
  readonly #connection: Pingable;
  readonly #followers = new Set<KeepaliveListener>();
  readonly #uplink = new Uplink();
  #stop: (() => void) | undefined;
  #waiting = 0;
  #isUp = true;
  #isSilent = false;
  #silentTicks = 0;
  #pongs = 0;
  #transport: LibraryTransport | undefined;
  #lastLook: Look | undefined;
  /** The ping that awaits its answer. */
  #ping: { readonly delayMs: number } | undefined;
  /** When the last watch ended. */
  #stoppedMs: number | undefined;

  static of(connection: Pingable): Keepalive {
    const known = Keepalive.#known.get(connection) ?? new Keepalive(connection);
    Keepalive.#known.set(connection, known);
    return known;
  }

  private constructor(connection: Pingable) {
    this.#connection = connection;
    void connection.closed?.().then(() => {
      this.#waiting = 0;
      this.#silentTicks = 0;
      this.#endUnlessNeeded();
    });
  }

  /** Whether the server is silent, and no other one has been reached since. */
  get isSilent(): boolean {
    return this.#isSilent;
  }

  /**
   * Watches the connection while somebody waits for messages.
   * @returns a function that ends this.
   */
  watch(follower?: KeepaliveListener): () => void {
    // A program may pass a connection that can only request and subscribe: it shows no sign of life.
    if (this.#connection.status === undefined) return () => undefined;
    if (follower !== undefined) this.#followers.add(follower);
    this.#waiting += 1;
    this.#stop ??= this.#start();
    let isOver = false;
    return () => {
      if (isOver) return;
      isOver = true;
      this.#waiting = Math.max(0, this.#waiting - 1);
      // Other waits are short and frequent, so the timer continues until the next tick.
      if (follower !== undefined && this.#followers.delete(follower)) this.#endUnlessNeeded();
    };
  }

  /**
   * Starts the timer.
   * @returns a function that removes everything from the connection.
   */
  #start(): () => void {
    this.#isUp = true;
    this.#isSilent = false;
    this.#silentTicks = 0;
    this.#transport = transportOf(this.#connection);
    if (this.#stoppedMs !== undefined) this.#uplink.noteUnwatched(this.#sentBytes, performance.now() - this.#stoppedMs);
    const unfollow = followStatus(this.#connection, ({ type }) => {
      if (type === 'reconnecting') this.#leaveLast();
      if (type === 'disconnect') this.#isUp = false;
      if (type !== 'reconnect') return;
      this.#ping = undefined;
      this.#uplink.noteReconnect(this.#sentBytes);
      this.#isUp = true;
      this.#isSilent = false;
      this.#silentTicks = 0;
    });
    const ignore = () => undefined;
    const stopTimer = every(TICK_MS, () => void after(READING_MS, () => this.#look(), ignore), ignore);
    return () => {
      this.#ping = undefined;
      this.#stoppedMs = performance.now();
      stopTimer();
      unfollow();
    };
  }

  get #sentBytes(): number {
    return lookAt(this.#connection, this.#pongs).sentBytes;
  }

  #endUnlessNeeded(): void {
    // A request that is repeated pauses between its tries. A silence that has begun is counted through such pauses.
    if (this.#waiting > 0 || this.#silentTicks > 0) return;
    this.#stop?.();
    this.#stop = undefined;
  }

  #look(): void {
    this.#endUnlessNeeded();
    if (this.#stop === undefined || !this.#isUp) return;
    const [last, now] = [this.#lastLook, lookAt(this.#connection, this.#pongs)];
    this.#lastLook = now;
    if (hasStoppedReading(last, now) && this.#drop()) {
      for (const follower of [...this.#followers]) follower.onDeaf?.();
      return;
    }
    const isAlive = showsLife(last, now);
    if (this.#ping === undefined && (!isAlive || this.#uplink.needsProof(now.sentBytes))) void this.#ask(now.sentBytes);
    if (isAlive) {
      this.#silentTicks = 0;
      if (this.#isSilent) this.#tellHeard();
      return;
    }
    this.#countSilence();
  }

  #countSilence(): void {
    this.#silentTicks += 1;
    const mayBeQueued = (this.#silentTicks - 1) * TICK_MS < (this.#ping?.delayMs ?? 0);
    if (this.#silentTicks < SILENT_TICKS || mayBeQueued || this.#isSilent) return;
    this.#isSilent = true;
    const isDropped = this.#drop();
    for (const follower of [...this.#followers]) follower.onSilent?.(isDropped);
  }

  async #ask(sentBytes: number): Promise<void> {
    const [ping, askedMs] = [{ delayMs: this.#uplink.delayMs(sentBytes) }, performance.now()];
    this.#ping = ping;
    try {
      await this.#connection.flush();
      this.#pongs += 1;
      if (this.#ping === ping) this.#uplink.notePong(sentBytes, performance.now() - askedMs);
    } catch {
      // The connection was lost or closed, which its status reports.
    }
    if (this.#ping === ping) this.#ping = undefined;
  }

  /** Makes the library connect again. Returns false if this connection offers no way to do that. */
  #drop(): boolean {
    const { reconnect } = this.#connection;
    const socket = transportOf(this.#connection)?.socket;
    const isDropped = reconnect !== undefined || socket?.destroy !== undefined;
    Promise.resolve(reconnect?.call(this.#connection)).catch(() => undefined);
    // The library would first wait until the server has read everything.
    socket?.destroy?.();
    return isDropped;
  }

  /**
   * Ends the previous transport for good. The library forgets an attempt that took too long, but not its end. If such
   * an attempt succeeds later, its end is taken for that of the present connection, which is then replaced and
   * forgotten in turn, endlessly.
   */
  #leaveLast(): void {
    const last = this.#transport;
    this.#transport = transportOf(this.#connection);
    if (last === undefined || last === this.#transport) return;
    last.done = true;
    last.socket?.destroy?.();
  }

  #tellHeard(): void {
    this.#isSilent = false;
    for (const follower of [...this.#followers]) follower.onHeard?.();
  }
}
