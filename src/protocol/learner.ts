import { type Ballot, FIRST_ROUND, type MemberId } from './ballot.ts';
import type { Decide, Opening, Reply } from './messages.ts';
import type { Change } from './register.ts';

/** The number of writes whose openings are remembered for one home until it reports them as chosen. */
const WRITES_MAX = 16_384;

/** An opening that this member's acceptor was asked to accept. */
interface OpeningRecord {
  readonly opening: Opening;
  /** The registers that the acceptor accepted. Undefined until its vote is on disk. */
  saved: readonly string[] | undefined;
  isChosen: boolean;
}

/** The findings of the learner. They need not be saved, because the member can ask for them again. */
export interface Learned {
  readonly decides: readonly Decide[];
  /** Registers whose proposal is both saved here and chosen. The store may mark them as decided without a commit. */
  readonly markDecided: readonly string[];
}

/** The openings of one incarnation of a home. */
interface HomeLife {
  readonly incarnation: number;
  readonly openings: Map<number, OpeningRecord>;
  writes: number;
}

const NOTHING_LEARNED: Learned = { decides: [], markDecided: [] };

/**
 * Learns the decisions of round 0 (Paxos Made Simple §2.3). The home reports a batch as chosen by its
 * number alone, so the learner remembers each opening until that notice arrives. Forgetting one is safe:
 * the member asks for the decision when it needs it.
 */
export class OpeningLearner {
  readonly #writesMax: number;
  readonly #homes = new Map<MemberId, HomeLife>();

  constructor(writesMax = WRITES_MAX) {
    this.#writesMax = writesMax;
  }

  /** Records an opening that this member's acceptor was just asked to accept. */
  onOpening(opening: Opening): void {
    const home = this.#newestHomeOf(opening);
    if (home === undefined || home.openings.has(opening.number)) return;
    home.openings.set(opening.number, { opening, saved: undefined, isChosen: false });
    home.writes += opening.writes.length;
    for (const [number, { opening: oldest }] of home.openings) {
      if (home.writes <= this.#writesMax) return;
      home.openings.delete(number);
      home.writes -= oldest.writes.length;
    }
  }

  /** Records the acceptor's replies to an opening, once its vote is on disk. */
  onSaved(opening: Opening, replies: readonly Reply[]): Learned {
    const home = this.#homeOf(opening);
    const record = home?.openings.get(opening.number);
    if (home === undefined || record === undefined) return NOTHING_LEARNED;
    const names: string[] = [];
    for (const reply of replies) if (reply.type === 'accepted') names.push(reply.name);
    record.saved = names;
    return { decides: [], markDecided: releaseChosen(home, record) };
  }

  /** Learns that all writes of an opening were chosen, as the home reports. */
  onChosen(of: Pick<Opening, 'ballot'>, number: number): Learned {
    const home = this.#homeOf(of);
    const record = home?.openings.get(number);
    if (home === undefined || record === undefined || record.isChosen) return NOTHING_LEARNED;
    record.isChosen = true;
    const { ballot, writes } = record.opening;
    const decides = writes.map(
      ({ name, proposal }): Decide => ({ type: 'decide', name, decision: { ballot, proposal } }),
    );
    return { decides, markDecided: releaseChosen(home, record) };
  }

  /**
   * Records that this member, as the home, got all writes of an opening chosen. It knows the decisions already.
   * @returns the registers to mark as decided.
   */
  onOwnChosen(of: Pick<Opening, 'ballot'>, number: number): readonly string[] {
    const home = this.#homeOf(of);
    const record = home?.openings.get(number);
    if (home === undefined || record === undefined) return [];
    record.isChosen = true;
    return releaseChosen(home, record);
  }

  /** Returns undefined when no opening of this incarnation is remembered. */
  #homeOf({ ballot: { member, incarnation } }: Pick<Opening, 'ballot'>): HomeLife | undefined {
    const home = this.#homes.get(member);
    return home?.incarnation === incarnation ? home : undefined;
  }

