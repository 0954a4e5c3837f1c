import { LRUCache } from 'lru-cache';
import type { Connection } from '../connection.ts';
import type { Answer } from '../requests/attempt.ts';
import { decidedIn } from './announcements.ts';
import { Feed } from './feed.ts';
import { JetStream } from './jetstream.ts';
import { OrderedConsumer } from './ordered-consumer.ts';
import type { Kept } from './reader.ts';

/** The approximate size of an entry beside its name and value. */
const ENTRY_BYTES = 300;

/**
 * A cache of decided registers. They never change, so an entry is never wrong, though it may outlast the retirement
 * of its name. Empty registers are not cached. Only answers of the service are accepted, because anybody may
 * publish an event.
 */
export class DecidedCache {
  readonly #answers: LRUCache<string, Answer>;

  constructor(bytesMax: number) {
    this.#answers = new LRUCache({
      maxSize: bytesMax,
      sizeCalculation: ({ bytes }, name) => ENTRY_BYTES + name.length + bytes.length,
    });
  }

  get(name: string): Answer | undefined {
    return this.#answers.get(name);
  }

  forget(name: string): void {
    this.#answers.delete(name);
  }

  /**
   * Adds an answer.
   * @param bytes the value, if the answer does not have it.
   */
  keep(name: string, answer: Answer, bytes = answer.bytes): void {
    if (answer.outcome === 'empty' || answer.tooLarge !== undefined || this.#answers.has(name)) return;
    // A copy, because the answer is part of a message that may hold the values of many registers.
    this.#answers.set(name, { ...answer, outcome: 'decided', bytes: new Uint8Array(bytes) });
  }
}

/**
 * Copies decisions into a cache, from the first one on, while the connection lasts. If the copying ends, the cache is
 * incomplete but not wrong. Resolves once the cache has received everything that the stream held.
 * @throws RefusedError if there is no stream, or it cannot be read.
 */
export async function mirrorInto(
  cache: DecidedCache,
  connection: Connection,
  kept: Pick<Kept, 'stream' | 'subject' | 'nameIn' | 'hold'>,
): Promise<void> {
  const stream = new JetStream(connection, kept.stream);
  const feed = new Feed(stream, new OrderedConsumer(stream, kept.subject, 0));
  const letGo = kept.hold(() => feed.end());
  await Promise.race([copy(feed, cache, kept.nameIn).finally(letGo), feed.caughtUp]);
}

async function copy(feed: Feed, cache: DecidedCache, nameIn: Kept['nameIn']): Promise<void> {
  await feed.open();
  for await (const message of feed.messages()) {
    const decided = decidedIn(message, nameIn, () => undefined);
    if (decided === undefined) continue;
    const { name, ballot, winner, bytes } = decided;
    cache.keep(name, { type: 'answered', outcome: 'decided', ballot, winner, bytes, tooLarge: undefined });
  }
}
