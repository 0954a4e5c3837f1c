import type { Extent } from '../options.ts';
import type { Cell } from '../turns.ts';

/** The id of the client itself among the cells. */
export const ECHO = 'echo';
/** How many of its first writes count as those of a cold system. */
export const COLD_WRITES = 1_000;

/** The contender whose figures make a row. */
export interface Row {
  readonly id: string;
  readonly label: string;
}

/** The figures of contenders that were measured in turns. */
export interface Figures {
  readonly extent: Extent;
  readonly contenders: readonly Row[];
  readonly cells: readonly Cell[];
}

export interface PeersReport extends Figures {
  readonly startedAt: string;
  readonly machine: string;
  readonly contenders: readonly (Row & { note: string; idleCores: number })[];
  readonly missing: readonly string[];
  /** The first writes of each system, one at a time. */
  readonly cold: readonly Cell[];
}
