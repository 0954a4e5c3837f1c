import { Keepalive } from '../../common/nats-libraries/keepalive.ts';
import { onAbort } from '../abort.ts';
import type { Connection } from '../connection.ts';

/*
 * In an outage, a loop that has seen no value yet takes its values for small, so that it ends soon. If they are large and
 * the members return, all would arrive at once, and most too late. So the loop can take these reads back, and
 * begin them again in their order as it has room. It does so only if their requests are gone: those that wait at a frozen
 * member or on a stalled link are answered anyway.
 */

const TAKEN_BACK = new Error('The read is begun again later.');

export interface OutageRead {
  readonly signal: AbortSignal;
  /** Set once the read has been taken back, and has ended. */
  beginAgain?: () => void;
}

/** The reads that one loop has begun in an outage. */
export class OutageReads {
  readonly #loopSignal: AbortSignal;
  /** The oldest first, so those that were taken back come before the others. */
  readonly #reads = new Set<OutageRead>();
  readonly #keepalive: Keepalive;
  /** The number of reconnects before the first of these reads. */
  #reconnects = 0;
  #controller = new AbortController();

  constructor(loopSignal: AbortSignal, connection: Connection) {
    this.#keepalive = Keepalive.of(connection);
    this.#loopSignal = loopSignal;
    onAbort(loopSignal, () => this.#controller.abort(loopSignal.reason));
  }

  get size(): number {
    return this.#reads.size;
  }

  /** Whether some have been taken back, and not begun again. */
  get areWaiting(): boolean {
    const [oldest] = this.#reads;
    return oldest?.signal.reason === TAKEN_BACK;
  }

  add(): OutageRead {
    const read = { signal: this.#loopSignal.aborted ? this.#loopSignal : this.#controller.signal };
    if (this.#reads.size === 0) this.#reconnects = this.#keepalive.reconnects;
    this.#reads.add(read);
    return read;
  }

  /** Forgets a read that has ended, unless it is to begin again. */
  remove(read: OutageRead): void {
    if (read.beginAgain === undefined) this.#reads.delete(read);
  }

  /**
   * Aborts all of them with an error for which `isTakenBack` holds, if their requests are gone.
   * @param wasNobodyThere whether NATS had no member to give them to.
   */
  takeBack(wasNobodyThere: boolean): void {
    if (this.areWaiting || !(wasNobodyThere || this.#keepalive.reconnects > this.#reconnects)) return;
    this.#controller.abort(TAKEN_BACK);
    this.#controller = new AbortController();
  }

  /** Begins those again that were taken back, for as long as there is room. */
  resume(hasRoom: () => boolean): void {
    for (const read of this.#reads) {
      if (read.beginAgain === undefined || !hasRoom()) return;
      this.#reads.delete(read);
      read.beginAgain();
    }
  }
}

export function isTakenBack(error: unknown): boolean {
  return error === TAKEN_BACK;
}
