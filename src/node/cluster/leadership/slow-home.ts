import { runbookOf } from '../../../common/contract/runbook.ts';
import type { HomeLag } from '../../../common/contract/status.ts';
import type { MemberContext } from '../../roles/context.ts';

/*
 * Decides whether the home steps aside when its acting leader calls it slow: see `HomeWatch`. A home that is busy with its
 * clients is slow for a reason that would move with them, so it stays.
 */

/** The home is busy for some seconds after one in which it took this much. */
const BUSY = { operations: 1_000, bytes: 2_097_152, forMs: 5_000 };
/** How long it stays aside after the last verdict. That doubles if it has to step aside again soon. */
const ASIDE_MS = { first: 5_000, max: 160_000 };
const SOON_MS = 300_000;

/** What a member has taken from its clients in this epoch. */
export interface Taken {
  readonly operations: number;
  readonly bytes: number;
}

export class SlowHome {
  readonly #context: MemberContext;
  readonly #isHome: boolean;
  /** It lasts through the epochs of a process. */
  readonly #state: { lag: HomeLag | undefined; untilMs: number; asideMs: number; busyMs: number };
  #counted: Taken & { readonly atMs: number };
  #probedMs: number;
  /** When the step of counting began, or the last pause in it ended. */
  #runningSinceMs: number;

  /** @param before that of the previous epoch. */
  constructor(context: MemberContext, before?: SlowHome) {
    const { self, store, rules, clock } = context;
    const never = Number.NEGATIVE_INFINITY;
    this.#context = context;
    this.#isHome = rules.isHome(self, store.identity.members);
    // An operator who has just made this member the home wants it to take the writes.
    const kept = before === undefined || before.#isHome !== this.#isHome ? undefined : before.#state;
    this.#state = kept ?? { lag: undefined, untilMs: never, asideMs: ASIDE_MS.first, busyMs: never };
    this.#counted = { operations: 0, bytes: 0, atMs: clock.now() };
    this.#probedMs = clock.now();
    this.#runningSinceMs = clock.now();
  }

  /** Why this member stands aside; undefined if it does not. */
  get lag(): HomeLag | undefined {
    return this.#context.clock.now() < this.#state.untilMs ? this.#state.lag : undefined;
  }

  /** Handles a probe, with the verdict that it may carry. */
  onProbe(verdict: HomeLag | undefined, taken: Taken): void {
    const { clock, settings, emit } = this.#context;
    if (!this.#isHome || settings.homeAwayMs === 0) return;
    const [state, nowMs] = [this.#state, clock.now()];
    this.#count(taken, nowMs);
    if (state.lag !== undefined && this.lag === undefined) {
      state.lag = undefined;
      emit({
        type: 'trouble',
        what: 'This member is the home, and no longer counts as slow. It takes requests again.',
      });
    }
    if (verdict === undefined) return;
    if (state.lag === undefined) {
      if (nowMs - state.busyMs < BUSY.forMs) return;
      state.asideMs = nowMs - state.untilMs < SOON_MS ? Math.min(ASIDE_MS.max, 2 * state.asideMs) : ASIDE_MS.first;
      const what = `This member is the home, and answers in ${verdict.tookMs} ms where the others take ${verdict.othersMs} ms: its CPU, its event loop or its link is slow. It votes, and leaves the requests to the others until it has been quick for ${state.asideMs / 1_000} s.`;
      emit({ type: 'trouble', what, runbook: runbookOf('home-slow') });
    }
    state.lag = verdict;
    state.untilMs = nowMs + state.asideMs;
  }

  /**
   * Counts in steps of a second. What a step has so far is enough to be busy. After a pause the step goes on for a second,
   * because the requests that arrive then are those of the whole pause.
   */
  #count({ operations, bytes }: Taken, nowMs: number): void {
    const counted = this.#counted;
    const seconds = Math.max(1, (nowMs - counted.atMs) / 1_000);
    const share = Math.max((operations - counted.operations) / BUSY.operations, (bytes - counted.bytes) / BUSY.bytes);
    if (share >= seconds) this.#state.busyMs = nowMs;
    if (nowMs - this.#probedMs >= this.#context.settings.chargeSilentMs) this.#runningSinceMs = nowMs;
    this.#probedMs = nowMs;
    if (nowMs - this.#runningSinceMs <= 1_000) return;
    this.#counted = { operations, bytes, atMs: nowMs };
    this.#runningSinceMs = nowMs;
  }
}
