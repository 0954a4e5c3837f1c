import type { Follows } from '../../common/ports.ts';
import type { Cancel, Lifetime } from '../../common/timing/lifetime.ts';
import { pauseAfter } from '../../common/timing/pauses.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../../protocol/epochs.ts';
import type { PeerRecord } from '../../protocol/membership.ts';
import { majority } from '../../protocol/quorum.ts';
import type { Link } from './link.ts';
import { type FollowerContext, type FollowingStore, PeerJournal } from './peer-journal.ts';
import { followedBy, followsOf, isSetback, type Source } from './source.ts';

/** The share of its time that a member spends on journals while it is unlikely to be behind. */
const UNLIKELY_PERCENT = 2;
/** The most consecutive requests in a step: for the page, for its states, and for the two phases of a read. */
const QUESTIONS = 4;
/** How long a member follows without a limit on its time, after `wake`. */
const HURRY_MS = 3_000;
/** The pause of a hurrying member at the end of the journals. */
const HURRY_PAUSE_MS = 200;
/** A hurrying member waits this long for a step in one journal, and then goes on with the others meanwhile. */
const HURRY_PATIENCE_MS = 100;
/** After this many consecutive failures in a journal, no member waits for its steps until one succeeds. */
const FAILURES_MAX = 2;

interface CatchUpContext extends FollowerContext {
  readonly settings: {
    readonly heartbeatMs: number;
    readonly catchUpPercent: number;
  };
  readonly distance: { workMs(tookMs: number, member: MemberId, questions: number): number };
  readonly lifetime: Lifetime;
}

export interface CatchUpParts {
  /** Returns the peers that are up. */
  readonly up: () => ReadonlyMap<MemberId, PeerRecord>;
  readonly sourceOf: (replica: Replica) => Source;
  readonly linkTo: (member: MemberId) => Pick<Link, 'slowness' | 'timeoutMs'>;
  readonly target: FollowingStore;
  /** Returns whether this member may look for what it lacks now. */
  readonly mayFollow: () => boolean;
}

/** How far a member is behind a peer. */
export interface Behind {
  readonly member: MemberId;
  readonly commits: number;
  readonly registers: number;
}

/**
 * Completes the decisions of this member by reading the journals of its peers. It skips the parts in which the home
 * fast-proposed registers and this member missed none of these fast accepts, so a healthy cluster does not pay for it. A store
 * without a vote copies without pausing.
 *
 * After each step it pauses in proportion to the work: to `catchUpPercent` of its time if it is likely to be behind, and
 * otherwise to 2 %. A wrong guess makes it catch up later, or takes time from the writes.
 *
 * It reads one journal at a time, so that no value is copied twice. While a change of members waits for it, a slow or
 * silent peer must not hold up the others, so a late step continues in the background. So do the steps in a
 * journal that keeps failing, as a damaged one does.
 */
