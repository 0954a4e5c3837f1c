import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';
import { DIFFERENCES, type Double } from './differences.ts';

/** Compares the answers of a double with the real ones, and records the allowed differences that it sees. */
export class Comparison {
  readonly #allowed: readonly string[];
  readonly #seen = new Set<string>();

  constructor(double: Double) {
    this.#allowed = Object.keys(DIFFERENCES[double]);
  }

  /** @param calls the calls so far, to show with a failure. */
  check(topic: string, answers: { readonly real: unknown; readonly double: unknown }, calls: readonly string[]): void {
    if (isDeepStrictEqual(answers.double, answers.real)) return;
    if (this.#allowed.includes(topic)) this.#seen.add(topic);
    else expect(answers.double, `${topic}, after\n${calls.join('\n')}\n`).toStrictEqual(answers.real);
  }

  /** The allowed differences that have not occurred. */
  get unseen(): string[] {
    return this.#allowed.filter((topic) => !this.#seen.has(topic));
  }
}