  /**
   * Returns the record for the opening's incarnation. A later incarnation replaces an earlier one, never
   * the reverse.
   */
  #newestHomeOf(opening: Opening): HomeLife | undefined {
    const { member, incarnation } = opening.ballot;
    const known = this.#homes.get(member);
    if (known !== undefined && known.incarnation >= incarnation) return this.#homeOf(opening);
    const home: HomeLife = { incarnation, writes: 0, openings: new Map() };
    this.#homes.set(member, home);
    return home;
  }
}

/**
 * Forgets an opening that is both saved and chosen.
 * @returns the registers to mark as decided.
 */
function releaseChosen(home: HomeLife, { opening, saved, isChosen }: OpeningRecord): readonly string[] {
  if (!isChosen || saved === undefined) return [];
  home.openings.delete(opening.number);
  home.writes -= opening.writes.length;
  return saved;
}

/** The most gaps that are remembered. With more, the member looks through the journals of its peers again. */
const GAPS_MAX = 1_024;

/**
 * Remembers which openings of the home this member holds: it has accepted all their writes, and knows that they were
 * chosen. The openings are numbered without a gap, so only the missing ones take memory.
 */
export class HeldOpenings {
  #incarnation = 0;
  #first = 1;
  #last = 0;
  readonly #missing = new Set<number>();

  add({ incarnation }: Ballot, number: number): void {
    if (incarnation < this.#incarnation) return;
    if (incarnation > this.#incarnation || number - this.#last + this.#missing.size > GAPS_MAX) {
      this.#incarnation = incarnation;
      this.#first = number;
      this.#last = number;
      this.#missing.clear();
      return;
    }
    for (let gap = this.#last + 1; gap < number; gap += 1) this.#missing.add(gap);
    this.#last = Math.max(this.#last, number);
    this.#missing.delete(number);
  }

  /** Returns whether this member holds the openings with these numbers. */
  has(incarnation: number, first: number, last: number): boolean {
    if (first > last) return true;
    if (incarnation !== this.#incarnation || first < this.#first || last > this.#last) return false;
    return ![...this.#missing].some((number) => number >= first && number <= last);
  }
}

/** The end of a member's journal, and the last part of it that has nothing but openings. */
export interface JournalEnd {
  readonly commit: number;
  /** The commit after which the journal has openings only: of one incarnation of the home, and in ascending order. */
  readonly openingsAfter: number;
  readonly incarnation: number;
  /** The number of the last opening. */
  readonly opening: number;
}

/**
 * Returns the end of a journal after one more save.
 * @param openings the openings among the messages that the save answers.
 */
export function extended(
  end: JournalEnd,
  commit: number,
  changes: readonly Change[],
  openings: readonly Pick<Opening, 'ballot' | 'number'>[],
): JournalEnd {
  let { incarnation, opening } = end;
  let isInOrder = changes.every(({ after }) => after.promised.round < FIRST_ROUND && !after.decided);
  for (const { ballot, number } of openings) {
    isInOrder &&= ballot.incarnation === incarnation && number > opening;
    incarnation = ballot.incarnation;
    opening = number;
  }
  return { commit, openingsAfter: isInOrder ? end.openingsAfter : commit, incarnation, opening };
}

/**
 * Returns whether a member holds every decision in a part of a peer's journal, so that it need not look through it. The
 * part must have openings only, and the member must hold all of them.
 * @param from the end of the part that the member has looked through.
 * @param to the end of the journal now.
 * @param holds tells whether the member has accepted all writes of some openings, and knows that they were chosen.
 */
export function mayPassOver(
  from: JournalEnd,
  to: JournalEnd,
  holds: (incarnation: number, first: number, last: number) => boolean,
): boolean {
  return to.openingsAfter <= from.commit && holds(to.incarnation, from.opening + 1, to.opening);
}
