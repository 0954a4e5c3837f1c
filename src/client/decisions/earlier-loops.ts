import type { WatchedDecision, WatchGap, WatchItem } from '../outcomes.ts';
import { warn } from '../warning.ts';

/*
 * This file exists for programs of release 0.1.0, whose `watch` had no gaps: their loops read `name` and `value` of
 * every item. Later loops test `type` first. Both call `watch` in the same way, so the first item has getters that tell
 * them apart, and a loop that does not read its `type` gets no gaps.
 *
 * A gap before the first decision waits for that decision, and the two are shown as one item: it is the gap if `type` is
 * read first, and the decision otherwise. If none comes, the gap must go alone, because a later loop relies on it.
 */

/** How long a gap waits for the first decision. Members need about half of it to reconnect. */
const FIRST_DECISION_MS = 5_000;

interface Queue {
  firstDecision(waitMs: number): Promise<WatchedDecision | undefined>;
  items(): AsyncIterable<WatchItem>;
}

/** Leaves out gaps unless the loop reads the `type` of its first item. */
export async function* withGapsIfTested(queue: Queue): AsyncGenerator<WatchItem> {
  const decision = await queue.firstDecision(FIRST_DECISION_MS);
  let first: FirstItem | undefined;
  for await (const item of queue.items()) {
    if (first === undefined) {
      first = new FirstItem(item.type === 'gap' ? item : undefined, decision);
      yield first.shown;
      first.settle();
    } else if (item !== first.meant && (first.isTested || item.type !== 'gap')) yield item;
    if (first.isTested) yield* first.takeUnseenGap();
    else if (item.type === 'gap' && item !== first.meant) warnOfDroppedGap();
  }
}

let hasWarned = false;

function warnOfDroppedGap(): void {
  if (hasWarned) return;
  hasWarned = true;
  warn(
    "A watch may have missed decisions, and left out the gap that says so, because its loop did not read the type of its first item. Test item.type === 'gap' first, and pass an options object, even {}, to get every gap.",
  );
}

const NOTHING = new Uint8Array();
/** The fields of a gap that goes alone, so that a loop of 0.1.0 does not throw on it. */
const EMPTY_DECISION = { name: '', value: NOTHING, bytes: NOTHING, ballot: '', winner: '', opId: '' };

/** The first item of a loop: a gap, a decision, or either of them. */
class FirstItem {
  readonly shown = {} as WatchItem;
  /** The item that the loop takes it for. */
  meant: WatchItem | undefined;
  /** Whether the loop has read its `type`. */
  isTested = false;
  #gap: WatchGap | undefined;
  #mayBeGap: boolean;

  constructor(gap: WatchGap | undefined, decision: WatchedDecision | undefined) {
    this.meant = decision ?? gap;
    this.#gap = gap;
    this.#mayBeGap = gap !== undefined;
    const { type: _, ...fields } = decision ?? { ...gap, ...EMPTY_DECISION };
    Object.assign(this.shown, fields);
    if (gap !== undefined && decision !== undefined) for (const key of Object.keys(fields)) this.#settleOnUse(key);
    Object.defineProperties(this.shown, {
      // It comes last, so that a copy of the item is the decision.
      type: { get: () => this.#type(), enumerable: true },
      // Logging an item is no test of its type.
      [Symbol.for('nodejs.util.inspect.custom')]: { value: () => this.meant },
      toJSON: { value: () => this.meant },
    });
  }

  /** Lets it stay a decision, if it is one. */
  settle(): void {
    this.#mayBeGap &&= this.meant?.type === 'gap';
  }

  /** Returns the gap, once, if the loop took the item for the decision. */
  takeUnseenGap(): readonly WatchGap[] {
    const gap = this.#gap;
    this.#gap = undefined;
    return gap === undefined || gap === this.meant ? [] : [gap];
  }

  #settleOnUse(key: string): void {
    const set = (value: unknown) => void Object.defineProperty(this.shown, key, { value, writable: true });
    const value: unknown = Reflect.get(this.shown, key);
    const get = () => {
      this.settle();
      return value;
    };
    Object.defineProperty(this.shown, key, { get, set });
  }

  #type(): WatchItem['type'] | undefined {
    this.isTested = true;
    if (this.#mayBeGap && this.#gap !== undefined) {
      this.meant = this.#gap;
      const { type: _, ...fields } = this.#gap;
      for (const key of Object.keys(EMPTY_DECISION)) Reflect.deleteProperty(this.shown, key);
      Object.assign(this.shown, fields);
    }
    this.#mayBeGap = false;
    return this.meant?.type;
  }
}
