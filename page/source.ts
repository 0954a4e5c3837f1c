import type { Action, Answer, RecordedEvent, RecordingHeader } from './recording.ts';

export type { Action } from './recording.ts';

/** Where a recording comes from. A running cluster and the simulator are both one. */
export interface Source {
  readonly header: RecordingHeader;
  /** Grows at the end. Another array takes its place if the past has changed: a fork, or old events that were dropped. */
  readonly events: readonly RecordedEvent[];
  /** Calls the listener whenever there are more events, or other actions. @returns a function that ends it. */
  onMore(listener: () => void): () => void;
  /** What the reader may do now. */
  readonly actions: readonly Action['type'][];
  /** The time of day of the last news from a cluster whose server no longer answers. */
  readonly lostSince?: Date | undefined;
  /**
   * Does it. A simulated source forks at `atMs`; a live one acts on the cluster now.
   * Resolves with the answer of a running cluster to a write or a read. Rejects with a sentence for the reader.
   */
  act(action: Action, atMs: number): Promise<Answer | undefined>;
}
