import type { JetStream, Stored } from './jetstream.ts';

/*
 * After a power failure, a stream can lose its end and give the same sequences to other decisions. A consumer that is past
 * those sequences would skip them. So a reader remembers the last message that it has received.
 *
 * If that message is missing, this proves nothing, because retired decisions are removed too. The only proof of a loss is
 * a message that was stored later, at or before its sequence. Such a message is also the only thing that could be skipped.
 */

type Verdict = 'lost' | 'sound' | 'open';

interface Trial extends Stored {
  /** Every message before this sequence is known to be older than the received one. */
  from: number;
}

/** Notices that a stream has reused the sequences that a reader has passed. */
export class SequenceReuse {
  readonly #stream: Pick<JetStream, 'nextFrom'>;
  #last: Trial | undefined;
  /** A received message that is gone, with no message after it yet. Its sequence may still be reused. */
  #doubted: Trial | undefined;

  constructor(stream: Pick<JetStream, 'nextFrom'>) {
    this.#stream = stream;
  }

  /** The last message that the reader has received since the last loss. */
  get last(): Stored | undefined {
    return this.#last;
  }

  /** Records a message that the reader has received. */
  note({ sequence, storedMs }: Stored): void {
    if (sequence > (this.#last?.sequence ?? 0)) this.#last = { sequence, storedMs, from: 1 };
  }

  /** Starts again, after the reader has gone back to the start of the stream. */
  forget(): void {
    this.#last = undefined;
    this.#doubted = undefined;
  }

  /** Returns whether a loss is proven. Call it whenever the server may have restarted. */
  async provesLoss(): Promise<boolean> {
    for (const trial of new Set([this.#doubted, this.#last])) {
      if (trial === undefined) continue;
      const verdict = await this.#judge(trial);
      if (verdict === 'lost') return true;
      this.#doubted = verdict === 'open' ? trial : undefined;
      if (verdict === 'open') break;
    }
    return false;
  }

  /** Returns whether a loss that was in doubt is proven by now. Costs nothing without a doubt, and never rejects. */
  async provesDoubtedLoss(): Promise<boolean> {
    return this.#doubted !== undefined && (await this.provesLoss().catch(() => false));
  }

  async #judge(trial: Trial): Promise<Verdict> {
    const next = await this.#stream.nextFrom(trial.sequence);
    if (next?.sequence === trial.sequence) return next.storedMs === trial.storedMs ? 'sound' : 'lost';
    // Times rise with the sequences, so a binary search finds a newer message if there is one.
    for (let end = trial.sequence, probe = trial.from; trial.from < end; probe = Math.floor((trial.from + end) / 2)) {
      const found = await this.#stream.nextFrom(probe);
      if (found === undefined || found.sequence >= end) end = probe;
      else if (found.storedMs > trial.storedMs) return 'lost';
      else trial.from = found.sequence + 1;
    }
    return next === undefined ? 'open' : 'sound';
  }
}
