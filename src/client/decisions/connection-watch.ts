import { RefusedError } from '../../common/contract/errors.ts';
import { Keepalive } from '../../common/nats-libraries/keepalive.ts';
import { isError } from '../../common/thrown.ts';
import type { Connection } from '../connection.ts';

/** Callbacks for changes of a connection. */
export interface ConnectionListener {
  /** Called when the connection is lost. */
  onLost?(): void;
  /**
   * Called when the connection and its subscriptions are back.
   * @param downSinceMs the time of the loss on the wall clock. Undefined if it was not noticed.
   */
  onBack?(downSinceMs: number | undefined): void;
  /** Called when the connection is closed for good, by the caller or because NATS rejected it. */
  onClosed(error: RefusedError): void;
}

/**
 * Follows the status of a connection, once for all followers: an iterator of the status lives until the connection
 * closes. A program may pass a connection that can only request and subscribe; then nothing is known about its
 * status.
 */
export class ConnectionWatch {
  static readonly #known = new WeakMap<Connection, ConnectionWatch>();
  readonly #connection: Connection;
  readonly #followers = new Set<ConnectionListener>();
  #downSinceMs: number | undefined;

  static of(connection: Connection): ConnectionWatch {
    const known = ConnectionWatch.#known.get(connection) ?? new ConnectionWatch(connection);
    ConnectionWatch.#known.set(connection, known);
    return known;
  }

  private constructor(connection: Connection) {
    this.#connection = connection;
    void this.#listen();
    void connection.closed?.().then((cause) => this.#end(cause));
  }

  /**
   * Adds a follower.
   * @returns a function that removes it.
   */
  follow(follower: ConnectionListener): () => void {
    this.#followers.add(follower);
    const unwatch = Keepalive.of(this.#connection).watch();
    return () => {
      unwatch();
      this.#followers.delete(follower);
    };
  }

  async #listen(): Promise<void> {
    for await (const { type } of this.#connection.status?.() ?? []) {
      if (type === 'disconnect') this.#tellLost();
      if (type === 'reconnect') void this.#tellBack();
    }
  }

  #tellLost(): void {
    this.#downSinceMs ??= Date.now();
    for (const follower of [...this.#followers]) follower.onLost?.();
  }

  async #tellBack(): Promise<void> {
    try {
      await this.#connection.flush();
    } catch {
      return; // The connection was lost again: another return follows, or the end.
    }
    const downSinceMs = this.#downSinceMs;
    this.#downSinceMs = undefined;
    for (const follower of [...this.#followers]) follower.onBack?.(downSinceMs);
  }

  #end(cause: unknown): void {
    const error = closedError(cause);
    for (const follower of [...this.#followers]) follower.onClosed(error);
  }
}

export function closedError(cause?: unknown): RefusedError {
  const why = isError(cause) ? ` (${cause.message})` : '';
  return new RefusedError(
    503,
    `The connection to NATS is closed for good${why}, so no more decisions arrive. Connect again.`,
    cause,
  );
}
