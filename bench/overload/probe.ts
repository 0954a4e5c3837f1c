import { setTimeout as sleep } from 'node:timers/promises';
import type { NatsConnection } from 'nats';
import { OUTCOME_HEADER } from '../../src/common/contract/headers.ts';

const PAUSE_MS = 20;
const TIMEOUT_MS = 5_000;
/** The writes in a row that show that a cluster has recovered. */
const ROW = 10;

/** One lone write. */
interface Sample {
  readonly begunMs: number;
  /** Infinite for a write that was not won. */
  readonly tookMs: number;
}

/** Makes one write after another, to see what a quiet client gets. */
export class Probe {
  readonly #samples: Sample[] = [];
  readonly #done: Promise<void>;
  #isOver = false;

  constructor(connection: NatsConnection) {
    this.#done = this.#run(connection);
  }

  /** The duration that 95 of 100 writes so far have kept to. */
  get normalMs(): number {
    const sorted = this.#samples.map(({ tookMs }) => tookMs).sort((a, b) => a - b);
    return sorted[Math.floor(0.95 * sorted.length)] ?? Number.NaN;
  }

  /**
   * Returns the time from a moment until the first of ten writes in a row that were won, half of them in the normal time.
   * @returns undefined before that.
   */
  recoveredAfterMs(sinceMs: number, normalMs: number): number | undefined {
    const later = this.#samples.filter(({ begunMs }) => begunMs >= sinceMs);
    const first = later.find((_, at) => {
      const row = later.slice(at, at + ROW).map(({ tookMs }) => tookMs);
      const isNormal = row.filter((tookMs) => tookMs <= normalMs).length >= ROW / 2;
      return row.length === ROW && row.every(Number.isFinite) && isNormal;
    });
    return first && first.begunMs - sinceMs;
  }

  stop(): Promise<void> {
    this.#isOver = true;
    return this.#done;
  }

  async #run(connection: NatsConnection): Promise<void> {
    for (let n = 0; !this.#isOver; n += 1) {
      const begunMs = performance.now();
      const reply = await connection
        .request(`register.write.probe.${n}`, 'x', { timeout: TIMEOUT_MS })
        .catch(() => undefined);
      const isWon = reply?.headers?.get(OUTCOME_HEADER) === 'won';
      this.#samples.push({ begunMs, tookMs: isWon ? performance.now() - begunMs : Number.POSITIVE_INFINITY });
      await sleep(PAUSE_MS);
    }
  }
}
