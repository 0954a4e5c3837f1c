/** The time in which one process ran the work of one epoch, on a clock that all share. */
export interface Stint {
  readonly candidate: string;
  readonly epoch: number;
  readonly fromMs: number;
  /** Infinite while the work runs. */
  toMs: number;
  /** The times in which it was paused, each with the time that the work needs to stop afterwards. */
  readonly pauses: { readonly fromMs: number; toMs: number }[];
}

export const NO_OVERLAP = 'two processes never work at once, unless one is paused';
export const EPOCHS_RISE = 'each term has a higher epoch than the one before';
export const SOMEBODY_LEADS = 'somebody leads within a bound';
export const LEADER_STAYS = 'the leader stays';
export const NO_WRITES = 'a term writes nothing';
export const SETTLES = 'lead settles only as its work or its signal says';

export interface Violation {
  readonly property: string;
  readonly detail: string;
}

/** Checks stints, given in the order in which they began. */
export function* violationsIn(stints: readonly Stint[]): Generator<Violation> {
  for (const [at, later] of stints.entries()) {
    for (const earlier of stints.slice(0, at)) {
      const detail = `${describe(earlier)}, and ${describe(later)}`;
      if (earlier.epoch >= later.epoch) yield { property: EPOCHS_RISE, detail };
      if (worksAfter(earlier, later.fromMs)) yield { property: NO_OVERLAP, detail };
    }
  }
}

/** Returns whether a stint has a moment after a time that none of its pauses covers. */
function worksAfter({ toMs, pauses }: Stint, timeMs: number): boolean {
  let awakeMs = timeMs;
  for (const pause of pauses) if (pause.fromMs <= awakeMs) awakeMs = Math.max(awakeMs, pause.toMs);
  return awakeMs < toMs;
}

function describe({ candidate, epoch, fromMs, toMs }: Stint): string {
  return `${candidate} worked in epoch ${epoch} from ${fromMs.toFixed(1)} to ${toMs.toFixed(1)} ms`;
}
