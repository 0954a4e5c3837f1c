import { UnavailableError } from '../../../common/contract/errors.ts';
import { BEHIND_MS_MAX } from '../../../common/contract/status.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { hasSilentDisk, type Present, type Voter } from '../cluster/present.ts';
import { type ChangeKind, canChange, needsLearner } from './checks.ts';

/** A store with this share of the registers lacks none that matter: the rest may be writes that were never decided. */
const COMPLETE_SHARE = 0.99;

type Copy = Pick<Voter, 'member' | 'registers' | 'behindMs'>;

/**
 * Decides when a change of members may begin. Its learner must have the registers, and enough members to make the
 * change must have compared their journals, since the rest is compared while writes pause.
 *
 * A large store takes long to copy, so the deadline moves on whenever the stores get closer to the fullest one. At the
 * deadline, a store that has nearly all registers counts as ready: it is only comparing names with a slow member.
 */
export class ChangeWait {
  readonly #change: ChangeKind;
  readonly #member: MemberId;
  readonly #timeoutMs: number;
  /** The fewest registers that each store has lacked. */
  readonly #leastLacked = new Map<string, number>();
  #progressMs: number;

  constructor(change: ChangeKind, member: MemberId, timeoutMs: number, nowMs: number) {
    this.#change = change;
    this.#member = member;
    this.#timeoutMs = timeoutMs;
    this.#progressMs = nowMs;
  }

  /**
   * Returns what the change still waits for, or undefined if it may begin.
   * @throws UnavailableError at the deadline.
   */
  awaited(present: Present, nowMs: number): string | undefined {
    const all = Math.max(1, ...present.members.map(({ registers }) => registers ?? 0));
    const isLate = nowMs - this.#progressMs >= this.#timeoutMs;
    const isComplete = ({ registers }: Copy) => (registers ?? 0) >= Math.floor(COMPLETE_SHARE * all);
    // A comparison that damage holds up would not end while writes pause, either.
    const keepsDamaged = present.members.some((one) => one.storeDamaged && one.member !== this.#member);
    const waiting =
      this.#forLearner(present, all, (one) => isLate && isComplete(one)) ??
      this.#forVoters(present, (one) => isLate && !keepsDamaged && isComplete(one));
    if (waiting === undefined) return undefined;
    const closer = waiting.stores.filter((store) => this.#isCloser(store, all));
    if (closer.length > 0) this.#progressMs = nowMs;
    if (closer.length > 0 || !isLate) return waiting.what;
    throw new UnavailableError(`${waiting.problem} Nothing was changed. ${waiting.advice}`);
  }

  #forLearner({ learners }: Present, all: number, isExcused: (copy: Copy) => boolean) {
    const member = this.#member;
    if (!needsLearner(this.#change)) return undefined;
    const learner = learners.find((one) => one.member === member);
    if (learner === undefined) {
      const advice = 'Start it again with "stele node", then repeat this command to continue.';
      return {
        stores: [],
        what: `waits for ${member} to answer`,
        problem: `The learner ${member} no longer answers.`,
        advice,
      };
    }
    if (learner.isCutOff) {
      return {
        stores: [],
        what: `waits for ${member} to hear a member`,
        problem: `The learner ${member} hears none of the members.`,
        advice: 'Check its log and its connection, and that its store was created for this cluster.',
      };
    }
    if (!isBehind(learner) || isExcused(learner)) return undefined;
    return {
      stores: [learner],
      what: `${member} has copied ${10 * Math.floor((10 * learner.registers) / all)} % of the registers`,
      problem: `The learner ${member} has ${learner.registers} of ${all} registers, and got no closer in ${this.#timeoutMs / 1_000} s.`,
      advice: 'Check its log and its connection, then repeat this command to continue.',
    };
  }

  #forVoters(present: Present, isExcused: (copy: Copy) => boolean) {
    // No member can finish comparing while a disk hangs, and that member must not prevent its own removal.
    if (present.members.some(hasSilentDisk)) return undefined;
    const serving = present.members.filter(({ state }) => state === 'serving');
    const behind = serving.filter((one) => isBehind(one) && !isExcused(one));
    const ready = serving.filter((one) => !behind.includes(one)).map(({ member }) => member);
    if (behind.length === 0 || canChange(this.#change, this.#member, present, ready)) return undefined;
    const names = behind.map(({ member }) => member).join(', ');
    const verb = behind.length === 1 ? 'compares its journal' : 'compare their journals';
    return {
      stores: behind,
      what: `${names} ${verb} with those of the others, while writes go on`,
      problem: `The change needs ${names}, which got no closer to the other members in ${this.#timeoutMs / 1_000} s.`,
      advice: 'See docs/RUNBOOK.md#a-member-is-behind',
    };
  }

  /** Notes what a store lacks. Returns whether that is less than ever before. */
  #isCloser({ storeId, registers }: Pick<Voter, 'storeId' | 'registers'>, all: number): boolean {
    const lacked = Math.max(0, all - (registers ?? 0));
    const least = this.#leastLacked.get(storeId ?? '') ?? Number.POSITIVE_INFINITY;
    this.#leastLacked.set(storeId ?? '', Math.min(least, lacked));
    return lacked < least;
  }
}

function isBehind({ behindMs }: Copy): boolean {
  return behindMs === null || behindMs > BEHIND_MS_MAX;
}
