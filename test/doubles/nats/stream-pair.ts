import { isDeepStrictEqual } from 'node:util';
import type { Comparison } from '../comparison.ts';
import type { StreamSide } from './stream-side.ts';

type Call<Answer> = (side: StreamSide) => Promise<Answer>;

/** The time after which a server that still gives another answer is taken to mean it. */
const SETTLE_MS = 20_000;

/** Makes each call to a real stream and to its double, and compares the answers. */
export class StreamPair {
  readonly #real: StreamSide;
  readonly #double: StreamSide;
  readonly #comparison: Comparison;
  readonly #calls: string[] = [];

  constructor(real: StreamSide, double: StreamSide, comparison: Comparison) {
    this.#real = real;
    this.#double = double;
    this.#comparison = comparison;
  }

  /** @returns the real answer. */
  async call<Answer>(topic: string, what: string, call: Call<Answer>): Promise<Answer> {
    const [real, double] = await Promise.all([call(this.#real), call(this.#double)]);
    this.#calls.push(`${topic} ${what}`);
    this.#comparison.check(topic, { real, double }, this.#calls);
    return real;
  }

  /** Like `call`, for a reading that the server updates in the background. */
  async read<Answer>(topic: string, read: Call<Answer>): Promise<Answer> {
    const double = await read(this.#double);
    const endMs = performance.now() + SETTLE_MS;
    let real = await read(this.#real);
    while (!isDeepStrictEqual(real, double) && performance.now() < endMs) real = await read(this.#real);
    this.#comparison.check(topic, { real, double }, this.#calls);
    return real;
  }
}
