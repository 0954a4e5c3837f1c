import { ACK_WAIT_MS } from './consumers.ts';
import { type ConsumerConfig, NANOSECONDS_PER_MS, type Stored } from './jetstream.ts';

/*
 * JetStream keeps the position of a durable consumer as a sequence alone, which a stream that loses its end gives to
 * another decision. So the loops record the last message that they have received in the consumer's description, for
 * the `SequenceReuse` of the next loop.
 */

const BOOKMARK = /^stele has read sequence (\d+) of time (\d+)$/;

export function bookmarkIn({ description = '' }: ConsumerConfig): Stored | undefined {
  const [, sequence, storedMs] = BOOKMARK.exec(description) ?? [];
  return sequence === undefined ? undefined : { sequence: Number(sequence), storedMs: Number(storedMs) };
}

/** Returns the settings with a later bookmark. Undefined if it is not later, or if the settings are not stele's. */
export function withBookmark(config: ConsumerConfig, { sequence, storedMs }: Stored): ConsumerConfig | undefined {
  const old = bookmarkIn(config);
  // A program that creates its consumer at each start fails if the settings have changed.
  const isOurs = !config.description && config.ack_wait === ACK_WAIT_MS * NANOSECONDS_PER_MS;
  const isDue = old === undefined ? isOurs : (storedMs - old.storedMs || sequence - old.sequence) > 0;
  return isDue ? { ...config, description: `stele has read sequence ${sequence} of time ${storedMs}` } : undefined;
}
