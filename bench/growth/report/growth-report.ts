import type { Extent } from '../../harness/options.ts';
import type { AgeCosts, StayingCost } from '../age.ts';
import type { Laggard, Return } from '../epochs.ts';
import type { Failover } from '../failover.ts';
import type { Keeping } from '../keeping.ts';
import type { RegistersPart } from '../registers.ts';
import type { Replacement } from '../replacement.ts';
import type { Resizing } from '../resizing.ts';
import type { ErasingRound, ManyRules } from '../retiring.ts';
import type { Part } from '../shapes.ts';
import type { Verifying } from '../verifying.ts';
import type { MovingWindow } from '../window.ts';

/** The figures of each part that was asked for. */
export interface GrowthReport {
  readonly startedAt: string;
  readonly machine: string;
  readonly extent: Extent;
  readonly natsServer: string;
  registers?: RegistersPart;
  members?: Part;
  observers?: Part;
  values?: Part;
  failover?: Failover | undefined;
  /** The same with the build that `--before` names. */
  failoverBefore?: Failover | undefined;
  replaced?: Replacement;
  resized?: Resizing;
  returning?: readonly Return[];
  laggard?: readonly Laggard[];
  verify?: Verifying;
  writers?: Part;
  window?: MovingWindow;
  erasing?: readonly ErasingRound[];
  rules?: ManyRules;
  age?: readonly AgeCosts[];
  staying?: readonly StayingCost[];
  keeping?: readonly Keeping[];
}
