import type { StreamCheck, StreamCheckRequest } from '../contract/decisions-stream.ts';
import { matcherOf, RecentNames } from '../contract/names.ts';
import type { Clock, DecisionsStream, FindInStream, Store, StreamExtent } from '../ports.ts';
import type { Decide } from '../protocol/messages.ts';
import type { QuorumRead, Target } from './copy.ts';
import { Follower } from './follower.ts';
import type { PageFilter, Source } from './source.ts';

/** The registers that are looked up or published at once, and the pause after them: at most 12,800 a second. */
const AT_ONCE = 256;
const PAUSE_MS = 20;

export interface SweepParts {
  readonly store: Pick<Store, 'commits'>;
  /** The journal of that store. */
  readonly source: Source;
  readonly stream: DecisionsStream;
  readonly clock: Clock;
  readonly read: QuorumRead;
}

/** A decision in the stream, and its sequence. */
export interface StoredDecision {
  readonly name: string;
  readonly sequence: number;
  /** Distinguishes it from the same decision that was lost, and stored again at the same sequence. */
  readonly stamp?: string;
}

type Compared = Pick<StreamPosition, 'commit' | 'open'>;

/** Returns the decision with the higher sequence. */
function laterOf<One extends StoredDecision | undefined>(one: One, other: One): One {
  return (one?.sequence ?? 0) < (other?.sequence ?? 0) ? other : one;
}

/**
 * Copies one page of the journal to the stream. The page is complete once nothing is missing, so the caller repeats it
 * after a repair, and needs no acknowledgements.
 */
class Sweep implements Target {
  /** The decided registers that the stream lacked. After a repair, those that were published. */
  readonly missing = new Set<string>();
  /** The last decision among those that the stream had. */
  lastHeld: StoredDecision | undefined;
  /** Whether a value was skipped because it is larger than NATS carries at present. */
  isTooLarge = false;
  readonly #parts: SweepParts;
  readonly #repairs: boolean;

  /** @param repairs whether to publish the decisions that the stream lacks. */
  constructor(parts: SweepParts, repairs: boolean) {
    this.#parts = parts;
    this.#repairs = repairs;
  }

  /**
   * Compares the page after a position.
   * @returns the position after it.
   * @throws if the stream or a register gave no answer. The page can be repeated.
   */
  async run({ commit, open }: Compared, filter: PageFilter): Promise<Compared> {
    const options = {
      after: { commit, skip: 0 },
      open,
      target: this,
      read: this.#read,
      reads: AT_ONCE,
      withProposals: true,
    };
    const follower = new Follower(this.#parts.source, options);
    do {
      if (!(await follower.step(filter))) throw new Error('Some registers of the journal could not be read.');
    } while (!follower.isBetweenCommits);
    return { commit: follower.commit, open: follower.open };
  }

  async lacking(names: readonly string[]): Promise<readonly string[]> {
    const { stream } = this.#parts;
    const lacking: string[] = [];
    for (let from = 0; from < names.length; from += AT_ONCE) {
      if (from > 0) await this.#pause();
      const some = names.slice(from, from + AT_ONCE);
      const places = await Promise.all(some.map((name) => stream.placeOf(name)));
      this.lastHeld = some.map((name, at) => places[at] && { name, ...places[at] }).reduce(laterOf, this.lastHeld);
      lacking.push(...some.filter((_, at) => places[at] === undefined));
    }
    return lacking;
  }

  async take(decides: readonly Decide[]): Promise<void> {
    for (const [at, { name, decision }] of decides.entries()) {
      if (!this.#repairs || this.#parts.stream.publish(name, decision)) this.missing.add(name);
      else this.isTooLarge = true;
      if (this.#repairs && (at + 1) % AT_ONCE === 0) await this.#pause();
    }
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#parts.clock.setTimeout(resolve, PAUSE_MS));
  }

  /** Leaves a register open if its value is larger than NATS carries between members: they cannot settle it. */
  readonly #read: QuorumRead = (name, done) =>
    this.#parts.read(name, (result) => {
      const isTooLarge = result !== undefined && 'heldBytes' in result;
      this.isTooLarge ||= isTooLarge;
      done(isTooLarge ? { outcome: 'empty' } : result);
    });
}

/** The pause between two sweeps. Other members let the home publish its own decisions first. */
const HOME_PAUSE_MS = 1_000;
const OTHERS_PAUSE_MS = 5_000;
/** The pause after a request that found no stream, or got no answer. */
const LOOK_AGAIN_MS = 5_000;
/** The first and the longest pause for JetStream to store a published page. */
const STORING_MS = 100;
const STORING_MS_MAX = 60_000;
/** The time after which the position is saved again. A crash costs the work of that time. */
const SAVE_AGAIN_MS = 30_000;
/** The time by which a replica of the stream may be behind its acknowledgements. */
const REPLICA_MS = 1_000;
const STORED_NAMES = 65_536;
const NAMES_SHOWN = 20;
/** The most open registers that a position names. With more, lists do not use the stream. */
const OPEN_MAX = 10_000;

/** The position up to which the journal was compared with a stream: every decided register up to `commit` is in it. */
export interface StreamPosition extends StreamExtent {
  readonly commit: number;
  /**
   * The last of all these decisions in the stream. A stream can only lose its end, so while it has this one at its
   * place, it has the others too.
   */
  readonly witness?: StoredDecision | undefined;
  /**
   * The registers up to `commit` that were open when they were compared. Their decision may take no commit, so the
   * journal does not show it.
   */
  readonly open: readonly string[];
  /** The `commit` at which `open` was saved. Earlier releases move the one without the other. */
  readonly openAt?: number;
}

/** Keeps the position for the next start. Losing it costs work, never a decision. */
export interface PositionFile {
  read(): Promise<StreamPosition | undefined>;
  write(position: StreamPosition): Promise<void>;
}

export interface StreamKeeperOptions extends SweepParts {
  readonly positions: PositionFile;
  readonly isHome: () => boolean;
}

const NOWHERE: StreamPosition = { created: '', lastSequence: 0, commit: 0, open: [] };
const NEVER_SAVED = { atMs: Number.NEGATIVE_INFINITY, commit: -1 };

/**
 * Keeps the stream of decisions complete. The journal is the outbox: this compares it with the stream behind the
 * writes, and publishes each missing decision. Every decision is in the journals of a quorum, so it outlives any
 * member.
 */
export class StreamKeeper {
  readonly #options: StreamKeeperOptions;
  /** Registers whose decision the stream has acknowledged to all members. */
  readonly #stored = new RecentNames(STORED_NAMES);
  #lastStored: StoredDecision | undefined;
  #hasLost = false;
  /** The number of times that it began again, because the stream had lost messages. */
  #losses = 0;
  /** The number of times that it may have missed acknowledgements. */
  #gaps = 0;
  #position = NOWHERE;
  /** The position of the first value that was larger than NATS carried, and the limit at that time. */
  #tooLarge: { readonly after: number; readonly bytesMax: number } | undefined;
  #saved = NEVER_SAVED;
  /** The commits at the last sweep. Their writes have ended since, or need a read. */
  #settled = 0;
  #isOver = false;
  #endPause: () => void = () => undefined;

