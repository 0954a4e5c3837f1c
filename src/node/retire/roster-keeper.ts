import type { Departure } from '../../common/contract/decisions-stream.ts';
import type { AbsentStore, LearnerStatus } from '../../common/contract/status.ts';
import { ROSTER_REPORT, type Roster, type RosterReport, type RosterVoter } from '../../common/formats/roster.ts';
import type { Store } from '../../common/ports.ts';
import { asError } from '../../common/thrown.ts';
import type { Lifetime } from '../../common/timing/lifetime.ts';
import { serialQueue } from '../../common/timing/serial-queue.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { EMPTY_ROSTER, hasLeftInDoubt, isListed, merged, UNLISTED, withLearner, withoutLearners } from './roster.ts';

const REVIEW_MS = 200;
/** After this many reviews, a process repeats its report, and a save that has failed. */
const REVIEWS_PER_REPEAT = 5;
/** The most absent stores in a status, which has to fit into a message. */
const ABSENT_MAX = 16;
/** Stands for the members of the cluster that a restored one continues. */
const BEFORE_RESTORE = { member: 'a member from before the restore', storeId: 'restored' } as const;

/** Keeps a roster for the next start. Both methods reject on a failure, and `write` resolves once it is on disk. */
export interface RosterFile {
  /** Resolves with undefined if there is no file. */
  read(): Promise<unknown>;
  write(saved: RosterReport): Promise<void>;
}

export interface RosterParts {
  readonly store: Pick<Store, 'identity' | 'enrolled' | 'peers' | 'retired' | 'erasure'>;
  readonly file: Pick<RosterFile, 'write'>;
  readonly lifetime: Lifetime;
  readonly wallClock: () => number;
  readonly isObserver: boolean;
  /** See `StreamEraser.erasedEntries`. */
  readonly erasedInStream: () => number | undefined;
  /** Returns whether this member may have an overwrite that JetStream has not confirmed. */
  readonly hasUnconfirmed: () => Promise<boolean>;
  readonly publish: (report: RosterReport) => void;
  /** Begins to pass the reports of the others to `onReport`. */
  readonly listen: () => void;
  /** Called once if the file cannot be read, before anybody listens to the member. */
  readonly onUnreadable: (what: string) => void;
  readonly onTrouble: (what: string) => void;
}

/**
 * Remembers the stores that erasure has to reckon with although they do not answer: learners and observers that are down,
 * and former members. Only the tools read the roster. No vote depends on it, and no failure here stops a member.
 */
export class RosterKeeper {
  readonly #parts: RosterParts;
  readonly #inTurn = serialQueue();
  #roster = EMPTY_ROSTER;
  /** The roster on disk, and the last report, as JSON. */
  #saved = '';
  #reported = '';
  #saveProblem: string | undefined;
  #isSaving = false;
  #isConfirming = false;
  #isAwake = false;

  constructor(parts: RosterParts) {
    this.#parts = parts;
  }

  /** @param content that of the file: undefined if there is none, and null if it cannot be read. */
  start(content: unknown): void {
    const { store, onUnreadable } = this.#parts;
    const saved = ROSTER_REPORT.safeParse(content).data;
    if (content === undefined || saved !== undefined) {
      // The file may have outlasted an earlier store in this directory.
      if (saved?.storeId === store.identity.storeId) this.#add(saved.roster);
      this.#saved = JSON.stringify(this.#roster);
    } else {
      this.#roster = withLearner(this.#roster, UNLISTED);
      onUnreadable(
        `The roster of learners and observers cannot be read, so erasure counts as not known. If the other members have theirs, or no such store is down, run "stele members remove ${UNLISTED.member}".`,
      );
    }
    // Only a restored store has rules before it is enrolled.
    if (!store.enrolled && store.retired.entries > 0)
      this.#add({ voters: [{ ...BEFORE_RESTORE, epoch: 0, confirmedEntries: 0, left: this.#leaving() }] });
    this.wake();
  }

