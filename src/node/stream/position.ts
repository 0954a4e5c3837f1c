import type { Sighting, StreamExtent } from '../../common/stream-ports.ts';
import type { StoredDecision } from './page-check.ts';

/** Records that the stream, as described here, had every decision in the journal up to `commit`. */
export interface StreamPosition extends StreamExtent {
  readonly commit: number;
  /**
   * The one of those decisions with the highest sequence. After a power failure a stream can lose its tail and reuse
   * the sequences. While the witness is still at its sequence, the tail that was lost held none of the others.
   */
  readonly witness?: StoredDecision | undefined;
  /**
   * The registers up to `commit` that were undecided when they were compared. They can be decided without a further
   * commit, so the keeper reads them again. Without them, the stream could miss a decision.
   */
  readonly open: readonly string[];
  /** The `commit` at which `open` was saved. A saved position where it is absent or differs is not trusted. */
  readonly openAt?: number;
  /** See `StreamMemory`. */
  readonly sighting?: Sighting | undefined;
}

/** The position before anything was compared. */
export const NOWHERE: StreamPosition = { created: '', lastSequence: 0, commit: 0, open: [] };

/** Keeps the position for the next start. Losing it costs work and the sighting, never a decision. */
export interface PositionFile {
  read(): Promise<StreamPosition | undefined>;
  write(position: StreamPosition): Promise<void>;
}
