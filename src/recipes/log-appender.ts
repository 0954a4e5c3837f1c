import { RefusedError } from '../index.ts';
import { AHEAD_MAX, type Cells, type Content } from './log-cells.ts';
import { afterEffect } from './outages.ts';
import { whyNeverWritten } from './results.ts';

/** The most bytes that a round writes, beyond its first entry. */
const ROUND_BYTES_MAX = 524_288;

/** A call of `append` that has not returned. */
interface AppendCall {
  readonly positions: number[];
  /** The number of its entries without a position. */
  left: number;
  hasFailed: boolean;
  /** Whether one of its entries is in the log, or may get there. */
  mayHaveAppended: boolean;
  readonly resolve: (positions: number[]) => void;
  readonly reject: (error: unknown) => void;
}

/** An entry without a position. */
interface Waiting {
  readonly call: AppendCall;
  readonly index: number;
  readonly content: Content;
}

/**
 * Appends the entries of all calls on one log object, in rounds. Calls that wrote by themselves would all compete for
 * the same cell, and n calls would take n² / 2 writes.
 */
export class Appender {
  readonly #cells: Cells;
  #waiting: Waiting[] = [];
  #isRunning = false;

  constructor(cells: Cells) {
    this.#cells = cells;
  }

  /** Appends the contents of some cells, and returns their positions. */
  append(contents: readonly Content[]): Promise<number[]> {
    if (contents.length === 0) return Promise.resolve([]);
    return new Promise((resolve, reject) => {
      const call = { positions: [], left: contents.length, hasFailed: false, mayHaveAppended: false, resolve, reject };
      for (const [index, content] of contents.entries()) this.#waiting.push({ call, index, content });
      if (!this.#isRunning) void this.#run();
    });
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    try {
      while (this.#waiting.length > 0) await this.#writeRound(await this.#cells.closeHoles());
    } catch (error) {
      const partly = afterEffect(error, 'Some entries of this call may be in the log.');
      for (const { call } of this.#waiting.splice(0)) call.reject(call.mayHaveAppended ? partly : error);
    }
    this.#isRunning = false;
  }

  /** Writes the first entries from the end of the log on. Those that lose their cell stay for the next round. */
  async #writeRound(end: number): Promise<void> {
    let room = ROUND_BYTES_MAX;
    const round = this.#waiting.slice(0, AHEAD_MAX).filter(({ content }, ahead) => {
      room -= content.value instanceof Uint8Array ? content.value.length : 0;
      return ahead === 0 || room >= 0;
    });
    // No call returns before all cells of the round are decided: a later entry could otherwise take an earlier cell.
    const writes = round.map((entry, ahead) => this.#write(end + ahead, entry));
    // After a refusal, the other writes still show which calls have appended something.
    await Promise.allSettled(writes);
    const wins = await Promise.all(writes);
    this.#cells.decidedBelow(end + round.length);
    for (const [ahead, { call, index }] of round.entries()) {
      if (!wins[ahead]) continue;
      call.positions[index] = end + ahead;
      call.left -= 1;
      if (call.left === 0) call.resolve(call.positions);
    }
    this.#waiting = this.#waiting.filter(({ call }, ahead) => !(wins[ahead] || call.hasFailed));
  }

  /** Writes an entry. One that no register can hold fails its own call only. */
  async #write(position: number, { call, content }: Waiting): Promise<boolean> {
    try {
      const hasWon = await this.#cells.write(position, content);
      call.mayHaveAppended ||= hasWon;
      return hasWon;
    } catch (error) {
      if (whyNeverWritten(error) === undefined) {
        call.mayHaveAppended ||= !RefusedError.is(error);
        throw error;
      }
      call.hasFailed = true;
      call.reject(error);
      await this.#cells.fill(position);
      return false;
    }
  }
}
