import type { Extent } from '../../harness/options.ts';
import type { Keeping } from '../keeping.ts';
import type { RegistersPart } from '../registers.ts';
import type { Resizing } from '../resizing.ts';

/** The figures of each part that was asked for. */
export interface GrowthReport {
  readonly startedAt: string;
  readonly machine: string;
  readonly extent: Extent;
  readonly natsServer: string;
  registers?: RegistersPart;
  resized?: Resizing;
  keeping?: readonly Keeping[];
}
