import type { AgeCosts, StayingCost } from '../growth/age.ts';
import type { Laggard, Return } from '../growth/epochs.ts';
import type { Failover } from '../growth/failover.ts';
import type { RegistersPart } from '../growth/registers.ts';
import type { Replacement } from '../growth/replacement.ts';
import type { Resizing } from '../growth/resizing.ts';
import type { ErasingRound, ManyRules } from '../growth/retiring.ts';
import type { Part } from '../growth/shapes.ts';
import type { Verifying } from '../growth/verifying.ts';
import type { MovingWindow } from '../growth/window.ts';
import type { Extent } from '../options.ts';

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
}
