import { setImmediate as nextTurn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Comparison } from './comparison.ts';

type Call<Side, Answer> = (side: Side) => Promise<Answer>;

/** The time after which a server that still gives another answer is taken to mean it. */
const SETTLE_MS = 20_000;

/** Makes each call to the real thing and to its double, and compares the answers. */
export class Pair<Side> {
  readonly #real: Side;
  readonly #double: Side;
  readonly #comparison: Comparison;
  readonly #calls: string[] = [];

  constructor(real: Side, double: Side, comparison: Comparison) {
    this.#real = real;
    this.#double = double;
    this.#comparison = comparison;
  }

  /** @returns the real answer. */
  async call<Answer>(topic: string, what: string, call: Call<Side, Answer>): Promise<Answer> {
    const [real, double] = await Promise.all([call(this.#real), call(this.#double)]);
    this.#calls.push(`${topic} ${what}`);
    this.#comparison.check(topic, { real, double }, this.#calls);
    return real;
  }

  /** Like `call`, for a reading that the server updates in the background. */
  async read<Answer>(topic: string, read: Call<Side, Answer>): Promise<Answer> {
    const double = await read(this.#double);
    const endMs = performance.now() + SETTLE_MS;
    let real = await read(this.#real);
    while (!isDeepStrictEqual(real, double) && performance.now() < endMs) {
      await nextTurn();
      real = await read(this.#real);
    }
    this.#comparison.check(topic, { real, double }, this.#calls);
    return real;
  }
}
