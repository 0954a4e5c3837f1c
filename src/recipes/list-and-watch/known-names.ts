import { type Decided, type RegisterClient, RetiredError } from '../../index.ts';

/** A small pattern is not listed again for each few registers. */
const SPARE_NAMES = 1_000;

/** The names of a pattern that a loop has yielded. Each whole list forgets those that have been retired. */
export class KnownNames<Value> {
  readonly #registers: RegisterClient<never, Value>;
  readonly #pattern: string;
  /** The number of the latest list in which, or after which, each name was seen. */
  readonly #names = new Map<string, number>();
  #lists = 0;
  #sizeAfterList = 0;

  constructor(registers: RegisterClient<never, Value>, pattern: string) {
    this.#registers = registers;
    this.#pattern = pattern;
  }

  /** Whether the names have doubled since the last whole list, so that most of them may be retired. */
  get haveDoubled(): boolean {
    return this.#names.size > 2 * this.#sizeAfterList + SPARE_NAMES;
  }

  /** Records a name. Returns whether it is new. */
  add(name: string): boolean {
    const isNew = !this.#names.has(name);
    this.#names.set(name, this.#lists);
    return isNew;
  }

  /**
   * Lists the pattern, and reads and records the registers that are new.
   * @throws the errors of `list` and `read`.
   */
  async *listNew(signal: AbortSignal): AsyncGenerator<Decided<Value>, void> {
    this.#lists += 1;
    for await (const read of this.#registers.readMany(this.#unknownNames(signal), { signal })) {
      if (read.outcome === 'failed' && !RetiredError.is(read.error)) throw read.error;
      if (read.outcome === 'decided' && this.add(read.name)) yield read;
    }
    for (const [name, list] of this.#names) if (list < this.#lists) this.#names.delete(name);
    this.#sizeAfterList = this.#names.size;
  }

  async *#unknownNames(signal: AbortSignal): AsyncGenerator<string, void> {
    for await (const { name } of this.#registers.list(this.#pattern, { signal })) {
      if (this.#names.has(name)) this.add(name);
      else yield name;
    }
  }
}
