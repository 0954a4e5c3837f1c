import type { ErasableStream } from '../../common/stream-ports.ts';
import type { StreamIndex } from './stream-index.ts';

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
  remove(how: 'unlink' | 'overwrite', request: () => Promise<number>, roundTripMs?: number): Promise<number>;
  /** Saves that these messages are in doubt, and then overwrites them. See `OverwriteRecord`. */
  overwriteAll(sequences: readonly number[], overwrite: (sequence: number) => Promise<boolean>): Promise<boolean[]>;
}
