import { BadInputError } from '../common/contract/errors.ts';
import { type Difference, differencesOf } from './differences.ts';
import type { Codec } from './options.ts';
import { lastingOutputOf, outputOf, type StandardSchema } from './schemas.ts';
import { type Encoded, EXACT_JSON, encoded, isBytes, readBack } from './values.ts';

/** A value that is to be written. It is encoded at once, so later changes of the caller's object have no effect. */
export class Outgoing {
  readonly #codec: Codec;
  readonly #name: string;
  readonly #given: unknown;
  readonly #encoded: Encoded;

  /** @throws BadInputError if the codec cannot encode the value. */
  constructor(codec: Codec, name: string, given: unknown) {
    this.#codec = codec;
    this.#name = name;
    this.#given = given;
    this.#encoded = encoded(codec, given);
  }

  get bytes(): Uint8Array {
    return this.#encoded.bytes;
  }

  /** Returns a new copy of the value as a reader decodes it. */
  readonly stored = (): unknown => readBack(this.#codec, this.#encoded);

  /**
   * Checks the stored form against a schema, and the given value too if the two differ. Call it before any `await`.
   * @returns the output that readers will get.
   * @throws BadInputError
   */
  async fit(schema: StandardSchema): Promise<unknown> {
    if (isBytes(this.#given) || differencesOf(this.#given, this.stored()).length === 0) {
      return await lastingOutputOf(schema, this.#name, this.stored);
    }
    await outputOf(schema, this.#name, this.#given);
    return await lastingOutputOf(schema, this.#name, this.stored, 'The stored form of the value');
  }

  /**
   * Checks that readers will get the given value, or what the schema makes of it. Call it before any `await`.
   * @throws BadInputError
   */
  async assertExact(schema: StandardSchema | undefined): Promise<void> {
    let [difference] = differencesOf(this.#given, this.stored());
    if (schema !== undefined) {
      // A schema may restore what the codec changes, as one that converts text to a Date does.
      const wished = difference === undefined ? undefined : outputOf(schema, this.#name, this.#given);
      const [given, output] = await Promise.all([wished, this.fit(schema)]);
      if (difference !== undefined) [difference] = differencesOf(given, output);
    }
    if (difference !== undefined) throw new BadInputError(`${this.#sentenceOf(difference)}. Nothing was sent.`);
  }

  #sentenceOf({ path, one, other }: Difference): string {
    const codec = this.#codec === EXACT_JSON ? 'JSON' : 'the codec';
    return `${path} is ${one}, which ${codec} gives back ${one === other ? 'changed' : `as ${other}`}`;
  }
}
