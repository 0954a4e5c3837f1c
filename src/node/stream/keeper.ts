import type { StreamCheck, StreamCheckRequest } from '../../common/contract/decisions-stream.ts';
import type { Clock } from '../../common/ports.ts';
import { RecentNames } from '../../common/recent-names.ts';
import type { StreamExtent } from '../../common/stream-ports.ts';
import type { Lifetime } from '../../common/timing/lifetime.ts';
import { backoffMs } from '../../common/timing/pauses.ts';
import { hasAllRules } from '../follow/all-rules.ts';
import { unretired } from '../follow/retired-source.ts';
import { type Compared, laterOf, PageCheck, type PageCheckParts, type StoredDecision } from './page-check.ts';
import { NOWHERE, type PositionFile, type StreamPosition } from './position.ts';

/*
 * The journal is an outbox. The keeper follows it a little behind the writes, asks the stream for each decision that
 * JetStream has not acknowledged, and publishes the missing ones. Its position says how far the stream is complete.
 *
 * JetStream can lose what it has acknowledged. Four signs show that, and each sends the keeper back to the start:
 *
 * - The stream is shorter than before, or a sequence is acknowledged twice: it has lost its tail.
 * - The witness of the position is gone: the stream has lost its tail, and has grown again.
 * - More sequences have no message than before: it has lost a block in the middle.
 * - The scrub finds a decision missing. A damaged message may change no count, so after each reconnect, and once a
 *   day, the keeper slowly compares the whole journal again.
 *
 * Once names are retired, messages also go on purpose. Gaps then prove nothing, and neither does a retired witness. If
 * they are in doubt, they only start a scrub.
 *
 * A false sign costs one comparison of the journal and a line in the log. The stream rejects duplicates.
 */

/** The pause between two sweeps. Other members let the home publish its own decisions first. */
const HOME_PAUSE_MS = 1_000;
const OTHERS_PAUSE_MS = 5_000;
/** The pause after a request that found no stream, or got no answer. */
const LOOK_AGAIN_MS = 5_000;
/** The first and the longest pause for JetStream to store a published page. Each pause is twice the previous one. */
const STORING_MS = 100;
const STORING_MS_MAX = 60_000;
/** The pause after which a page that is still not stored is reported. A replica that was behind has caught up. */
const IGNORED_MS = 64 * STORING_MS;
/** The time after which the position is saved again. A crash costs the work of that time. */
const SAVE_AGAIN_MS = 30_000;
/** The time by which a replica of the stream may be behind its acknowledgements. */
const REPLICA_MS = 1_000;
const SCRUB_AGAIN_MS = 86_400_000;
/** The work of the scrub after each sweep. It stops at whichever limit it reaches first. */
const SCRUBBED_PAGES = 16;
const SCRUBBED_NAMES = 1_024;
const STORED_NAMES = 65_536;
/** After this many acknowledgements, other members sweep as soon as the home does. Forgotten ones cost lookups. */
const BUSY_ACKNOWLEDGEMENTS = STORED_NAMES / 32;
const NAMES_SHOWN = 20;
/** Once a position names more undecided registers than this, its list is no longer updated. */
const UNDECIDED_MAX = 10_000;

export interface StreamKeeperOptions extends PageCheckParts {
  readonly clock: Clock;
  readonly positions: PositionFile;
  readonly isHome: () => boolean;
}

const NEVER_SAVED = { atMs: Number.NEGATIVE_INFINITY, commit: -1 };

/** Keeps the stream of decisions complete. Every member runs one, so it does not depend on any single journal. */
export class StreamKeeper {
  readonly #options: StreamKeeperOptions;
  readonly #lifetime: Lifetime;
  /** Registers whose decision JetStream has acknowledged recently. They need no lookup. */
  readonly #stored = new RecentNames(STORED_NAMES);
  #lastStored: StoredDecision | undefined;
  /** Whether a sign of a loss was seen that the next sweep has yet to act on. */
  #hasLost = false;
  /** A lost decision that the stream has refused to take back. Further ones are then skipped without a wait. */
  #blocked: string | undefined;
  /** The number of times that acknowledgements may have been missed. */
  #gaps = 0;
  #position = NOWHERE;
  /** The commit before the first value that was larger than NATS carried, and the limit at that time. */
  #tooLarge: { readonly after: number; readonly bytesMax: number } | undefined;
  #saved = NEVER_SAVED;
  /** The store's commits at the previous sweep. A sweep stops there, because later writes may be in progress. */
  #settled = 0;
  /** The part of the journal that the present scrub has yet to compare, and the time at which the next one is due. */
  #scrub = { after: 0, last: 0 };
  #scrubDueMs: number;

