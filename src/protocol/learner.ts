import { type Ballot, compareBallots, type MemberId, sameBallot } from './ballot.ts';
import { isFloor } from './floor.ts';
import type { Decide, Opened, Opening, Reply } from './messages.ts';
import type { Change } from './register.ts';
import { isWhole, type OpeningVote, onOpened, outcomesOf, startOpening } from './round-zero.ts';

/** The number of writes whose openings are remembered for one member until it reports them as chosen. */
const WRITES_MAX = 16_384;

/** An opening that this member's acceptor was asked to accept. */
interface OpeningRecord {
  readonly opening: Opening;
  /** The registers that the acceptor accepted. Undefined until its vote is on disk. */
  saved: readonly string[] | undefined;
  isChosen: boolean;
  /** The votes that this member has counted, if the opening names it as a forwarder: see `passing.ts`. */
  vote?: OpeningVote;
}

/** The findings of the learner. They need not be saved, because the member can ask for them again. */
export interface Learned {
  readonly decides: readonly Decide[];
  /** Registers whose proposal is both saved here and chosen. The store may mark them as decided without a commit. */
  readonly markDecided: readonly string[];
}

/** The openings at one ballot. */
interface Series {
  readonly ballot: Ballot;
  readonly openings: Map<number, OpeningRecord>;
  writes: number;
}

const NOTHING_LEARNED: Learned = { decides: [], markDecided: [] };

/**
 * Learns the decisions of openings (Paxos Made Simple §2.3). Their sender reports a batch as chosen by its
 * number alone, so the learner remembers each opening until that notice arrives. Forgetting one is safe:
 * the member asks for the decision when it needs it.
 */
export class OpeningLearner {
  readonly #writesMax: number;
  readonly #series = new Map<MemberId, Series>();

  constructor(writesMax = WRITES_MAX) {
    this.#writesMax = writesMax;
  }

  /** Records an opening that this member's acceptor was just asked to accept. */
  onOpening(opening: Opening): void {
    const series = this.#newestSeriesOf(opening);
    if (series === undefined || series.openings.has(opening.number)) return;
    series.openings.set(opening.number, { opening, saved: undefined, isChosen: false });
    series.writes += opening.writes.length;
    for (const [number, { opening: oldest }] of series.openings) {
      if (series.writes <= this.#writesMax) return;
      series.openings.delete(number);
      series.writes -= oldest.writes.length;
    }
  }

  /** Records the acceptor's replies to an opening, once its vote is on disk. */
  onSaved(opening: Opening, replies: readonly Reply[]): Learned {
    const series = this.#seriesOf(opening);
    const record = series?.openings.get(opening.number);
    if (series === undefined || record === undefined) return NOTHING_LEARNED;
    const names: string[] = [];
    for (const reply of replies) if (reply.type === 'accepted') names.push(reply.name);
    record.saved = names;
    return { decides: [], markDecided: releaseChosen(series, record) };
  }

  /** Learns that all writes of an opening were chosen, as its sender reports. */
  onChosen(of: Pick<Opening, 'ballot'>, number: number): Learned {
    const series = this.#seriesOf(of);
    const record = series?.openings.get(number);
    if (series === undefined || record === undefined || record.isChosen) return NOTHING_LEARNED;
    record.isChosen = true;
    const { ballot, writes } = record.opening;
    const decides = writes.map(
      ({ name, proposal }): Decide => ({ type: 'decide', name, decision: { ballot, proposal } }),
    );
    return { decides, markDecided: releaseChosen(series, record) };
  }

  /**
   * Counts the saved vote of one member on an opening, as its sender does. The opening itself is no vote: the sender's own
   * acceptor may reject a write, or lose it in a crash.
   */
  onVote(of: Pick<Opening, 'ballot'>, from: MemberId, opened: Opened, members: number): Learned {
    const record = this.#seriesOf(of)?.openings.get(opened.number);
    if (record === undefined) return NOTHING_LEARNED;
    record.vote = onOpened(record.vote ?? startOpening(record.opening), from, opened);
    const outcomes = outcomesOf(record.vote, members);
    if (isWhole(outcomes)) return this.onChosen(of, opened.number);
    const decides: Decide[] = [];
    for (const outcome of outcomes) {
      if (outcome.phase === 'chosen') decides.push({ type: 'decide', name: outcome.name, decision: outcome.decision });
    }
    return { decides, markDecided: [] };
  }

  /**
   * Records that this member got all writes of one of its own openings chosen. It knows the decisions already.
   * @returns the registers to mark as decided.
   */
  onOwnChosen(of: Pick<Opening, 'ballot'>, number: number): readonly string[] {
    const series = this.#seriesOf(of);
    const record = series?.openings.get(number);
    if (series === undefined || record === undefined) return [];
    record.isChosen = true;
    return releaseChosen(series, record);
  }

  /** Returns undefined when no opening at this ballot is remembered. */
  #seriesOf({ ballot }: Pick<Opening, 'ballot'>): Series | undefined {
    const series = this.#series.get(ballot.member);
    return series !== undefined && sameBallot(series.ballot, ballot) ? series : undefined;
  }

