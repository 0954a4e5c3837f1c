import type { ConsumerInfo, JetStream } from './jetstream.ts';

/*
 * A consumer can miss the deletion of a message that it has delivered: while it has no leader, or if its server is
 * killed. It then waits for an acknowledgement that nobody can give. nats-server 2.9 tries to deliver such messages again
 * before any new one, so a few of them stop the consumer for good.
 *
 * JetStream does not list them. But between the acknowledged position and the next live message of the consumer's
 * subject there is nothing else that it could wait for, so acknowledging all those sequences skips no decision.
 */

/** The most sequences to acknowledge before one live message, and how many of them at once. */
const SEQUENCES_MAX = 10_000;
const AT_ONCE = 250;

/** Acknowledges the deleted messages that a consumer waits for, up to the first live one that it waits for. */
export async function acknowledgeDeleted(stream: JetStream, consumer: ConsumerInfo, subject: string): Promise<void> {
  const { name, ack_floor, delivered, num_ack_pending } = consumer;
  if (num_ack_pending === 0) return;
  // Only a later message proves a deletion: a new leader of the stream may not have the latest ones yet.
  const live = await stream.nextFrom(ack_floor.stream_seq + 1, subject);
  if (live === undefined) return;
  const last = Math.min(live.sequence - 1, delivered.stream_seq);
  for (let first = Math.max(ack_floor.stream_seq, last - SEQUENCES_MAX) + 1; first <= last; first += AT_ONCE) {
    const length = Math.min(AT_ONCE, last + 1 - first);
    await Promise.all(Array.from({ length }, (_, at) => stream.acknowledge(name, first + at)));
  }
  const after = await stream.find(name);
  if (after !== undefined && after.num_ack_pending < num_ack_pending) await acknowledgeDeleted(stream, after, subject);
}