export class CatchUp {
  readonly #context: CatchUpContext;
  readonly #parts: CatchUpParts;
  readonly #lifetime: Lifetime;
  readonly #journals = new Map<MemberId, PeerJournal>();
  /** The peers in whose journals a step is running. */
  readonly #busy = new Set<MemberId>();
  /** The number of consecutive failed steps in the journal of each peer. */
  readonly #failures = new Map<MemberId, number>();
  /** Starts the deadline of the step that this member waits for. */
  #limitWait: (() => void) | undefined;
  #isPaused = false;
  /** Set between two steps. */
  #cancelPause: Cancel | undefined;
  #hurriesUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: CatchUpContext, parts: CatchUpParts) {
    this.#context = context;
    this.#parts = parts;
    this.#lifetime = context.lifetime.child();
  }

  /** How far this member is behind each peer that it hears. A peer is left out while that is not known. */
  get behind(): readonly Behind[] {
    const up = this.#parts.up();
    return [...this.#journals].flatMap(([member, { behind }]) =>
      up.has(member) && behind ? { member, ...behind } : [],
    );
  }

  /** See `MemberStatus`. Null until the journals of a majority were read, because fewer may all lack a decision. */
  get behindMs(): number | null {
    const { clock, store } = this.#context;
    const agesMs = Array.from(this.#parts.up(), ([member, { storeId }]) => {
      const journal = this.#journals.get(member);
      const heldMs = journal?.replica.storeId === storeId ? journal.heldMs : undefined;
      return clock.now() - (heldMs ?? Number.NEGATIVE_INFINITY);
    }).sort((a, b) => (a < b ? -1 : 1));
    const members = store.identity.members.length;
    // A voter counts itself, and compares with every peer. A store without a vote need not wait for the slowest ones.
    const ofVoter = 1 + agesMs.length < majority(members) ? undefined : Math.max(0, ...agesMs);
    const behindMs = this.#isNonVoter ? agesMs[members - majority(members)] : ofVoter;
    return behindMs !== undefined && Number.isFinite(behindMs) ? Math.round(behindMs) : null;
  }

  /** The positions up to which this member has every decision in its peers' journals. */
  get follows(): readonly Follows[] {
    const { store } = this.#context;
    return store.identity.members.flatMap((member): Follows[] => {
      const journal = this.#journals.get(member);
      if (journal !== undefined) return [journal.follows];
      // The journal of a peer that was not heard since the start was followed before it.
      const saved = store.followed.get(member);
      return saved === undefined ? [] : [followsOf(store, { member, storeId: saved.storeId })];
    });
  }

  start(): void {
    this.#continueAfter(0);
  }

  /** Lifts the limit on its time for a while, and takes the next step at once. Writes wait for it when an epoch ends. */
  wake(): void {
    const wasHurrying = this.#hurries;
    this.#hurriesUntilMs = this.#context.clock.now() + HURRY_MS;
    if (wasHurrying) return;
    this.#limitWait?.();
    this.#endPause();
  }

  /** Moves the position in a journal back to a commit, if it is further. */
  rewind(replica: Replica, commit: number): void {
    const { store } = this.#context;
    const { member, storeId } = replica;
    const { commit: reached, undecided } = followsOf(store, replica);
    if (reached <= commit) return;
    // A step that is under way must not save the old position again.
    this.#journals.get(member)?.abandon();
    this.#journals.delete(member);
    const settled = Math.min(commit, followedBy(store, replica));
    store.noteFollowed(member, {
      storeId,
      commit: settled,
      ...(settled < commit && { further: { commit, undecided } }),
    });
  }

  /** Takes no steps while the store copies a journal in another way. */
  pause(isPaused: boolean): void {
    this.#isPaused = isPaused;
  }

  /** Takes no more steps, although the member still runs: its store is about to enter another epoch. */
  stop(): void {
    this.#lifetime.end();
  }

  get #hurries(): boolean {
    return this.#context.clock.now() < this.#hurriesUntilMs;
  }

  get #isNonVoter(): boolean {
    return this.#context.store.identity.epoch === NO_EPOCH;
  }

  #endPause(): void {
    if (this.#cancelPause === undefined) return;
    this.#cancelPause();
    this.#continueAfter(0);
  }

  #continueAfter(delayMs: number): void {
    this.#cancelPause = this.#lifetime.after(delayMs, () => {
      this.#cancelPause = undefined;
      this.#lifetime.run(this.#step());
    });
  }

  /** Takes one step in the journal of each peer, and then pauses in proportion. */
  async #step(): Promise<void> {
    const { clock, settings, distance } = this.#context;
    let workMs = 0;
    let percent = 0;
    for (const [member, { storeId, commits }] of this.#peersToFollow()) {
      if (this.#lifetime.hasEnded) return;
      if (this.#busy.has(member)) continue;
      const startedMs = clock.now();
      // Wait longer for the only journal that values are copied from. If this member's own link is the slow one, copying
      // from a second peer would only halve the rate of both.
      const isOnlyCopy = percent === 0 && this.#journalOf(member, storeId).isCopying;
      const patienceMs = isOnlyCopy ? this.#parts.linkTo(member).timeoutMs : HURRY_PATIENCE_MS;
      const further = await this.#waitFor(member, this.#follow(member, storeId, commits), patienceMs);
      percent = Math.max(percent, further);
      workMs += distance.workMs(clock.now() - startedMs, member, QUESTIONS);
      // Copy values from one peer only. The other journals have the same registers, so their names suffice afterwards.
      if (further > 0 && this.#journalOf(member, storeId).isCopying) break;
    }
    const idleMs = this.#hurries ? HURRY_PAUSE_MS : settings.heartbeatMs;
    const pauseMs = percent === 0 ? idleMs : pauseAfter(workMs, percent);
    // Cap the pause: a suspension of the process counts as work, and would be multiplied.
    this.#continueAfter(Math.min(Math.max(1, pauseMs), settings.heartbeatMs));
  }

  /** Returns the result of a step in a journal. A hurrying member gets 0 after `patienceMs`, and the step goes on. */
  #waitFor(member: MemberId, step: Promise<number>, patienceMs: number): Promise<number> {
    this.#busy.add(member);
    return new Promise((resolve) => {
      let cancel: Cancel | undefined;
      let isLate = false;
      const goOn = (further: number) => {
        cancel?.();
        this.#limitWait = undefined;
        isLate = true;
        resolve(further);
      };
      this.#limitWait = () => {
        cancel ??= this.#lifetime.after(patienceMs, () => goOn(0));
      };
      if ((this.#failures.get(member) ?? 0) >= FAILURES_MAX) goOn(0);
      else if (this.#hurries) this.#limitWait();
      const onDone = (further: number) => {
        this.#busy.delete(member);
        if (!isLate) goOn(further);
        else if (further > 0) this.#endPause();
      };
      this.#lifetime.run(step.then(onDone));
    });
  }

  /** Lists the peers with the fastest links first: values are copied from the first one that has them. */
  #peersToFollow(): readonly (readonly [MemberId, PeerRecord])[] {
    const { mayFollow, up, linkTo } = this.#parts;
    if (this.#isPaused || !mayFollow()) return [];
    return [...up()].sort(([a], [b]) => linkTo(a).slowness - linkTo(b).slowness);
  }

  /** Takes one step in the journal of a peer. Returns the share of its time that this member may spend on more. */
  async #follow(member: MemberId, storeId: string, heard: number): Promise<number> {
    const journal = this.#journalOf(member, storeId);
    // Members do not report their commits to a learner.
    const commits = this.#isNonVoter ? Number.POSITIVE_INFINITY : heard;
    try {
      const hasMore = await journal.follow(commits);
      this.#failures.delete(member);
      if (!hasMore) return 0;
    } catch (cause) {
      if (!isSetback(cause)) throw cause;
      this.#failures.set(member, 1 + (this.#failures.get(member) ?? 0));
      return 0;
    }
    if (this.#isNonVoter || this.#hurries) return 100;
    const { catchUpPercent } = this.#context.settings;
    return journal.isLikelyBehind(commits) ? catchUpPercent : Math.min(catchUpPercent, UNLIKELY_PERCENT);
  }

  #journalOf(member: MemberId, storeId: string): PeerJournal {
    const known = this.#journals.get(member);
    if (known?.replica.storeId === storeId) return known;
    const { sourceOf, target } = this.#parts;
    const replica = { member, storeId };
    const journal = new PeerJournal(this.#context, replica, sourceOf(replica), target);
    this.#journals.set(member, journal);
    return journal;
  }
}
