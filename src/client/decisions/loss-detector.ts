import { LRUCache } from 'lru-cache';
import { coversFamilies, familyOf, REPEATED, type Stamp } from '../../contract/announcement-stamp.ts';

const REMEMBERED_MAX = 1_024;

/** Reads the stamps of the announcements that one watch gets, and finds out whether it may have missed others. */
export class LossDetector {
  /** Whether the watch gets every number of a family, unless one is lost. */
  readonly #getsAll: boolean;
  readonly #series = remembering<true>();
  readonly #last = remembering<{ readonly number: number; readonly atMs: number }>();
  /** The start of the watch, or its last gap. Losses before that need no gap. */
  #coveredMs = performance.now();
  #hasReconnected = false;

  constructor(pattern: string) {
    this.#getsAll = coversFamilies(pattern);
  }

  /** Returns for how long decisions may have been missed; undefined if the stamp shows no loss. */
  lostForMs(name: string, { series, number, suspectedMs }: Stamp): number | undefined {
    const atMs = performance.now();
    const isNewSeries = this.#series.get(series) === undefined;
    this.#series.set(series, true);
    const key = `${series} ${familyOf(name)}`;
    const last = this.#last.get(key);
    if (number !== REPEATED) this.#last.set(key, { number, atMs });
    const mustContinue = this.#hasReconnected;
    this.#hasReconnected = false;
    if (mustContinue && last?.number !== number - 1) return atMs - (last?.atMs ?? this.#coveredMs);
    if (isNewSeries && suspectedMs !== undefined && atMs - suspectedMs > this.#coveredMs) return atMs - this.#coveredMs;
    return this.#getsAll && last !== undefined && number > last.number + 1 ? atMs - last.atMs : undefined;
  }

  /** Its NATS server has the subscription again. Only an announcement shows that the other servers have it too. */
  onReconnect(): void {
    this.#hasReconnected = true;
  }

  onGap(): void {
    this.#coveredMs = performance.now();
  }
}

/** With `max`, each watch would allocate room for all entries at once. */
function remembering<Value extends object | true>(): LRUCache<string, Value> {
  return new LRUCache({ maxSize: REMEMBERED_MAX, sizeCalculation: () => 1 });
}
