import type { MemberStatus } from '../../common/contract/status.ts';
import { realTimeMs, StoppableClock, sleep } from '../real-time.ts';

/** The difference between the clocks that is left alone. */
const TOLERANCE_MS = 50;
/** The pause between two looks at the clock of the test, for loops that send no requests. */
const LOOK_MS = 100;
/** The longest wait for the marks. One whose `keep` was shortened may lag for days. */
const MARKS_MS_MAX = 10_000;

/** Keeps the members at the time that `Date.now()` gives the test, whether that is real, fake or shifted. */
export class MembersTime {
  readonly #shiftMembers: (byMs: number) => Promise<void>;
  readonly #clock = new StoppableClock({ keepsAlive: false });
  /** How far the members are ahead of the real time. */
  #aheadMs = 0;
  #shifted = Promise.resolve();

  constructor(shiftMembers: (byMs: number) => Promise<void>) {
    this.#shiftMembers = shiftMembers;
    this.#look();
  }

  /** Resolves once the members have the time of the test, and have acted on it. */
  follow(toleranceMs = TOLERANCE_MS): Promise<void> {
    const byMs = Math.round(Date.now() - realTimeMs() - this.#aheadMs);
    if (Math.abs(byMs) > toleranceMs) {
      this.#aheadMs += byMs;
      // It fails only if the cluster has ended, which the next request reports.
      this.#shifted = this.#shifted.then(() => this.#shiftMembers(byMs)).catch(() => undefined);
    }
    return this.#shifted;
  }

  stop(): void {
    this.#clock.stop();
  }

  #look(): void {
    void this.follow();
    this.#clock.setTimeout(() => this.#look(), LOOK_MS);
  }
}

interface ShiftedMembers {
  /** Moves all of their clocks. */
  readonly shift: () => void;
  /** Moves only their monotonic clocks, by the same time. */
  readonly shiftMonotonic: () => void;
  /** Returns the statuses of the members that can move marks. */
  readonly statuses: () => readonly MemberStatus[];
}

/**
 * Shifts the clocks of some members, and waits until their marks of retirement lag no more than before.
 *
 * The monotonic time since a mark last moved limits its next move. A short move that was under way during the shift
 * resets that time, so the members are given it again.
 */
export async function shiftWithMarks({ shift, shiftMonotonic, statuses }: ShiftedMembers): Promise<void> {
  const lagMs = () => Math.max(0, ...statuses().map(({ retirement }) => retirement?.markLagMs ?? 0));
  const beforeMs = lagMs();
  const entries = () => statuses().map(({ retirement }) => retirement?.entries ?? 0);
  const areAlike = () => new Set(entries()).size <= 1;
  let entriesAtShift = Math.min(...entries());
  shift();
  const endMs = realTimeMs() + MARKS_MS_MAX;
  while ((lagMs() > beforeMs || !areAlike()) && realTimeMs() < endMs) {
    const applied = Math.min(...entries());
    if (areAlike() && applied > entriesAtShift) {
      entriesAtShift = applied;
      shiftMonotonic();
    }
    await sleep(2);
  }
}