  constructor(options: StreamKeeperOptions) {
    this.#options = options;
  }

  /** Sweeps until `stop` is called. */
  async run(): Promise<void> {
    const { positions, isHome, store } = this.#options;
    const position = await positions.read();
    // An older copy of the store may have been restored.
    if (position !== undefined && position.commit <= store.commits && position.openAt === position.commit)
      this.#position = position;
    const pauseMs = isHome() ? HOME_PAUSE_MS : OTHERS_PAUSE_MS;
    while (!this.#isOver) {
      // A failed store stops the member. Any other error may be temporary.
      const isSwept = await this.#sweep().catch(() => false);
      if (!isSwept) this.onGap();
      await this.#pause(isSwept ? pauseMs : LOOK_AGAIN_MS);
    }
  }

  stop(): void {
    this.#isOver = true;
    this.#endPause();
  }

  /** Called when the stream has acknowledged the decision of a register, whichever member published it. */
  onStored(name: string, sequence: number): void {
    // JetStream has used this sequence before, so it has lost the message that had it.
    if (sequence <= (this.#lastStored?.sequence ?? 0)) this.#hasLost = true;
    if (sequence > (this.#lastStored?.sequence ?? sequence) + 1) this.onGap();
    this.#lastStored = { name, sequence };
    this.#stored.add(name);
  }

  /** Called when acknowledgements may have been missed. They could have shown that earlier ones no longer hold. */
  onGap(): void {
    this.#gaps += 1;
    this.#stored.clear();
  }

  /** Compares one page of the journal with the stream, without relying on earlier acknowledgements. */
  async check({ after, repairs }: StreamCheckRequest): Promise<StreamCheck> {
    const { commits } = this.#options.store;
    const sweep = new Sweep(this.#options, repairs);
    const { commit: upTo } = await sweep.run({ commit: after, open: [] }, { last: commits });
    return { upTo, commits, lacking: sweep.missing.size, names: [...sweep.missing].slice(0, NAMES_SHOWN) };
  }

  /** See `FindInStream`. */
  readonly find: FindInStream = async (pattern, namesMax, isWorthIt) => {
    const { stream } = this.#options;
    const { created, witness, open } = this.#position;
    const commit = this.#tooLarge?.after ?? this.#position.commit;
    const losses = this.#losses;
    if (witness?.stamp === undefined || open.length > OPEN_MAX) return undefined;
    if (!(await isWorthIt())) return undefined;
    const ask = async () => {
      const found = await stream.find(pattern, namesMax);
      if (found?.created !== created || found.lastSequence < witness.sequence) return undefined;
      if (!(await this.#holds(witness)) || this.#hasLost || this.#losses !== losses) return undefined;
      return { commit, names: [...new Set([...found.names, ...open.filter(matcherOf(pattern))])] };
    };
    return await ask().catch(() => undefined);
  };

  /**
   * Compares the new part of the journal with the stream.
   * @returns false if there is no stream.
   */
  async #sweep(): Promise<boolean> {
    const { store, stream } = this.#options;
    const { created, lastSequence, commit } = this.#position;
    const known = Math.max(lastSequence, this.#lastStored?.sequence ?? 0);
    const extent = await stream.look();
    if (extent === undefined) return false;
    const isAsLong = !this.#hasLost && extent.created === created && extent.lastSequence >= known;
    const isWhole = isAsLong && (await this.#holdsWitness());
    if (!isWhole) this.#forget();
    this.#position = isWhole
      ? { ...this.#position, ...extent, commit: this.#resumeAt(commit) }
      : { ...NOWHERE, ...extent };
    // A start after a crash must not trust the old position once the stream has grown again.
    if (!isWhole) await this.#savePosition();
    const last = this.#settled;
    this.#settled = store.commits;
    await this.#sweepUpTo(last);
    await this.#savePosition();
    return true;
  }

  /** Returns to values that were too large, once NATS carries more. */
  #resumeAt(commit: number): number {
    if (this.#tooLarge === undefined || this.#options.stream.payloadBytesMax <= this.#tooLarge.bytesMax) return commit;
    const { after } = this.#tooLarge;
    this.#tooLarge = undefined;
    return after;
  }

  /** Forgets the acknowledgements of another stream, or of messages that were lost. */
  #forget(): void {
    this.#losses += 1;
    this.#stored.clear();
    this.#lastStored = undefined;
    this.#hasLost = false;
    this.#tooLarge = undefined;
    this.#saved = NEVER_SAVED;
  }

  /** Returns whether the stream still has the decisions that the position covers. */
  async #holdsWitness(): Promise<boolean> {
    const { witness } = this.#position;
    if (witness === undefined || (await this.#holds(witness))) return true;
    await this.#pause(REPLICA_MS);
    return await this.#holds(witness);
  }

  async #holds({ name, sequence, stamp }: StoredDecision): Promise<boolean> {
    const place = await this.#options.stream.placeOf(name);
    return place?.sequence === sequence && (stamp === undefined || place.stamp === stamp);
  }

  async #sweepUpTo(last: number): Promise<void> {
    let storingMs = STORING_MS;
    while (this.#position.commit < last && !this.#isOver) {
      const gaps = this.#gaps;
      let next = await this.#sweepPage({ last, isWanted: (name) => !this.#stored.has(name) });
      if (next !== undefined && this.#gaps !== gaps) next = await this.#sweepPage({ last });
      if (next === undefined) {
        // The next comparison shows whether the stream has stored them.
        await this.#pause(storingMs);
        storingMs = Math.min(storingMs * 2, STORING_MS_MAX);
        continue;
      }
      // A later witness must not hide that an earlier one was lost.
      if (!(await this.#holdsWitness())) this.#hasLost = true;
      if (this.#hasLost) return;
      this.#position = next;
      await this.#savePosition();
      storingMs = STORING_MS;
    }
  }

  /** Returns the position after the next page. Undefined if the stream lacked decisions, which are published now. */
  async #sweepPage(filter: PageFilter): Promise<StreamPosition | undefined> {
    const before = this.#position;
    const sweep = new Sweep(this.#options, true);
    const { commit, open: unsettled } = await sweep.run(before, filter);
    if (sweep.isTooLarge) this.#tooLarge ??= { after: before.commit, bytesMax: this.#options.stream.payloadBytesMax };
    if (sweep.missing.size > 0) return undefined;
    const last = laterOf(before.witness, laterOf(sweep.lastHeld, this.#lastStored));
    const open = unsettled.filter((name) => !this.#stored.has(name));
    // An acknowledgement has no stamp. A replica that is behind may not know it yet.
    const place = last && (await this.#options.stream.placeOf(last.name));
    const witness = last && place?.sequence === last.sequence ? { ...place, ...last } : last;
    return { ...before, commit, witness, open: before.open.length > OPEN_MAX ? before.open : open };
  }

  async #savePosition(): Promise<void> {
    const { clock, positions } = this.#options;
    const commit = this.#tooLarge?.after ?? this.#position.commit;
    const { atMs, commit: savedCommit } = this.#saved;
    if (this.#hasLost || commit === savedCommit || clock.now() - atMs < SAVE_AGAIN_MS) return;
    this.#saved = { atMs: clock.now(), commit };
    const lastSequence = Math.max(this.#position.lastSequence, this.#lastStored?.sequence ?? 0);
    await positions.write({ ...this.#position, lastSequence, commit, openAt: commit });
  }

  #pause(forMs: number): Promise<void> {
    const { clock } = this.#options;
    return new Promise((resolve) => {
      const timer = clock.setTimeout(resolve, this.#isOver ? 0 : forMs);
      this.#endPause = () => {
        clock.clearTimeout(timer);
        resolve();
      };
    });
  }
}
