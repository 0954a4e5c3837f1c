import type { Decided, Decisions, RegisterClient, WatchItem } from '../../index.ts';

/** A decision or a gap, a change of whether the stream delivers, or the end of the watch. */
type Arrival<Value> =
  | (Decided<Value> & { readonly type: 'decided' })
  | { readonly type: 'gap' | 'stream-began' | 'stream-ended' }
  | { readonly type: 'ended' };

interface Failure {
  readonly type: 'failed';
  readonly error: unknown;
}

/**
 * The new decisions of a pattern, from a watch and from the stream of decisions, in one queue. Each source waits until
 * its last arrival is taken, so a slow loop leaves the backlog to the watch, which bounds it, and to JetStream.
 */
export class News<Value> {
  readonly #signal: AbortSignal;
  readonly #waiting: { readonly arrival: Arrival<Value> | Failure; readonly onTaken: () => void }[] = [];
  #wake: () => void = () => undefined;

  /** Subscribes at once, until the signal aborts. */
  constructor(registers: RegisterClient<never, Value>, pattern: string, signal: AbortSignal) {
    this.#signal = signal;
    void this.#hearWatch(registers.watch(pattern, { signal }));
    void this.#hearStream(registers.decisions({ pattern, from: 'now', signal }));
    signal.addEventListener('abort', () => {
      for (const { onTaken } of this.#waiting.splice(0)) onTaken();
      this.#wake();
    });
  }

  /**
   * Returns the next arrival; undefined if the time is up first.
   * @throws the error of the watch, or the reason of the signal.
   */
  async take(waitMs: number): Promise<Arrival<Value> | undefined> {
    if (this.#waiting.length === 0 && !this.#signal.aborted) {
      let timer: ReturnType<typeof setTimeout> | undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        if (Number.isFinite(waitMs)) timer = setTimeout(resolve, Math.max(0, Math.ceil(waitMs)));
      });
      clearTimeout(timer);
    }
    this.#signal.throwIfAborted();
    const first = this.#waiting.shift();
    first?.onTaken();
    if (first?.arrival.type === 'failed') throw first.arrival.error;
    return first?.arrival;
  }

  async #hearWatch(items: AsyncIterable<WatchItem<Value>>): Promise<void> {
    try {
      for await (const item of items) await this.#put(item);
      await this.#put({ type: 'ended' });
    } catch (error) {
      await this.#put({ type: 'failed', error });
    }
  }

  /** Reads the stream. Only its first decision proves that there is one, and that its reader has found its start. */
  async #hearStream(decisions: Decisions<Value>): Promise<void> {
    let hasBegun = false;
    try {
      for await (const decided of decisions) {
        if (!hasBegun) await this.#put({ type: 'stream-began' });
        hasBegun = true;
        await this.#put({ ...decided, type: 'decided' });
      }
    } catch {
      // There is no stream, or this user may not read it. The watch or a list reports any other cause too.
    }
    if (hasBegun) await this.#put({ type: 'stream-ended' });
  }

  async #put(arrival: Arrival<Value> | Failure): Promise<void> {
    if (this.#signal.aborted) return;
    await new Promise<void>((onTaken) => {
      this.#waiting.push({ arrival, onTaken });
      this.#wake();
    });
  }
}
