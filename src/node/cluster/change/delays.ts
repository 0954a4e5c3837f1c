/*
 * Keeps the end of an epoch from running at the pace of a member that it can do without.
 *
 * Each sealed member is charged the time that the coordinator waits for it: for its pages, or while it catches up. A
 * member is left out while some sufficient set has cost less than half as much. So if all sets are slow, each attempt
 * gets twice the time of the one before, and one of them finishes.
 *
 * A member that is behind in a journal makes the comparison long for all, and is charged no more than the others. Its
 * lag in commits does not tell the size of their values, or how busy the members are. So once the comparison has proved
 * slow, only members that are close together count.
 *
 * Any sufficient set is safe: a wrong guess repeats a comparison, and makes the member that was left out copy before it
 * votes.
 */

import type { MemberId } from '../../../protocol/ballot.ts';
import { commitsBehind, type Seal } from '../../../protocol/epochs.ts';
import type { Source } from '../../follow/source.ts';
import type { MemberContext } from '../../roles/context.ts';

/** The assumed time to compare one commit of two journals. */
const COMMIT_MS = 1;
/** A comparison is slow after this share of a phase timeout. From then on, it allows for a lag of only a few commits. */
const SLOW_SHARE = 1 / 4;
const FEW_COMMITS = 32;

interface Account {
  totalMs: number;
  /** The number of unanswered pulls, and the time up to which they are in the total. */
  pulls: number;
  sinceMs: number;
}

/** The time for which each member has delayed the end of an epoch. */
export class Delays {
  readonly #context: Pick<MemberContext, 'clock' | 'timeouts' | 'rules'>;
  readonly #accounts = new Map<MemberId, Account>();

  constructor(context: Pick<MemberContext, 'clock' | 'timeouts' | 'rules'>) {
    this.#context = context;
  }

  charge(member: MemberId, delayMs: number): void {
    this.#accountOf(member).totalMs += Math.max(0, delayMs);
  }

  forgive(member: MemberId): void {
    this.#accountOf(member).totalMs = 0;
  }

  /** Returns a source that charges a member for the time in which any of its pulls is unanswered. */
  timed(member: MemberId, source: Source): Source {
    return async (pull, filter) => {
      this.#accountOf(member).pulls += 1;
      try {
        return await source(pull, filter);
      } finally {
        this.#accountOf(member).pulls -= 1;
      }
    };
  }

  /** Returns the seals without those of much slower members. The result is enough if all of them are. */
  withoutSlow<One extends Seal>(seals: readonly One[], isEnough: (some: readonly One[]) => boolean): readonly One[] {
    const { rules, timeouts } = this.#context;
    const closest = rules.bestSeals(seals, isEnough);
    // A member whose journal is far from the others has cost nothing yet, but it would.
    const expectedMs = (one: One) =>
      closest.includes(one)
        ? 0
        : COMMIT_MS * Math.max(commitsBehind(one, closest), ...closest.map((other) => commitsBehind(other, [one])));
    const costs = seals.map((one) => ({ one, costMs: this.#accountOf(one.member).totalMs + expectedMs(one) }));
    const upTo = (limitMs: number) => costs.filter(({ costMs }) => costMs <= limitMs).map(({ one }) => one);
    const leastMs = Math.min(...costs.map(({ costMs }) => costMs).filter((costMs) => isEnough(upTo(costMs))));
    const prompt = upTo(2 * leastMs + timeouts.phaseMs);
    return leastMs > SLOW_SHARE * timeouts.phaseMs ? rules.bestSeals(prompt, isEnough, FEW_COMMITS) : prompt;
  }

  /** Returns the account of a member, brought up to date. */
  #accountOf(member: MemberId): Account {
    const nowMs = this.#context.clock.now();
    const account = this.#accounts.get(member) ?? { totalMs: 0, pulls: 0, sinceMs: nowMs };
    this.#accounts.set(member, account);
    if (account.pulls > 0) account.totalMs += Math.max(0, nowMs - account.sinceMs);
    account.sinceMs = nowMs;
    return account;
  }
}
