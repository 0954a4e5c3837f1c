import { LRUCache } from 'lru-cache';
import { coversFamilies, familyOf, REPEATED, type SequenceHeader } from '../../common/contract/sequence-header.ts';

const REMEMBERED_MAX = 1_024;

/** Reads the sequence headers of the announcements that one watch gets, and finds out whether it may have missed others. */
export class LossDetector {
  /** Whether the watch gets every number of a family, unless one is lost. */
  readonly #getsAll: boolean;
  /** The value of `#reconnects` when each series was last heard. */
  readonly #series = remembering<number>();
  readonly #last = remembering<{ readonly number: number; readonly atMs: number }>();
  /** The start of the watch, or its last gap. Losses before that need no gap. */
  #coveredMs = performance.now();
  #heardMs = this.#coveredMs;
  #reconnects = 0;
  /** The last announcement before the last reconnect. A connection can be dead long before anybody notices. */
  #unsureSinceMs = this.#coveredMs;
  #isSpreading = false;

  constructor(pattern: string) {
    this.#getsAll = coversFamilies(pattern);
  }

  /** Returns for how long decisions may have been missed; undefined if the sequence header shows no loss. */
  lostForMs(name: string, { series, number, suspectedMs }: SequenceHeader): number | undefined {
    const atMs = performance.now();
    this.#heardMs = atMs;
    const reconnects = this.#series.get(series);
    const isNewSeries = reconnects === undefined;
    this.#series.set(series, this.#reconnects);
    const key = `${series} ${familyOf(name)}`;
    const last = this.#last.get(key);
    if (number !== REPEATED) this.#last.set(key, { number, atMs });
    // Only an announcement proves that the renewed subscription has reached the server of this member.
    const isLate = !this.#isSpreading && (reconnects ?? 0) < this.#reconnects;
    if (isLate) return atMs - Math.min(this.#unsureSinceMs, last?.atMs ?? atMs);
    if (isNewSeries && suspectedMs !== undefined && atMs - suspectedMs > this.#coveredMs) return atMs - this.#coveredMs;
    return this.#getsAll && last !== undefined && number > last.number + 1 ? atMs - last.atMs : undefined;
  }

  /** Its NATS server has the subscription again, and the other servers get it a little later. */
  onReconnect(): void {
    this.#reconnects += 1;
    if (!this.#isSpreading) this.#unsureSinceMs = this.#heardMs;
    this.#isSpreading = true;
  }

  /** The subscription has had its time to spread. Returns for how long decisions may have been missed. */
  onSpread(): number {
    this.#isSpreading = false;
    return performance.now() - this.#unsureSinceMs;
  }

  onGap(): void {
    this.#coveredMs = performance.now();
  }
}

/** With `max`, each watch would allocate room for all entries at once. */
function remembering<Value extends object | number>(): LRUCache<string, Value> {
  return new LRUCache({ maxSize: REMEMBERED_MAX, sizeCalculation: () => 1 });
}
