import type { Follows } from '../ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../protocol/epochs.ts';
import type { PeerRecord } from '../protocol/membership.ts';
import { type FollowerContext, type FollowingStore, PeerJournal } from './peer-journal.ts';
import { GoneError, type Source } from './source.ts';

/** The share of its time that a member may spend on looking for decisions that it most likely has. */
const UNLIKELY_PERCENT = 2;
/** The most consecutive requests in a step: for the page, for its states, and for the two phases of a read. */
const QUESTIONS = 4;
/** How long a member hurries after it was told to. */
const HURRY_MS = 3_000;
/** Its pause at the end of the journals meanwhile. */
const HURRY_PAUSE_MS = 200;

interface CatchUpContext extends FollowerContext {
  readonly settings: {
    readonly phaseTimeoutMs: number;
    readonly heartbeatMs: number;
    readonly catchUpPercent: number;
  };
  readonly distance: { workMs(tookMs: number, member: MemberId, questions: number): number };
  /** Stops the member, because its store failed or an invariant of the protocol broke. */
  readonly fail: (cause: unknown) => void;
}

export interface CatchUpParts {
  /** Returns the peers that are up. */
  readonly up: () => ReadonlyMap<MemberId, PeerRecord>;
  readonly sourceOf: (replica: Replica) => Source;
  readonly target: FollowingStore;
  /** Returns whether this member may look for what it lacks now. */
  readonly mayFollow: () => boolean;
}

/** The distance of a member behind a peer. */
export interface Behind {
  readonly member: MemberId;
  readonly commits: number;
  readonly registers: number;
}

/**
 * Completes the decisions of this member by reading the journals of its peers. It skips the parts in which the home
 * opened registers and this member missed none of these openings, so a healthy cluster does not pay for it. A store
 * without a vote spends all its time on it.
 */
export class CatchUp {
  readonly #context: CatchUpContext;
  readonly #parts: CatchUpParts;
  readonly #journals = new Map<MemberId, PeerJournal>();
  #timer: unknown;
  #isStopped = false;
  #hurriesUntilMs = Number.NEGATIVE_INFINITY;

  constructor(context: CatchUpContext, parts: CatchUpParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** The distance of this member behind each peer that it hears. */
  get behind(): readonly Behind[] {
    const up = this.#parts.up();
    return [...this.#journals].flatMap(([member, { behind }]) => (up.has(member) ? { member, ...behind } : []));
  }

  /** See `MemberStatus`. */
  get behindMs(): number | null {
    let behindMs = 0;
    for (const [member, { storeId }] of this.#parts.up()) {
      const journal = this.#journals.get(member);
      if (journal?.heldMs === undefined || journal.replica.storeId !== storeId) return null;
      behindMs = Math.max(behindMs, this.#context.clock.now() - journal.heldMs);
    }
    return this.#journals.size === 0 && this.#isLearner ? null : Math.round(behindMs);
  }

  /** The positions up to which this member has every decision in its peers' journals. */
  get follows(): readonly Follows[] {
    return Array.from(this.#journals.values(), ({ follows }) => follows);
  }

  start(): void {
    this.#continueAfter(0);
  }

  /** Lifts the limit on its time for a while. Writes wait for whatever is left to compare when an epoch ends. */
  hurry(): void {
    this.#hurriesUntilMs = this.#context.clock.now() + HURRY_MS;
  }

  stop(): void {
    this.#isStopped = true;
    this.#context.clock.clearTimeout(this.#timer);
  }

  get #hurries(): boolean {
    return this.#context.clock.now() < this.#hurriesUntilMs;
  }

  get #isLearner(): boolean {
    return this.#context.store.identity.epoch === NO_EPOCH;
  }

  #continueAfter(delayMs: number): void {
    const { clock, fail } = this.#context;
    if (this.#isStopped) return;
    this.#timer = clock.setTimeout(() => {
      this.#step().catch((cause: unknown) => this.#isStopped || fail(cause));
    }, delayMs);
  }

  /** Takes one step in the journal of each peer, and then pauses in proportion. */
  async #step(): Promise<void> {
    const { clock, settings, distance } = this.#context;
    let workMs = 0;
    let percent = 0;
    for (const [member, { storeId, commits }] of this.#parts.mayFollow() ? this.#parts.up() : []) {
      if (this.#isStopped) return;
      const startedMs = clock.now();
      const further = await this.#follow(member, storeId, commits);
      percent = Math.max(percent, further);
      workMs += distance.workMs(clock.now() - startedMs, member, QUESTIONS);
      // The other journals have the same registers. Once this one is copied, their names are enough.
      if (further > 0 && this.#journalOf(member, storeId).isCopying) break;
    }
    const idleMs = this.#hurries ? HURRY_PAUSE_MS : settings.heartbeatMs;
    const pauseMs = percent === 0 ? idleMs : (workMs * (100 - percent)) / percent;
    // A suspended process would otherwise pause endlessly.
    this.#continueAfter(Math.min(Math.max(1, pauseMs), settings.heartbeatMs));
  }

  /** Takes one step in the journal of a peer. Returns the share of its time that this member may spend on more. */
  async #follow(member: MemberId, storeId: string, heard: number): Promise<number> {
    const journal = this.#journalOf(member, storeId);
    // Members do not report their commits to a learner.
    const commits = this.#isLearner ? Number.POSITIVE_INFINITY : heard;
    try {
      if (!(await journal.follow(commits))) return 0;
    } catch (cause) {
      if (cause instanceof GoneError) return 0;
      throw cause;
    }
    if (this.#isLearner || this.#hurries) return 100;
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
