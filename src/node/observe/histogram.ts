/**
 * Counts values in buckets that double in size. Recording one costs a few nanoseconds, because the bucket follows
 * from the value without a search.
 */
export class Histogram {
  /** The upper bounds of the buckets, without the last one, which takes every larger value. */
  readonly bounds: readonly number[];
  readonly #counts: Float64Array;
  #sum = 0;

  /**
   * Creates a histogram.
   * @param smallest the bound of the first bucket.
   */
  constructor(smallest: number, buckets: number) {
    this.bounds = Array.from({ length: buckets }, (_, index) => smallest * 2 ** index);
    this.#counts = new Float64Array(buckets + 1);
  }

  /** The number of values in each bucket. */
  get counts(): readonly number[] {
    return [...this.#counts];
  }

  get sum(): number {
    return this.#sum;
  }

  record(value: number): void {
    // `clz32` takes no larger number.
    const steps = Math.min(Math.ceil(value / (this.bounds[0] as number)), 2 ** 31);
    const bucket = steps <= 1 ? 0 : 32 - Math.clz32(steps - 1);
    (this.#counts[Math.min(bucket, this.bounds.length)] as number) += 1;
    this.#sum += value;
  }
}

/** Creates a histogram of milliseconds, from 0.5 to 4,096. */
export function millisecondsHistogram(): Histogram {
  return new Histogram(0.5, 14);
}

/** Creates a histogram of registers in a batch, from 1 to 4,096. */
export function registersHistogram(): Histogram {
  return new Histogram(1, 13);
}
