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
  /** The last name that the loop has passed. */
  let last = after ?? undefined;
  assertRange(limit, last);
  let isAtEnd = false;

  /** Yields up to `count` further registers, without those that were retired meanwhile. Returns their number. */
  async function* next(count: number | undefined): AsyncGenerator<Item, number> {
    const names = source.names({ signal: loop.signal, timeoutMs, limit: count, after: last });
    let [listed, retired] = [0, 0];
    for await (const one of values ? source.read(names, new Loop(loop.signal), timeoutMs) : names) {
      loop.signal.throwIfAborted();
      const item: Item = typeof one === 'string' ? { outcome: 'listed', name: one, value: undefined } : one;
      last = item.name;
      listed += 1;
      if (item.outcome === 'failed' && RetiredError.is(item.error)) retired += 1;
      else yield item;
    }
    loop.signal.throwIfAborted();
    isAtEnd = listed !== count;
    return retired;
  }

  async function* items(): AsyncGenerator<Item, void> {
    loop.begin();
    try {
      // A page that has lost registers is filled up, because a short one looks like the last.
      for (let lost = yield* next(limit); lost > 0 && !isAtEnd; ) lost = yield* next(lost);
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
