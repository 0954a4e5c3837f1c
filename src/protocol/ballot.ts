/** The name of a member: 1 to 32 of `A-Z a-z 0-9 _ -`. */
export type MemberId = string;

/**
 * A proposal number. Paxos Made Simple §2.2 asks that no two proposals share one. Three things see to
 * that: the ballot names its member, a member raises its incarnation on disk at every start, and its
 * rounds only rise within an incarnation.
 */
export interface Ballot {
  /** A whole number from 0. Round 0 has phase 2 alone (see `round-zero.ts`); rounds from 1 on have a phase 1. */
  readonly round: number;
  readonly member: MemberId;
  /** The number of this start of the member, from 1. */
  readonly incarnation: number;
}

/** The ballot below all others. An acceptor that has promised nothing has this one as its promise. */
export const NO_BALLOT: Ballot = Object.freeze({ round: 0, member: '', incarnation: 0 });

/** The first round with both phases. */
export const FIRST_ROUND = 1;

/**
 * Returns the incarnation for the next start of a member. It must be on disk before the member sends
 * anything; then no ballot is ever used twice.
 */
export function nextIncarnation(incarnation: number): number {
  return incarnation + 1;
}

/**
 * Orders ballots by round, member and incarnation. Returns a number below 0 when `a` is lower, and 0 when
 * they are equal.
 */
export function compareBallots(a: Ballot, b: Ballot): number {
  if (a.round !== b.round) return a.round - b.round;
  if (a.member !== b.member) return a.member < b.member ? -1 : 1;
  return a.incarnation - b.incarnation;
}

export function sameBallot(a: Ballot, b: Ballot): boolean {
  return compareBallots(a, b) === 0;
}

export function higherBallot(a: Ballot, b: Ballot): Ballot {
  return compareBallots(a, b) < 0 ? b : a;
}

/**
 * Formats a ballot as `round/member/incarnation`: `3/n1/7` is round 3 of member n1 in its
 * incarnation 7. `NO_BALLOT` is `0`.
 */
export function formatBallot(ballot: Ballot): string {
  return sameBallot(ballot, NO_BALLOT) ? '0' : `${ballot.round}/${ballot.member}/${ballot.incarnation}`;
}

const BALLOT_TEXT = /^(\d{1,15})\/([A-Za-z0-9_-]{1,32})\/(\d{1,15})$/;

/** Parses the output of `formatBallot`. Returns undefined for any other text. */
export function parseBallot(text: string): Ballot | undefined {
  if (text === '0') return NO_BALLOT;
  const [, round, member, incarnation] = BALLOT_TEXT.exec(text) ?? [];
  if (round === undefined || member === undefined || incarnation === undefined) return undefined;
  return { round: Number(round), member, incarnation: Number(incarnation) };
}

/** The number of registers whose last round is remembered. */
const REGISTERS_MAX = 65_536;

/**
 * Allocates the ballots of one incarnation of a member, never the same one twice for a register. Paxos Made
 * Simple §2.5: a proposer remembers the highest number that it has used. Memory is bounded: when too many
 * registers are remembered, all are forgotten at once, and later rounds start above every round used so far.
 */
export class BallotSource {
  readonly #member: MemberId;
  readonly #incarnation: number;
  readonly #registersMax: number;
  readonly #lastRounds = new Map<string, number>();
  #highest = FIRST_ROUND - 1;
  #lowest = FIRST_ROUND;

  constructor(member: MemberId, incarnation: number, rememberedMax = REGISTERS_MAX) {
    this.#member = member;
    this.#incarnation = incarnation;
    this.#registersMax = rememberedMax;
  }

  /**
   * Returns the next ballot for a register. It is above all earlier ones of this member, and above `seen`,
   * the highest ballot that other members reported.
   */
  next(name: string, seen: Ballot): Ballot {
    if (this.#lastRounds.size >= this.#registersMax && !this.#lastRounds.has(name)) this.#forgetRounds();
    const round = Math.max(this.#lowest, (this.#lastRounds.get(name) ?? 0) + 1, seen.round + 1);
    this.#lastRounds.set(name, round);
    this.#highest = Math.max(this.#highest, round);
    return { round, member: this.#member, incarnation: this.#incarnation };
  }

  /** Returns a ballot for all registers, above `seen`. No register has had it, and `next` never returns it. */
  nextFloor(seen: Ballot): Ballot {
    this.#highest = Math.max(this.#highest, seen.round) + 1;
    this.#forgetRounds();
    return { round: this.#highest, member: this.#member, incarnation: this.#incarnation };
  }

  #forgetRounds(): void {
    this.#lowest = this.#highest + 1;
    this.#lastRounds.clear();
  }
}
