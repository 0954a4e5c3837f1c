import type { ConsumerInfo, JetStream } from './jetstream.ts';

/*
 * A consumer can miss the deletion of a message that it has delivered: while it has no leader, or if its server is
 * killed. It then waits for an acknowledgement that nobody can give. nats-server 2.9 tries to deliver such messages again
 * before any new one, so a few of them stop the consumer for good.
 *
 * JetStream does not list them. But between two live messages of the consumer's subject there is nothing else that it
 * could wait for, so acknowledging all those sequences skips no decision. They can be anywhere after the acknowledged
 * position, because in 2.9 that stays before a message that was delivered twice.
 */

/** The most sequences to acknowledge before one live message, and how many of them at once. */
const SEQUENCES_MAX = 10_000;
const AT_ONCE = 250;
/** The reader fetches nothing during a search, so a longer one goes on in the next round. */
const ROUND_MS = 2_000;

/** Searches for the deleted messages that one consumer waits for. */
export class DeletedPending {
  readonly #stream: JetStream;
  readonly #subject: string;
  /** The sequence that an unfinished search has reached. */
  #searched = 0;

  constructor(stream: JetStream, subject: string) {
    this.#stream = stream;
    this.#subject = subject;
  }

  /** Acknowledges those that one round finds. */
  async acknowledge({ name, ack_floor, delivered, num_ack_pending }: ConsumerInfo): Promise<void> {
    const endMs = performance.now() + ROUND_MS;
    this.#searched = Math.max(this.#searched, ack_floor.stream_seq);
    while (num_ack_pending > 0 && this.#searched < delivered.stream_seq) {
      if (performance.now() > endMs) return;
      const from = this.#searched + 1;
      // Only a later message proves a deletion: a new leader of the stream may not have the latest ones yet.
      const live = await this.#stream.nextFrom(from, this.#subject);
      if (live === undefined) break;
      await this.#acknowledgeRange(name, from, Math.min(live.sequence - 1, delivered.stream_seq));
      this.#searched = live.sequence;
    }
    this.#searched = 0;
  }

  async #acknowledgeRange(consumer: string, from: number, last: number): Promise<void> {
    for (let first = Math.max(from, last + 1 - SEQUENCES_MAX); first <= last; first += AT_ONCE) {
      const length = Math.min(AT_ONCE, last + 1 - first);
      await Promise.all(Array.from({ length }, (_, at) => this.#stream.acknowledge(consumer, first + at)));
    }
  }
}
