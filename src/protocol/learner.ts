import { type Ballot, compareBallots, type MemberId, sameBallot } from './ballot.ts';
import { isFloor } from './floor.ts';
import type { Decide, FastAccept, FastAccepted, Reply } from './messages.ts';
import type { Change } from './register.ts';
import { type FastAcceptVote, isWhole, onFastAccepted, outcomesOf, startFastAccept } from './round-zero.ts';

/** The number of writes whose fast accepts are remembered for one member until it reports them as chosen. */
const WRITES_MAX = 16_384;

/** A fast accept that this member's acceptor was asked to accept. */
interface FastAcceptRecord {
  readonly fastAccept: FastAccept;
  /** The registers that the acceptor accepted. Undefined until its vote is on disk. */
  saved: readonly string[] | undefined;
  isChosen: boolean;
  /** The votes that this member has counted, if the fast accept names it as a forwarder: see `passing.ts`. */
  vote?: FastAcceptVote;
}

/** The findings of the learner. They need not be saved, because the member can ask for them again. */
export interface Learned {
  readonly decides: readonly Decide[];
  /** Registers whose proposal is both saved here and chosen. The store may mark them as decided without a commit. */
  readonly markDecided: readonly string[];
}

/** The fast accepts at one ballot. */
interface Series {
  readonly ballot: Ballot;
  readonly fastAccepts: Map<number, FastAcceptRecord>;
  writes: number;
}

const NOTHING_LEARNED: Learned = { decides: [], markDecided: [] };

/**
 * Learns the decisions of fast accepts (Paxos Made Simple §2.3). Their sender reports a batch as chosen by its
 * number alone, so the learner remembers each fast accept until that notice arrives. Forgetting one is safe:
 * the member asks for the decision when it needs it.
 */
export class FastAcceptLearner {
  readonly #writesMax: number;
  readonly #series = new Map<MemberId, Series>();

  constructor(writesMax = WRITES_MAX) {
    this.#writesMax = writesMax;
  }

  /** Records a fast accept that this member's acceptor was just asked to accept. */
  onFastAccept(fastAccept: FastAccept): void {
    const series = this.#newestSeriesOf(fastAccept);
    if (series === undefined || series.fastAccepts.has(fastAccept.number)) return;
    series.fastAccepts.set(fastAccept.number, { fastAccept, saved: undefined, isChosen: false });
    series.writes += fastAccept.writes.length;
    for (const [number, { fastAccept: oldest }] of series.fastAccepts) {
      if (series.writes <= this.#writesMax) return;
      series.fastAccepts.delete(number);
      series.writes -= oldest.writes.length;
    }
  }

  /** Records the acceptor's replies to a fast accept, once its vote is on disk. */
  onSaved(fastAccept: FastAccept, replies: readonly Reply[]): Learned {
    const series = this.#seriesOf(fastAccept);
    const record = series?.fastAccepts.get(fastAccept.number);
    if (series === undefined || record === undefined) return NOTHING_LEARNED;
    const names: string[] = [];
    for (const reply of replies) if (reply.type === 'accepted') names.push(reply.name);
    record.saved = names;
    return { decides: [], markDecided: releaseChosen(series, record) };
  }

  /** Learns that all writes of a fast accept were chosen, as its sender reports. */
  onChosen(of: Pick<FastAccept, 'ballot'>, number: number): Learned {
    const series = this.#seriesOf(of);
    const record = series?.fastAccepts.get(number);
    if (series === undefined || record === undefined || record.isChosen) return NOTHING_LEARNED;
    record.isChosen = true;
    const { ballot, writes } = record.fastAccept;
    const decides = writes.map(
      ({ name, proposal }): Decide => ({ type: 'decide', name, decision: { ballot, proposal } }),
    );
    return { decides, markDecided: releaseChosen(series, record) };
  }

  /**
   * Counts the saved vote of one member on a fast accept, as its sender does. The fast accept itself is no vote: the sender's own
   * acceptor may reject a write, or lose it in a crash.
   */
  onVote(of: Pick<FastAccept, 'ballot'>, from: MemberId, fastAccepted: FastAccepted, members: number): Learned {
    const record = this.#seriesOf(of)?.fastAccepts.get(fastAccepted.number);
    if (record === undefined) return NOTHING_LEARNED;
    record.vote = onFastAccepted(record.vote ?? startFastAccept(record.fastAccept), from, fastAccepted);
    const outcomes = outcomesOf(record.vote, members);
    if (isWhole(outcomes)) return this.onChosen(of, fastAccepted.number);
    const decides: Decide[] = [];
    for (const outcome of outcomes) {
      if (outcome.phase === 'chosen') decides.push({ type: 'decide', name: outcome.name, decision: outcome.decision });
    }
    return { decides, markDecided: [] };
  }

  /**
   * Records that this member got all writes of one of its own fast accepts chosen. It knows the decisions already.
   * @returns the registers to mark as decided.
   */
  onOwnChosen(of: Pick<FastAccept, 'ballot'>, number: number): readonly string[] {
    const series = this.#seriesOf(of);
    const record = series?.fastAccepts.get(number);
    if (series === undefined || record === undefined) return [];
    record.isChosen = true;
    return releaseChosen(series, record);
  }

  /** Returns undefined when no fast accept at this ballot is remembered. */
  #seriesOf({ ballot }: Pick<FastAccept, 'ballot'>): Series | undefined {
    const series = this.#series.get(ballot.member);
    return series !== undefined && sameBallot(series.ballot, ballot) ? series : undefined;
  }

