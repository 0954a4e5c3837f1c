import { onAbort } from '../abort.ts';
import type { Connection } from '../connection.ts';
import { Loop } from '../loops.ts';
import type { FailedOutcome } from '../outcomes.ts';
import type { Many } from '../registers.ts';
import { type CarryOut, ReadAhead } from './read-ahead.ts';

interface EachOptions {
  /** The loop whose signal the operations use. */
  readonly loop?: Loop;
  /** The connection, if the operations are reads. Their size is unknown. */
  readonly readsOver?: Connection;
}

/**
 * Runs an operation for each item, many at once, and yields their outcomes in the order of the items.
 *
 * In an outage, 2,000 small operations fail within about three timeouts. Large reads take a few more, and one for each
 * 16 MiB. After an outage the waiting operations start slowly, and one that has only waited behind the others gets a
 * new timeout. Those that were sent during the outage can still fail just after it.
 * @param nameOf returns the name to report for an item that failed.
 */
export async function* eachOf<Item, Outcome>(
  items: Many<Item>,
  nameOf: (item: Item) => string,
  carryOut: CarryOut<Item, Outcome>,
  { loop = new Loop(), readsOver }: EachOptions = {},
): AsyncGenerator<Outcome | FailedOutcome, void> {
  const { signal } = loop;
  const ahead = new ReadAhead(items, nameOf, carryOut, readsOver);
  const letGo = onAbort(signal, () => ahead.end());
  // An operation ends by its timeout, but the source may never yield again.
  loop.onLeft = () => ahead.end();
  loop.begin();
  try {
    void ahead.run();
    for (;;) {
      signal.throwIfAborted();
      const next = ahead.first;
      if (next !== undefined) {
        const outcome = await next;
        signal.throwIfAborted();
        ahead.shift(outcome);
        yield outcome;
      } else if (!(await ahead.more())) break;
    }
    signal.throwIfAborted();
  } finally {
    loop.end();
    letGo();
  }
}