  constructor(options: StreamKeeperOptions) {
    this.#options = options;
    this.#lifetime = options.lifetime;
    this.#scrubDueMs = options.clock.now() + SCRUB_AGAIN_MS;
  }

  /** Sweeps until its lifetime ends. */
  async run(): Promise<void> {
    const { positions, isHome, store } = this.#options;
    const position = await positions.read();
    // A position beyond the journal belongs to a newer copy of the store.
    if (position !== undefined && position.commit <= store.commits && position.openAt === position.commit)
      this.#position = position;
    // The store erases a retired witness from the position, and without one a lost tail may go unnoticed.
    if (this.#position.commit > 0 && this.#position.witness === undefined) this.scrubSoon();
    const pauseMs = isHome() ? HOME_PAUSE_MS : OTHERS_PAUSE_MS;
    while (!this.#lifetime.hasEnded) {
      // A failed store stops the member. Any other error may be temporary.
      const isSwept = await this.#sweep().catch(() => false);
      if (!isSwept) this.#distrustAcknowledgements();
      await (isSwept ? this.#pauseUnlessBusy(pauseMs) : this.#lifetime.sleep(LOOK_AGAIN_MS));
    }
  }

  /** Called when the stream has acknowledged the decision of a register, whichever member published it. */
  onStored(name: string, sequence: number): void {
    // JetStream has used this sequence before, so it has lost the message that had it.
    if (sequence <= (this.#lastStored?.sequence ?? 0)) this.#hasLost = true;
    if (sequence > (this.#lastStored?.sequence ?? sequence) + 1) this.#distrustAcknowledgements();
    this.#lastStored = { name, sequence };
    this.#stored.add(name);
  }

  /** Called when the connection to NATS is back. The server may have restarted, with damaged files. */
  onReconnect(): void {
    this.#distrustAcknowledgements();
    this.scrubSoon();
  }

  /** Starts a slow comparison of the whole journal, once the present one has ended. */
  scrubSoon(): void {
    this.#scrubDueMs = Number.NEGATIVE_INFINITY;
  }

  /** Compares one page of the journal with the stream, without relying on earlier acknowledgements. */
  async check({ after, repairs }: StreamCheckRequest): Promise<StreamCheck> {
    const { commits } = this.#options.store;
    const page = new PageCheck(this.#options, repairs);
    const { commit: upTo } = await page.run({ commit: after, undecided: [] }, { last: commits });
    if (repairs && page.isTooLarge) {
      throw new Error('a value is larger than NATS carries, so the stream cannot get it. Raise max_payload.');
    }
    const check = { upTo, commits, lacking: page.missing.size, names: [...page.missing].slice(0, NAMES_SHOWN) };
    return page.blocked.size === 0 ? check : { ...check, isBlocked: true };
  }

  /** Forgets the acknowledgements so far, because some were missed, and those could have revealed a loss. */
  #distrustAcknowledgements(): void {
    this.#gaps += 1;
    this.#stored.clear();
  }

  /**
   * Compares the new part of the journal with the stream, or all of it after a loss.
   * @returns false if there is no stream, or it cannot be judged yet.
   */
  async #sweep(): Promise<boolean> {
    const { store, stream, read } = this.#options;
    const lastSequence = this.#lastSequenceKnown;
    const extent = await stream.look();
    if (extent === undefined) return false;
    const hasNewGaps =
      (extent.holes ?? 0) > (extent.created === this.#position.created ? (this.#position.holes ?? 0) : 0);
    // The others may be removing decisions under a rule that this member lacks, which is no loss.
    if (hasNewGaps && !(await hasAllRules(store, read))) return false;
    if (await this.#isIntact(extent, lastSequence)) {
      this.#position = { ...this.#position, ...extent, commit: this.#resumeAt(this.#position.commit) };
    } else {
      if (extent.created === this.#position.created) stream.report({ type: 'lost' });
      await this.#startOver(extent);
    }
    await this.#reportIfStillBlocked();
    const last = this.#settled;
    this.#settled = store.commits;
    await this.#sweepUpTo(last);
    await this.#savePosition();
    if (extent.holes !== undefined) await this.#scrubSome();
    return true;
  }

  /** Reports damage for as long as it lasts, because the alert ignores a single refusal. */
  async #reportIfStillBlocked(): Promise<void> {
    const { store, stream } = this.#options;
    const name = this.#blocked;
    if (name === undefined || store.retired.covers(name)) return;
    if ((await stream.placeOf(name)) === undefined) stream.report({ type: 'blocked', names: [name] });
  }

  get #lastSequenceKnown(): number {
    return Math.max(this.#position.lastSequence, this.#lastStored?.sequence ?? 0);
  }

  /** Returns whether this is the stream of the position, and shows no sign of a loss. */
  async #isIntact({ created, lastSequence, holes = 0 }: StreamExtent, lastSequenceKnown: number): Promise<boolean> {
    if (this.#hasLost || created !== this.#position.created) return false;
    if (lastSequence < lastSequenceKnown) return false;
    if (holes > (this.#position.holes ?? 0) && this.#options.store.retired.size === 0) return false;
    return await this.#holdsWitness();
  }

  /** Forgets all that is known about the stream, so that the whole journal is compared with it. */
  async #startOver(extent: StreamExtent): Promise<void> {
    this.#stored.clear();
    this.#lastStored = undefined;
    this.#hasLost = false;
    this.#blocked = undefined;
    this.#tooLarge = undefined;
    this.#saved = NEVER_SAVED;
    this.#scrub = { after: 0, last: 0 };
    this.#scrubDueMs = this.#options.clock.now() + SCRUB_AGAIN_MS;
    this.#position = { ...NOWHERE, ...extent };
    // After a crash the old position would look valid again, once other members have refilled the stream.
    await this.#savePosition();
  }

  /** Returns the commit to continue after: an earlier one, if NATS now carries values that were too large. */
  #resumeAt(commit: number): number {
    if (this.#tooLarge === undefined || this.#options.stream.payloadBytesMax <= this.#tooLarge.bytesMax) return commit;
    const { after } = this.#tooLarge;
    this.#tooLarge = undefined;
    return after;
  }

  /** Returns whether the stream still has the witness. Asks twice, because a replica that is behind may answer. */
  async #holdsWitness(): Promise<boolean> {
    const { witness } = this.#position;
    if (witness === undefined || (await this.#holds(witness))) return true;
    const isRetired = () => this.#options.store.retired.covers(witness.name);
    if (!isRetired()) await this.#lifetime.sleep(REPLICA_MS);
    if (!isRetired()) return await this.#holds(witness);
    this.#position = { ...this.#position, witness: undefined };
    this.scrubSoon();
    return true;
  }

  async #holds({ name, sequence, stamp }: StoredDecision): Promise<boolean> {
    const place = await this.#options.stream.placeOf(name);
    return place?.sequence === sequence && (stamp === undefined || place.stamp === stamp);
  }

  async #sweepUpTo(last: number): Promise<void> {
    while (this.#position.commit < last) {
      const next = await this.#fillPage(last);
      if (next === undefined) return;
      // Check the old witness before replacing it, or the new one would hide that it was lost.
      if (!(await this.#holdsWitness())) this.#hasLost = true;
      if (this.#hasLost) return;
      this.#position = next;
      await this.#savePosition();
    }
  }

  /**
   * Publishes what the stream lacks of the next page, until the stream has stored it.
   * @returns the position after the page. Undefined if its lifetime has ended.
   */
  async #fillPage(last: number): Promise<StreamPosition | undefined> {
    const { stream } = this.#options;
    const skipped = new Set<string>();
    for (let pauses = 0, pausedMs = 0; !this.#lifetime.hasEnded; pauses += 1) {
      const { page, compared } = await this.#comparePage(last, skipped);
      if (page.missing.size === 0) return await this.#positionAt(compared, page);
      if (page.blocked.size > 0 && pausedMs >= (this.#blocked === undefined ? IGNORED_MS : STORING_MS)) {
        [this.#blocked] = page.blocked;
        // JetStream has lost these messages but still counts their subjects. They must not hold up later pages.
        for (const name of page.blocked) skipped.add(name);
        stream.report({ type: 'blocked', names: [...page.blocked] });
      } else if (pausedMs >= IGNORED_MS) stream.report({ type: 'ignored' });
      pausedMs = backoffMs(pauses, STORING_MS, STORING_MS_MAX);
      await this.#lifetime.sleep(pausedMs);
    }
    return undefined;
  }

  /** Compares the next page once, and publishes what is missing. Acknowledged decisions are not looked up. */
  async #comparePage(last: number, skipped: ReadonlySet<string>): Promise<{ page: PageCheck; compared: Compared }> {
    const compare = async (isWanted: (name: string) => boolean) => {
      const page = new PageCheck(this.#options, true);
      const { commit, open: undecided } = this.#position;
      const compared = await page.run({ commit, undecided }, { last, isWanted });
      const bytesMax = this.#options.stream.payloadBytesMax;
      if (page.isTooLarge) this.#tooLarge ??= { after: this.#position.commit, bytesMax };
      return { page, compared };
    };
    const gaps = this.#gaps;
    const first = await compare((name) => !this.#stored.has(name) && !skipped.has(name));
    if (first.page.missing.size > 0 || this.#gaps === gaps) return first;
    // The acknowledgements that spared lookups have become doubtful meanwhile.
    return await compare((name) => !skipped.has(name));
  }

  /** Returns the position after a page that the stream has in full. */
  async #positionAt({ commit, undecided }: Compared, { lastHeld }: PageCheck): Promise<StreamPosition> {
    const before = this.#position;
    const ifLive = (one: StoredDecision | undefined) =>
      one && this.#options.store.retired.covers(one.name) ? undefined : one;
    const last = laterOf(ifLive(before.witness), laterOf(ifLive(lastHeld), ifLive(this.#lastStored)));
    const open = undecided.filter((name) => !this.#stored.has(name));
    // An acknowledgement has no stamp, so ask for it. A replica that is behind may not have the message yet.
    const place = last && (await this.#options.stream.placeOf(last.name));
    const witness = last && place?.sequence === last.sequence ? { ...place, ...last } : last;
    const named = before.open.length > UNDECIDED_MAX ? before.open : open;
    return { ...before, commit, witness, open: unretired(this.#options.store, named) };
  }

  /** Compares a few pages that the position already covers, if a scrub is due or in progress. */
  async #scrubSome(): Promise<void> {
    const { clock } = this.#options;
    if (this.#scrub.after >= this.#scrub.last && clock.now() >= this.#scrubDueMs) {
      this.#scrub = { after: 0, last: this.#position.commit };
      this.#scrubDueMs = clock.now() + SCRUB_AGAIN_MS;
    }
    const { last } = this.#scrub;
    for (let pages = 0, lookups = 0; pages < SCRUBBED_PAGES && lookups < SCRUBBED_NAMES; pages += 1) {
      if (this.#scrub.after >= last || this.#hasLost || this.#lifetime.hasEnded) return;
      const page = new PageCheck(this.#options, true);
      const { commit } = await page.run({ commit: this.#scrub.after, undecided: [] }, { last });
      if (page.missing.size > 0) this.#hasLost = true;
      this.#scrub = { after: commit, last };
      lookups += page.lookups;
    }
  }

  async #savePosition(): Promise<void> {
    const { clock, positions } = this.#options;
    const commit = this.#tooLarge?.after ?? this.#position.commit;
    const { atMs, commit: savedCommit } = this.#saved;
    if (this.#hasLost || commit === savedCommit || clock.now() - atMs < SAVE_AGAIN_MS) return;
    this.#saved = { atMs: clock.now(), commit };
    await positions.write({ ...this.#position, lastSequence: this.#lastSequenceKnown, commit, openAt: commit });
  }

  async #pauseUnlessBusy(forMs: number): Promise<void> {
    const before = this.#lastStored?.sequence ?? 0;
    for (let pausedMs = 0; pausedMs < forMs; pausedMs += HOME_PAUSE_MS) {
      await this.#lifetime.sleep(HOME_PAUSE_MS);
      if ((this.#lastStored?.sequence ?? 0) - before >= BUSY_ACKNOWLEDGEMENTS) return;
    }
  }
}
