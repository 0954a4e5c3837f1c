import type { Decision } from '../protocol/register.ts';
import type { StreamCopy, StreamStorage } from './contract/stream-storage.ts';

/* The ports through which a member reaches the stream of decisions. Those of the protocol are in `ports.ts`. */

/**
 * The durable stream of decisions, if the cluster has one. It is no part of the protocol, and no request depends on
 * it. A rejection means that it could not be asked.
 */
export interface DecisionsStream {
  /** The largest payload that it can be sent at present, in bytes. */
  readonly payloadBytesMax: number;
  /** Returns undefined if there is no stream. */
  look(): Promise<StreamExtent | undefined>;
  /** Returns where the stream holds the decision of a register, and a stamp of the time at which it stored it. */
  placeOf(name: string): Promise<{ readonly sequence: number; readonly stamp: string } | undefined>;
  /**
   * Publishes a decision. The stream stores the first one of each register.
   * @returns whether it was sent; false if NATS does not carry that much.
   */
  publish(name: string, decision: Decision): boolean;
  /** Returns whether the stream rejected the latest publication of a register because it already has one. */
  wasDuplicate(name: string): boolean;
  /** Tells the operators about a fault of the stream. */
  report(fault: StreamFault): void;
}

/** The stream of decisions, as far as erasing needs it. A rejection means that it could not be asked. */
export interface ErasableStream {
  /** Returns undefined if there is no stream. Rejects if there was one, and it is out of reach. */
  inspect(): Promise<(StreamExtent & { readonly storage: StreamStorage }) | undefined>;
  /** Lists the streams of the account that copy it. Undefined if JetStream does not say. */
  copies(): Promise<readonly StreamCopy[] | undefined>;
  /** Returns the first message at or after a sequence whose name matches a pattern. */
  nextFrom(sequence: number, pattern: string): Promise<StreamMessage | undefined>;
  /** Removes one message. Returns whether it was there. */
  delete(sequence: number, how: 'overwrite' | 'unlink'): Promise<boolean>;
}

/** Records that a member has seen a stream of decisions. */
export interface Sighting {
  /** The JetStream domain that had it, if that is known. Empty for a JetStream without a domain. */
  readonly domain?: string | undefined;
}

/** A member's lasting memory of the stream of decisions. Neither method rejects. */
export interface Sightings {
  recall(): Promise<Sighting | undefined>;
  /** @param sighting undefined once the stream is known to be deleted. */
  remember(sighting: Sighting | undefined): Promise<void>;
}

/** A decision in the stream, with the size of its value. */
export interface StreamMessage {
  readonly name: string;
  readonly sequence: number;
  readonly bytes: number;
}

export type StreamFault =
  /** The stream has lost messages, which are published again. */
  | { readonly type: 'lost' }
  /** The stream neither returns these decisions nor accepts them again. */
  | { readonly type: 'blocked'; readonly names: readonly string[] }
  /** The stream has not stored decisions that were published several times. */
  | { readonly type: 'ignored' };

/** How far a stream has come. Without a loss it stays the same stream, and its last sequence only grows. */
export interface StreamExtent {
  readonly created: string;
  readonly lastSequence: number;
  /** The number of sequences whose message is lost. Undefined for a stream that drops messages on purpose. */
  readonly holes?: number | undefined;
}
