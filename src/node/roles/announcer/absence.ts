import type { MemberStatus } from '../../../common/contract/status.ts';
import type { Clock } from '../../../common/ports.ts';
import { NO_EPOCH } from '../../../protocol/epochs.ts';

export type Whereabouts = Pick<MemberStatus, 'epoch' | 'notReady' | 'behindMs' | 'region'>;

/**
 * Tracks why a member may be behind, until it has caught up. The cause says who else has missed those decisions. If it is
 * wrong, subscribers get a few duplicates, or watches get their gap only with a later decision.
 */
export class Absence {
  /**
   * `away`: this member was down, but its subscribers were still served. `cut off`: it was connected but heard no
   * majority, so its NATS server may have lost the others. Undefined if the member is not behind.
   */
  cause: 'away' | 'cut off' | undefined = 'away';
  readonly #clock: Pick<Clock, 'now'>;
  #lastMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  onAway(): void {
    this.cause = 'away';
    this.#lastMs = this.#clock.now();
  }

  /** @param hasLinks whether there may be several NATS servers, with links that can be cut. */
  review({ epoch, notReady, behindMs }: Whereabouts, hasLinks: boolean): void {
    const nowMs = this.#clock.now();
    if (hasLinks && epoch !== NO_EPOCH && notReady?.join() === 'quorum') {
      this.cause ??= 'cut off';
      this.#lastMs = nowMs;
    } else if (notReady !== undefined || epoch === NO_EPOCH) this.onAway();
    else if (behindMs !== null && behindMs < nowMs - this.#lastMs) this.cause = undefined;
  }
}
