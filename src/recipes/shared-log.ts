import type { Registers } from '../index.ts';
import { endOf } from './ends.ts';

/** An entry of a shared log and its permanent position. */
export interface LogEntry<Entry> {
  readonly position: number;
  readonly entry: Entry;
}

/** How many cells an appender writes at the same time. No cell that is this far below a written one is empty. */
const AHEAD_MAX = 100;
/** A cell holds a list of one entry; an empty list fills a hole. */
const FILLER: readonly never[] = [];

/**
 * A log that many processes append to and read in the same order. Each position is a register, `<name>.<position>`. If
 * a process dies during an append, the next user of the log closes the holes that it left.
 *
 * Appends are not exactly once: after an error some entries may be in the log, and a retry may duplicate them, so give
 * each an id. The log never shrinks. With concurrent appends, the entries of one call may be separated and reordered.
 * @example
 * const log = new SharedLog<string>(registers, 'ledger');
 * await log.append(['alice pays bob 5']);
 * for await (const { position, entry } of log.read()) console.log(position, entry);
 */
export class SharedLog<Entry> {
  readonly #registers: Registers;
  readonly #name: string;
  /** All cells below it are decided. */
  #end = 0;

  constructor(registers: Registers, name: string) {
    this.#registers = registers;
    this.#name = name;
  }

  /** Appends entries after those of all earlier calls, and returns their positions. */
  async append(entries: readonly Entry[]): Promise<number[]> {
    const positions: number[] = [];
    let waiting = [...entries.keys()];
    while (waiting.length > 0) {
      const end = await this.#closeHoles();
      const round = waiting.slice(0, AHEAD_MAX);
      const writes = round.map((index, ahead) => this.#registers.write(this.#cell(end + ahead), [entries[index]]));
      for (const [ahead, { outcome }] of (await Promise.all(writes)).entries()) {
        if (outcome === 'won') positions[round[ahead] as number] = end + ahead;
      }
      waiting = waiting.filter((index) => positions[index] === undefined);
    }
    return positions;
  }

  /** Reads from a position to the current end. A position always has the same entry. */
  async *read(from = 0): AsyncGenerator<LogEntry<Entry>, void> {
    const end = await this.#closeHoles();
    for (let position = from; position < end; position += AHEAD_MAX) {
      yield* await this.#settled(position, Math.min(position + AHEAD_MAX, end));
    }
  }

  /** Finds the end, and sees to it that no cell before it is empty. */
  async #closeHoles(): Promise<number> {
    const end = await endOf(this.#registers, (position) => this.#cell(position), this.#end);
    await this.#settled(Math.max(this.#end, end - AHEAD_MAX), end);
    this.#end = Math.max(this.#end, end);
    return end;
  }

  /** The entries of some cells, once each has its content for good: a filler where it was empty. */
  async #settled(from: number, to: number): Promise<LogEntry<Entry>[]> {
    const positions = Array.from({ length: to - from }, (_, index) => from + index);
    const contents = await Promise.all(
      positions.map(async (position) => {
        const cell = this.#cell(position);
        return (await this.#registers.read(cell)) ?? (await this.#registers.write(cell, FILLER)).value;
      }),
    );
    return positions.flatMap((position, index) => (contents[index] as Entry[]).map((entry) => ({ position, entry })));
  }

  #cell(position: number): string {
    return `${this.#name}.${position}`;
  }
}
