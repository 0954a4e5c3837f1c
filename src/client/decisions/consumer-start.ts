import type { Position } from './consumers.ts';
import { type ConsumerConfig, type JetStream, NANOSECONDS_PER_MS } from './jetstream.ts';

/** The time without a pull after which JetStream forgets an ordered consumer. */
const INACTIVE_MS = 60_000;

/** Returns the settings of a consumer without a name, which JetStream forgets when nobody uses it. */
export function ephemeralAfter(position: Position, subject: string): ConsumerConfig {
  return {
    filter_subject: subject,
    ack_policy: 'none',
    inactive_threshold: INACTIVE_MS * NANOSECONDS_PER_MS,
    mem_storage: true,
    num_replicas: 1,
    ...startAfter(position),
  };
}

/**
 * Limits a position to the end of the stream. A position beyond it comes from a stream that has lost messages since,
 * and the decisions that take their sequences must not be skipped. nats-server 2.9 does this by itself; 2.15 does not.
 */
export async function withinStream(stream: JetStream, subject: string, position: Position): Promise<Position> {
  if (position === undefined || position === 0) return position;
  // Readers need no permission to ask for the state of the stream, but a new consumer shows where it ends.
  const { name, delivered } = await stream.create(ephemeralAfter(undefined, subject));
  await stream.discard(name);
  return Math.min(position, delivered.stream_seq);
}

/** Returns the settings that make a new consumer begin after a position. */
export function startAfter(position: Position): Pick<ConsumerConfig, 'deliver_policy' | 'opt_start_seq'> {
  if (position === undefined) return { deliver_policy: 'new' };
  return { deliver_policy: 'by_start_sequence', opt_start_seq: position + 1 };
}
