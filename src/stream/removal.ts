import type { ErasableStream } from '../stream-ports.ts';
import type { StreamIndex } from './stream-index.ts';

/** The pause after a batch of messages was read: at most 12,800 a second. */
export const READ_PAUSE_MS = 20;

/** One turn of the eraser's work on a stream. */
export interface Turn {
  readonly stream: ErasableStream;
  readonly index: StreamIndex;
  /** Returns whether other work is due, or the index is no longer valid. */
  isOver(): boolean;
  /** Returns whether the sequences of the index still mean what they did, and the stream's leader has them all. */
  isCurrent(): Promise<boolean>;
  /**
   * Runs requests that return the number of messages that they removed, and then leaves JetStream time for others.
   * @param roundTripMs the part of their time in which JetStream was not busy.
   * @returns the rest of their time.
   */
  remove(how: 'unlink' | 'overwrite' | 'purge', request: () => Promise<number>, roundTripMs?: number): Promise<number>;
  /** Saves that these messages are in doubt, and then overwrites them. See `OverwriteRecord`. */
  overwriteAll(sequences: readonly number[], overwrite: (sequence: number) => Promise<boolean>): Promise<boolean[]>;
  pause(forMs: number): Promise<void>;
}

/** A way to remove retired decisions from the stream. Each method works until it is done, or its turn is over. */
export interface Remover {
  /** Removes the messages that marks have passed, and trims the runs of the index. */
  removePassed(turn: Turn): Promise<void>;
  /** Removes the messages that match the patterns of the index, and drops the patterns that have none left. */
  removeMatching(turn: Turn): Promise<void>;
}