  /** Returns the record for the fast accept's ballot. A higher ballot of a member replaces a lower one, never the reverse. */
  #newestSeriesOf(fastAccept: FastAccept): Series | undefined {
    const { ballot } = fastAccept;
    const known = this.#series.get(ballot.member);
    if (known !== undefined && compareBallots(known.ballot, ballot) >= 0) return this.#seriesOf(fastAccept);
    const series: Series = { ballot, writes: 0, fastAccepts: new Map() };
    this.#series.set(ballot.member, series);
    return series;
  }
}

/**
 * Forgets a fast accept that is both saved and chosen.
 * @returns the registers to mark as decided.
 */
function releaseChosen(series: Series, { fastAccept, saved, isChosen }: FastAcceptRecord): readonly string[] {
  if (!isChosen || saved === undefined) return [];
  series.fastAccepts.delete(fastAccept.number);
  series.writes -= fastAccept.writes.length;
  return saved;
}

/** The series of floors are numbered from here, above every incarnation. */
const FLOOR_SERIES_MIN = 2 ** 32;

/**
 * Returns one number for the ballot of some fast accepts, which rises with the ballot. Within an epoch, round 0 has one
 * member, and every other round has at most one floor at which registers are fast-proposed.
 */
export function seriesOf(ballot: Ballot): number {
  return isFloor(ballot) ? FLOOR_SERIES_MIN + ballot.round : ballot.incarnation;
}

/**
 * Returns whether a member holds a fast accept, so that it may pass over the votes of its peers on it. At a floor, the others
 * can choose a write that its own acceptor has rejected.
 * @param marked the number of the writes that it has both saved and marked as decided.
 */
export function isHeld(writes: number, marked: number): boolean {
  return writes > 0 && marked === writes;
}

/** The most gaps that are remembered. With more, the member looks through the journals of its peers again. */
const GAPS_MAX = 1_024;

/**
 * Remembers which fast accepts of the latest series this member holds: it has accepted all their writes, and knows that they were
 * chosen. The fast accepts are numbered without a gap, so only the missing ones take memory.
 */
export class HeldFastAccepts {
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

  /** Returns whether this member holds the fast accepts with these numbers. */
  has(series: number, first: number, last: number): boolean {
    if (first > last) return true;
    if (series !== this.#series || first < this.#first || last > this.#last) return false;
    return ![...this.#missing].some((number) => number >= first && number <= last);
  }
}

/**
 * The end of a member's journal, and the last part of it that has nothing but fast accepts. Pages and backups have these
 * fields under these names, and call a fast accept an opening.
 */
export interface JournalEnd {
  readonly commit: number;
  /** The commit after which the journal has fast accepts only: of one series, and in ascending order. */
  readonly openingsAfter: number;
  /** The series of those fast accepts: see `seriesOf`. */
  readonly incarnation: number;
  /** The number of the last fast accept. */
  readonly opening: number;
}

/**
 * Returns the end of a journal after one more save.
 * @param fastAccepts the fast accepts among the messages that the save answers.
 */
export function extended(
  end: JournalEnd,
  commit: number,
  changes: readonly Change[],
  fastAccepts: readonly Pick<FastAccept, 'ballot' | 'number'>[],
): JournalEnd {
  let { incarnation, opening: fastAccept } = end;
  const last = fastAccepts.at(-1)?.ballot;
  let isInOrder = changes.every(
    ({ after }) => last !== undefined && sameBallot(after.promised, last) && !after.decided,
  );
  for (const { ballot, number } of fastAccepts) {
    isInOrder &&= seriesOf(ballot) === incarnation && number > fastAccept;
    incarnation = seriesOf(ballot);
    fastAccept = number;
  }
  return { commit, openingsAfter: isInOrder ? end.openingsAfter : commit, incarnation, opening: fastAccept };
}

/**
 * Returns whether a member holds every decision in a part of a peer's journal, so that it need not look through it. The
 * part must have fast accepts only, and the member must hold all of them.
 * @param from the end of the part that the member has looked through.
 * @param to the end of the journal now.
 * @param holds tells whether the member has accepted all writes of some fast accepts, and knows that they were chosen.
 */
export function mayPassOver(
  from: JournalEnd,
  to: JournalEnd,
  holds: (series: number, first: number, last: number) => boolean,
): boolean {
  return to.openingsAfter <= from.commit && holds(to.incarnation, from.opening + 1, to.opening);
}
