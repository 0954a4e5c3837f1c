import type { StreamAddress } from '../../common/contract/decisions-stream.ts';
import { BadInputError, ValueError } from '../../common/contract/errors.ts';
import { onAbort } from '../abort.ts';
import type { Connection } from '../connection.ts';
import { subscriptionOver } from '../loops.ts';
import type { DecisionsOptions } from '../options.ts';
import type { Decided, KeptDecision } from '../outcomes.ts';
import type { Decisions } from '../subscriptions.ts';
import { decidedIn, type Watched } from './announcements.ts';
import type { Position } from './consumers.ts';
import { DurableConsumer } from './durable-consumer.ts';
import { Feed } from './feed.ts';
import { JetStream } from './jetstream.ts';
import { type AckMode, keptDecisionOf } from './kept-decision.ts';
import { OrderedConsumer } from './ordered-consumer.ts';

/** A loop sends a sign of life for each of its unacknowledged decisions every few seconds. */
const UNACKNOWLEDGED_LIMIT = 100_000;

/** Says where the stream keeps some decisions, and how to read them. */
export interface Kept extends Watched {
  readonly stream: StreamAddress;
  /** Converts a decision to the type that the caller expects, or throws. */
  readonly shape: (decided: Decided) => Promise<Decided>;
  /** Takes the promise of a reader's start. Later writes wait for it, so that the reader cannot miss them. */
  readonly onStarting: (started: Promise<void>) => void;
}

/** Reads the stream of decisions. Before the loop begins, it only asks where the stream ends, for `from: 'now'`. */
export function readDecisions(connection: Connection, kept: Kept, options: DecisionsOptions): Decisions {
  const { durable, from = 'start', ack = 'auto', unacknowledgedMax, signal } = options;
  signal?.throwIfAborted();
  const stream = new JetStream(connection, kept.stream);
  const position = positionOf(from);
  if (durable !== undefined) assertDurable(durable);
  assertAck(ack, durable);
  if (unacknowledgedMax !== undefined) assertUnacknowledgedMax(unacknowledgedMax, durable);
  const consumer =
    durable === undefined
      ? new OrderedConsumer(stream, kept.subject, position)
      : new DurableConsumer(stream, durable, kept.subject, position, unacknowledgedMax);
  // If that request fails, the consumer begins at the end of the stream, or reports why it cannot.
  const started =
    from === 'now' ? stream.lastSequence(kept.subject).then((last) => consumer.startAfter(last)) : undefined;
  if (started !== undefined) kept.onStarting(started);
  const feed = new Feed(stream, consumer);
  const endAbort = onAbort(signal, () => feed.end({ error: signal?.reason }));
  const letGo = kept.hold(() => feed.end());
  const stop = () => {
    endAbort();
    letGo();
    feed.end();
  };
  const drain = () => {
    const drained = feed.drain().finally(stop);
    // If nobody observes the promise when it rejects, that must not end the process.
    drained.catch(() => undefined);
    return drained;
  };
  const items = decisionsIn(feed, kept, { ack, isDurable: durable !== undefined }, started);
  // A drain goes on after its loop.
  const onLeft = () => feed.isDraining || stop();
  return Object.assign(subscriptionOver(items, stop, signal, onLeft), { drain });
}

async function* decisionsIn(
  feed: Feed,
  { nameIn, decode, shape }: Kept,
  mode: AckMode,
  started: Promise<void> | undefined,
): AsyncGenerator<KeptDecision, void> {
  await started;
  await feed.start();
  for await (const message of feed.messages(mode.ack)) {
    const decided = decidedIn(message, nameIn, decode);
    // The message is not from a member.
    if (decided === undefined) {
      feed.ack(message);
      continue;
    }
    const shaped = await shape(decided).catch((error: unknown) => {
      // A value that does not fit never will, so the next loop must skip it. Any other error may pass.
      if (ValueError.is(error) && error.register === decided.name) feed.ack(message);
      else if (feed.isDraining) feed.nak(message, 0);
      throw error;
    });
    yield keptDecisionOf(shaped, message, feed, mode);
  }
}

function positionOf(from: unknown): Position {
  if (from === 'now') return undefined;
  if (from === 'start') return 0;
  if (typeof from === 'number' && Number.isSafeInteger(from) && from >= 1) return from - 1;
  throw new BadInputError(
    `The option from is ${shown(from)}. It must be "start", "now", or the sequence of a decision in the stream, from 1.`,
  );
}

function assertDurable(durable: unknown): void {
  if (typeof durable === 'string' && /^[A-Za-z0-9_-]{1,64}$/.test(durable)) return;
  throw new BadInputError(
    `The option durable is ${shown(durable)}. It must be 1 to 64 characters of A-Z a-z 0-9 _ -, such as "billing".`,
  );
}

function assertAck(ack: unknown, durable: string | undefined): void {
  if (ack === 'auto' || (ack === 'manual' && durable !== undefined)) return;
  throw new BadInputError(
    `The option ack is ${shown(ack)}. It must be "auto", or "manual" together with the option durable.`,
  );
}

function assertUnacknowledgedMax(max: number, durable: string | undefined): void {
  if (Number.isInteger(max) && max >= 1 && max <= UNACKNOWLEDGED_LIMIT && durable !== undefined) return;
  throw new BadInputError(
    `The option unacknowledgedMax is ${typeof max === 'number' ? max : shown(max)}. It must be a whole number from 1 to ${UNACKNOWLEDGED_LIMIT}, together with the option durable.`,
  );
}

const shown = (option: unknown) => (typeof option === 'bigint' ? `${option}n` : JSON.stringify(option));
