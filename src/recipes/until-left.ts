import { link } from './lead/tasks.ts';

/** Runs a loop with a signal that also aborts when the caller leaves it, even while it waits for an item. */
export function untilLeft<Item>(
  signal: AbortSignal | undefined,
  loop: (left: AbortSignal) => AsyncIterable<Item>,
): AsyncIterableIterator<Item, void> {
  const leaving = new AbortController();
  async function* run(): AsyncGenerator<Item, void> {
    const unlink = link(leaving, signal);
    try {
      yield* loop(leaving.signal);
    } catch (error) {
      signal?.throwIfAborted();
      if (!leaving.signal.aborted) throw error;
    } finally {
      unlink();
      leaving.abort();
    }
  }
  const items = run();
  // A generator would put `return` and `throw` in line behind a `next` that waits.
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next: () => items.next(),
    return() {
      leaving.abort();
      return items.return();
    },
  };
}
