import { setTimeout as sleep } from 'node:timers/promises';
import type { Registers } from '../../src/index.ts';

/** What became of the writes since the last report. */
export interface Report {
  readonly won: number;
  /** The time of the longest write. */
  readonly longestMs: number;
  /** The longest time in which no write won. */
  readonly pauseMs: number;
}

/** Clients that write registers at a steady pace, each one write after the other. */
export class Writers {
  readonly #registers: Registers;
  readonly #scope: string;
  readonly #written: string[] = [];
  readonly #failures: string[] = [];
  readonly #ended: Promise<unknown>;
  #isStopping = false;
  #reported = 0;
  #longestMs = 0;
  #pauseMs = 0;
  #wonMs = performance.now();

  /**
   * @param scope where to write: no other run may have used it.
   * @param perSecond the writes a second of all writers together, as long as none of them waits.
   */
  constructor(registers: Registers, scope: string, writers: number, perSecond: number) {
    this.#registers = registers;
    this.#scope = scope;
    const intervalMs = (1_000 * writers) / perSecond;
    this.#ended = Promise.all(Array.from({ length: writers }, (_, index) => this.#write(index, intervalMs)));
  }

  /** Says what became of the writes since it was last asked. */
  report(): Report {
    const report = {
      won: this.#written.length - this.#reported,
      longestMs: this.#longestMs,
      pauseMs: Math.max(this.#pauseMs, performance.now() - this.#wonMs),
    };
    this.#pauseMs = 0;
    this.#reported = this.#written.length;
    this.#longestMs = 0;
    return report;
  }

  /**
   * Stops the writers, and reads every register that they won.
   * @returns what went wrong, a sentence each.
   */
  async stop(): Promise<readonly string[]> {
    this.#isStopping = true;
    await this.#ended;
    const wrong: string[] = [];
    for await (const { name, ...found } of this.#registers.readMany(this.#written)) {
      if ('error' in found) wrong.push(`${name} could not be read: ${found.error}`);
      else if (!('value' in found) || found.value !== name) wrong.push(`${name} does not read as it was written.`);
    }
    return [...this.#failures, ...wrong];
  }

  #onWon(name: string): void {
    this.#written.push(name);
    this.#pauseMs = Math.max(this.#pauseMs, performance.now() - this.#wonMs);
    this.#wonMs = performance.now();
  }

  async #write(writer: number, intervalMs: number): Promise<void> {
    for (let number = 0; !this.#isStopping; number += 1) {
      const name = `${this.#scope}.${writer}.${number}`;
      const beganMs = performance.now();
      try {
        const { outcome } = await this.#registers.write(name, name);
        if (outcome === 'won') this.#onWon(name);
        else this.#failures.push(`${name}: ${outcome}, though nobody else writes it.`);
      } catch (error) {
        this.#failures.push(`${name}: ${error}`);
      }
      const tookMs = performance.now() - beganMs;
      this.#longestMs = Math.max(this.#longestMs, tookMs);
      await sleep(Math.max(0, intervalMs - tookMs));
    }
  }
}