  /** Returns the record for the opening's ballot. A higher ballot of a member replaces a lower one, never the reverse. */
  #newestSeriesOf(opening: Opening): Series | undefined {
    const { ballot } = opening;
    const known = this.#series.get(ballot.member);
    if (known !== undefined && compareBallots(known.ballot, ballot) >= 0) return this.#seriesOf(opening);
    const series: Series = { ballot, writes: 0, openings: new Map() };
    this.#series.set(ballot.member, series);
    return series;
  }
}

/**
 * Forgets an opening that is both saved and chosen.
 * @returns the registers to mark as decided.
 */
function releaseChosen(series: Series, { opening, saved, isChosen }: OpeningRecord): readonly string[] {
  if (!isChosen || saved === undefined) return [];
  series.openings.delete(opening.number);
  series.writes -= opening.writes.length;
  return saved;
}

/** The series of floors are numbered from here, above every incarnation. */
const FLOOR_SERIES_MIN = 2 ** 32;

/**
 * Returns one number for the ballot of some openings, which rises with the ballot. Within an epoch, round 0 has one
 * member, and every other round has at most one floor at which registers are opened.
 */
export function seriesOf(ballot: Ballot): number {
  return isFloor(ballot) ? FLOOR_SERIES_MIN + ballot.round : ballot.incarnation;
}

/**
 * Returns whether a member holds an opening, so that it may pass over the votes of its peers on it. At a floor, the others
 * can choose a write that its own acceptor has rejected.
 * @param marked the number of the writes that it has both saved and marked as decided.
 */
export function isHeld(writes: number, marked: number): boolean {
  return writes > 0 && marked === writes;
}

/** The most gaps that are remembered. With more, the member looks through the journals of its peers again. */
const GAPS_MAX = 1_024;

/**
 * Remembers which openings of the latest series this member holds: it has accepted all their writes, and knows that they were
 * chosen. The openings are numbered without a gap, so only the missing ones take memory.
 */
export class HeldOpenings {
  #series = 0;
  #first = 1;
  #last = 0;
  readonly #missing = new Set<number>();

  add(ballot: Ballot, number: number): void {
    const series = seriesOf(ballot);
    if (series < this.#series) return;
    if (series > this.#series || number - this.#last + this.#missing.size > GAPS_MAX) {
      this.#series = series;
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
  has(series: number, first: number, last: number): boolean {
    if (first > last) return true;
    if (series !== this.#series || first < this.#first || last > this.#last) return false;
    return ![...this.#missing].some((number) => number >= first && number <= last);
  }
}

/** The end of a member's journal, and the last part of it that has nothing but openings. */
export interface JournalEnd {
  readonly commit: number;
  /** The commit after which the journal has openings only: of one series, and in ascending order. */
  readonly openingsAfter: number;
  /** The series of those openings: see `seriesOf`. Released formats give the field this name. */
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
  const last = openings.at(-1)?.ballot;
  let isInOrder = changes.every(
    ({ after }) => last !== undefined && sameBallot(after.promised, last) && !after.decided,
  );
  for (const { ballot, number } of openings) {
    isInOrder &&= seriesOf(ballot) === incarnation && number > opening;
    incarnation = seriesOf(ballot);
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
  holds: (series: number, first: number, last: number) => boolean,
): boolean {
  return to.openingsAfter <= from.commit && holds(to.incarnation, from.opening + 1, to.opening);
}
