import { BadInputError, type CallOptions, type Registers, RetiredError } from '../index.ts';
import { bytesAs, classInOpId, opIdWith } from './bytes.ts';
import { clientOf, untyped } from './doubles.ts';
import { endOf, markOf } from './ends.ts';
import { ignoreRetired } from './retired.ts';

/** The most cells that an appender writes at the same time. No cell that is this far below a written one is empty. */
export const AHEAD_MAX = 100;
/** A cell holds a list of one entry; an empty list fills a hole. */
const FILLER: readonly never[] = [];

/** The content of a cell that is to be written. */
export interface Content {
  readonly value: unknown;
  /** Whether the entry is a Buffer, which JSON turns into an object. */
  readonly isBuffer: boolean;
}

/** A cell that was read. An empty one has no `winner`. */
interface Cell {
  readonly value: unknown;
  readonly winner?: string;
}

/** The registers of a shared log, one for each position. */
export class Cells {
  readonly #registers: Registers;
  readonly #name: string;
  /** All cells below it are decided or retired. */
  #end = 0;

  constructor(registers: Registers, name: string) {
    this.#registers = registers;
    this.#name = name;
  }

  nameOf(position: number): string {
    return `${this.#name}.${position}`;
  }

  /** Writes a cell, and returns whether the write won. It loses if others have written and trimmed the cell. */
  async write(position: number, { value, isBuffer }: Content): Promise<boolean> {
    const options = isBuffer ? [{ opId: opIdWith('Buffer') }] : [];
    try {
      return (await this.#registers.write(this.nameOf(position), value, ...options)).outcome === 'won';
    } catch (error) {
      // A write that may have won is unknown instead, and must not be appended again.
      if (RetiredError.is(error)) return false;
      throw error;
    }
  }

  /** Fills a cell if it is empty, and returns its content; undefined if it is retired. */
  async fill(position: number, options?: CallOptions): Promise<unknown> {
    const name = this.nameOf(position);
    try {
      const { outcome, value, winner } = await untyped(this.#registers).write(name, FILLER, options);
      return outcome === 'won' ? value : entriesIn({ value: await this.#registers.read(name, options), winner });
    } catch (error) {
      return ignoreRetired(error);
    }
  }

  /** Returns the first position that is not trimmed. */
  first(options?: CallOptions): Promise<number> {
    return markOf(this.#registers, this.#name, options);
  }

  /** Retires the cells below a position. */
  async trim(before: number, options: CallOptions): Promise<void> {
    const client = clientOf(this.#registers);
    if (client === undefined) throw new BadInputError('These registers cannot retire names. Nothing was trimmed.');
    const end = await this.closeHoles(options);
    if (before > end) {
      throw new BadInputError(`The log ${this.#name} ends before position ${end}, so it was not trimmed to ${before}.`);
    }
    await client.retire(this.#name, { ...options, before });
  }

  /** Records that all cells below a position are decided. */
  decidedBelow(end: number): void {
    this.#end = Math.max(this.#end, end);
  }

  /** Returns the end of the log, after it has filled every empty cell before it. */
  async closeHoles(options?: CallOptions): Promise<number> {
    const end = await endOf(this.#registers, (position) => this.nameOf(position), this.#end, options);
    for await (const _ of this.settled(Math.max(this.#end, end - AHEAD_MAX), end, options));
    this.decidedBelow(end);
    return end;
  }

  /** Yields the permanent contents of some cells, and fills those that are empty. A retired one has none. */
  async *settled(
    from: number,
    to: number,
    options?: CallOptions,
  ): AsyncGenerator<{ position: number; content: unknown }> {
    let position = from;
    for await (const cell of this.#registers.readMany(this.#namesOf(from, to), options)) {
      if ('error' in cell) yield { position, content: ignoreRetired(cell.error) };
      else yield { position, content: entriesIn(cell) ?? (await this.fill(position, options)) };
      position += 1;
    }
  }

  *#namesOf(from: number, to: number): Generator<string> {
    for (let position = from; position < to; position += 1) yield this.nameOf(position);
  }
}

/** Returns the list in a cell. Restores a Buffer, unless a codec or a schema has made something else of it. */
function entriesIn({ value, winner }: Cell): unknown {
  if (classInOpId(winner) !== 'Buffer') return value;
  const { type, data } = Object(Object(value)[0]);
  return type === 'Buffer' && Array.isArray(data) ? [bytesAs('Buffer', Uint8Array.from(data))] : value;
}
