import { BadInputError } from '../common/contract/errors.ts';
import { onAbort } from './abort.ts';
import type { AwaitableLoop } from './outcomes.ts';
import type { Subscription } from './subscriptions.ts';

/* The parts that give all loops the same behavior. The section "Loops" of `docs/API.md` states it. */

/** The life of a loop that sends requests. Its signal stops the requests once the loop ends, for whatever reason. */
export class Loop {
  readonly #controller = new AbortController();
  readonly signal: AbortSignal = this.#controller.signal;
  /** Called when the caller leaves, even while the loop waits for an item. */
  onLeft: () => void = () => undefined;
  readonly #given: AbortSignal | undefined;
  #unlink: () => void = () => undefined;
  #hasEnded = false;

  constructor(given?: AbortSignal) {
    this.#given = given;
  }

  /** Begins to follow the caller's signal. */
  begin(): void {
    const abort = () => this.#controller.abort(this.#given?.reason);
    if (this.#given?.aborted) abort();
    else this.#unlink = onAbort(this.#given, abort);
  }

  end(): void {
    this.#hasEnded = true;
    this.#unlink();
    this.#controller.abort();
  }

  /** Makes a loop over items that have ended throw. It would otherwise look like a loop over no items. */
  once<Item>(items: AsyncGenerator<Item, void>): AsyncGenerator<Item, void> {
    const iterate = () => {
      if (this.#hasEnded) throw new BadInputError('Another loop has used these items. Make a new call for each loop.');
      return items;
    };
    return Object.assign(
      noticingExit(items, () => this.onLeft()),
      { [Symbol.asyncIterator]: iterate },
    );
  }
}

/** Lets `await` run a loop to its end. The result is an array of the items, which `for await` accepts too. */
export function awaitable<Item>(items: AsyncIterable<Item>): AwaitableLoop<Item> {
  let collected: Promise<Item[] & AsyncIterable<Item>> | undefined;
  const then: AwaitableLoop<Item>['then'] = (onDone, onError) => {
    collected ??= collect(items);
    return collected.then(onDone, onError);
  };
  return Object.assign(items, { then });
}

async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[] & AsyncIterable<Item>> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return Object.defineProperty(all, Symbol.asyncIterator, {
    async *value() {
      yield* all.values();
    },
  }) as Item[] & AsyncIterable<Item>;
}

/**
 * Creates a subscription that one loop can read. No item follows an abort.
 * @param onLeft is called when the loop is left. By default that ends the subscription.
 */
export function subscriptionOver<Item>(
  items: AsyncIterable<Item>,
  stop: () => void,
  signal: AbortSignal | undefined,
  onLeft: () => unknown = stop,
): Subscription<Item> {
  let isTaken = false;
  return {
    [Symbol.asyncIterator]() {
      if (isTaken) throw new BadInputError('Another loop already uses this subscription. Create one for each loop.');
      isTaken = true;
      return noticingExit(untilLeft(items, onLeft, signal), onLeft);
    },
    stop,
    async [Symbol.asyncDispose]() {
      stop();
    },
  };
}

/**
 * Calls back as soon as a loop is left: by `return`, or by the `throw` of a failed stream. A generator that waits for an
 * item would see either only after that item, which may never come.
 */
function noticingExit<Item>(items: AsyncGenerator<Item, void>, onLeft: () => unknown): AsyncGenerator<Item, void> {
  const noticed =
    <Argument>(exit: (argument: Argument) => Promise<IteratorResult<Item, void>>) =>
    (argument: Argument) => {
      onLeft();
      return exit.call(items, argument);
    };
  return Object.assign(items, { return: noticed(items.return), throw: noticed(items.throw) });
}

async function* untilLeft<Item>(
  items: AsyncIterable<Item>,
  stop: () => void,
  signal: AbortSignal | undefined,
): AsyncGenerator<Item, void> {
  try {
    for await (const item of items) {
      signal?.throwIfAborted();
      yield item;
    }
  } finally {
    stop();
  }
}
