import { RetiredError } from '../../common/contract/errors.ts';
import { Loop } from '../loops.ts';
import type { ListOptions } from '../options.ts';
import type { FailedOutcome, ListedOutcome, Listing, ReadOutcome } from '../outcomes.ts';
import { assertRange } from './names.ts';

type Item = ListedOutcome | ReadOutcome | FailedOutcome;

/** The registers that match one pattern. */
export interface Listable {
  names(options: ListOptions): AsyncIterable<string>;
  /** Reads registers as `readMany` does, and ends the loop. */
  read(names: AsyncIterable<string>, loop: Loop, timeoutMs: number | undefined): AsyncIterable<Item>;
}

/**
 * Creates the result of `list`. Nothing is sent before its loop begins.
 * @throws BadInputError for an invalid `limit` or `after`.
 */
export function listingOf(source: Listable, { signal, timeoutMs, values, limit, after }: ListOptions): Listing<Item> {
  const loop = new Loop(signal);
  /** The last name that the loop has got. */
  let last = after ?? undefined;
  assertRange(limit, last);
  let isAtEnd = false;
  let left = limit ?? Number.POSITIVE_INFINITY;

  /** Yields further registers, without those that were retired meanwhile. Returns whether there were such. */
  async function* next(): AsyncGenerator<Item, boolean> {
    const count = limit && left;
    const names = source.names({ signal: loop.signal, timeoutMs, limit: count, after: last });
    let [listed, hasLost] = [0, false];
    for await (const one of values ? source.read(names, new Loop(loop.signal), timeoutMs) : names) {
      loop.signal.throwIfAborted();
      const item: Item = typeof one === 'string' ? { outcome: 'listed', name: one, value: undefined } : one;
      listed += 1;
      if (item.outcome === 'failed' && RetiredError.is(item.error)) {
        hasLost = true;
        continue;
      }
      last = item.name;
      left -= 1;
      yield item;
    }
    loop.signal.throwIfAborted();
    isAtEnd = listed !== count && !hasLost;
    return hasLost;
  }

  async function* items(): AsyncGenerator<Item, void> {
    loop.begin();
    try {
      // Other registers may have replaced the retired ones, and a short page would look like the last.
      while (yield* next());
    } finally {
      loop.end();
    }
  }

  async function hasMore(): Promise<boolean> {
    if (isAtEnd) return false;
    for await (const _ of source.names({ signal, timeoutMs, limit: 1, after: last })) return true;
    return false;
  }

  return Object.assign(loop.once(items()), { hasMore });
}