  /** Reviews the roster until its lifetime ends, from the first call at which it matters. */
  wake(): void {
    if (this.#isAwake || !this.#matters || this.#parts.lifetime.hasEnded) return;
    this.#isAwake = true;
    this.#parts.listen();
    this.#reviewAgain(0);
  }

  /** Resolves once no save is under way. */
  async settled(): Promise<void> {
    await this.#inTurn(async () => undefined);
  }

  /** Called for each announcement of a store without a vote. */
  onLearner(learner: LearnerStatus): void {
    this.#roster = withLearner(this.#roster, learner);
    this.wake();
  }

  /** Takes in the report of another process. Only a peer speaks for other stores than its own. */
  onReport(sender: MemberId, { cluster, storeId, roster }: RosterReport): void {
    const { identity, peers } = this.#parts.store;
    if (cluster !== identity.cluster || storeId === identity.storeId) return;
    const own = roster.learners.filter((row) => row.member === sender && row.storeId === storeId);
    this.#add(peers.get(sender)?.storeId === storeId ? roster : { learners: own });
  }

  /** Lists the stores without a vote that are not among the heard ones, the least erased first. */
  absent(heard: readonly LearnerStatus[]): AbsentStore[] {
    if (!this.#votes) return [];
    return this.#roster.learners
      .filter((row) => isListed(row) && heard.every(({ storeId }) => storeId !== row.storeId))
      .sort((a, b) => a.erasedEntries - b.erasedEntries)
      .slice(0, ABSENT_MAX)
      .map(({ turns: _, ...absent }) => absent);
  }

  /** Lists the former members that may have left an overwrite unconfirmed. */
  departures(): Departure[] {
    this.#noteVoters();
    return this.#roster.voters
      .filter(hasLeftInDoubt)
      .map(({ member, confirmedEntries, left }) => ({ member, confirmedEntries, leftMs: left?.atMs ?? 0 }));
  }

  /** Takes stores without a vote off the roster. Resolves with the problem if that is not on disk; otherwise with null. */
  async forget(storeIds: readonly string[]): Promise<string | null> {
    this.#roster = withoutLearners(this.#roster, storeIds);
    this.report();
    await this.#save();
    return this.#saveProblem ?? null;
  }

  /** Publishes what this process knows, if that has changed or `isRepeat` is set. */
  report(isRepeat = false): void {
    const { store, isObserver: observes, publish } = this.#parts;
    if (!this.#matters) return;
    const { cluster, member, storeId } = store.identity;
    const own = { member, storeId, turns: 1, observes, erasedEntries: store.erasure.erasedEntries };
    const roster = this.#votes ? this.#roster : { learners: [own], voters: [] };
    const text = JSON.stringify(roster);
    if (isRepeat || text !== this.#reported) publish({ cluster, storeId, roster });
    this.#reported = text;
  }

  get #votes(): boolean {
    return this.#parts.store.identity.epoch !== NO_EPOCH;
  }

  /** A cluster without rules and without learners has nothing to save, to tell or to hear. */
  get #matters(): boolean {
    return !this.#votes || this.#roster.learners.length > 0 || this.#parts.store.retired.entries > 0;
  }

  #add(rows: Partial<Roster>): void {
    this.#roster = merged(this.#roster, rows);
  }

  #reviewAgain(reviews: number): void {
    const { lifetime } = this.#parts;
    const isRepeat = reviews % REVIEWS_PER_REPEAT === 0;
    this.#noteVoters();
    this.report(isRepeat);
    if (this.#votes && !this.#isConfirming) lifetime.run(this.#confirm());
    if (!this.#isSaving && (isRepeat || this.#saveProblem === undefined)) lifetime.run(this.#save());
    lifetime.after(REVIEW_MS, () => this.#reviewAgain(reviews + 1));
  }

  /** Adds the stores of the present epoch, and notes which earlier ones have left. */
  #noteVoters(): void {
    if (!this.#votes) return;
    const { identity, peers } = this.#parts.store;
    const { epoch, members } = identity;
    const storeOf = (member: MemberId) => {
      const peer = peers.get(member);
      return member === identity.member ? identity.storeId : peer?.enrolled ? peer.storeId : undefined;
    };
    const present = members.flatMap((member) => {
      const storeId = storeOf(member);
      return storeId === undefined ? [] : { member, storeId, epoch, confirmedEntries: 0 };
    });
    const isGone = ({ member, storeId }: RosterVoter) =>
      !members.includes(member) || (storeOf(member) ?? storeId) !== storeId;
    const gone = this.#roster.voters.filter((row) => row.left === undefined && row.epoch < epoch && isGone(row));
    this.#add({ voters: [...present, ...gone.map((row) => ({ ...row, left: this.#leaving() }))] });
  }

  /** Only the values of a name that is retired as a whole are overwritten. */
  #leaving(): RosterVoter['left'] {
    const { store, wallClock } = this.#parts;
    let entries = 0;
    for (const { kind, entry = store.retired.entries } of store.retired.rules())
      if (kind === 'name') entries = Math.max(entries, entry);
    return { atMs: wallClock(), entries };
  }

  /** Vouches for this member's overwrites, as far as the stream is known to be erased: it asks for no more of those. */
  async #confirm(): Promise<void> {
    const { store, erasedInStream, hasUnconfirmed } = this.#parts;
    const { voters } = this.#roster;
    const own = voters.find(({ storeId }) => storeId === store.identity.storeId);
    const erased = Math.max(erasedInStream() ?? 0, ...voters.map(({ confirmedEntries }) => confirmedEntries));
    if (own === undefined || erased <= own.confirmedEntries) return;
    this.#isConfirming = true;
    if (!(await hasUnconfirmed())) this.#add({ voters: [{ ...own, confirmedEntries: erased }] });
    this.#isConfirming = false;
    this.report();
  }

  #save(): Promise<void> {
    const { store, file, lifetime, onTrouble } = this.#parts;
    return this.#inTurn(async () => {
      const text = JSON.stringify(this.#roster);
      if (text === this.#saved || lifetime.hasEnded) return;
      this.#isSaving = true;
      try {
        const { cluster, storeId } = store.identity;
        await file.write({ cluster, storeId, roster: this.#roster });
        this.#saved = text;
        this.#saveProblem = undefined;
      } catch (error) {
        const problem = `${store.identity.member} cannot save its roster of learners and observers: ${asError(error).message}`;
        onTrouble(`${problem}. It keeps serving, and tries again.`);
        this.#saveProblem = problem;
      }
      this.#isSaving = false;
    });
  }
}
