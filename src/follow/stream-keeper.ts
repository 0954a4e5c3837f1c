import type { StreamCheck, StreamCheckRequest } from '../contract/decisions-stream.ts';
import type { ReadResult } from '../contract/outcomes.ts';
import type { Clock, DecisionsStream, Store, StreamExtent } from '../ports.ts';
import { decisionIn } from '../protocol/catch-up.ts';
import { isOfEpochs } from '../protocol/epochs.ts';
import type { Decision } from '../protocol/register.ts';

/**
 * The number of registers that are looked up in the stream at once, and the pause after them: at most 12,800 a
 * second.
 */
const AT_ONCE = 256;
const PAUSE_MS = 20;

export interface SweepParts {
  readonly store: Pick<Store, 'savedAfter' | 'load' | 'commits'>;
  readonly stream: DecisionsStream;
  readonly clock: Clock;
  /** Reads a register, as for a client. */
  readonly read: (name: string, done: (result: ReadResult) => void) => void;
}

/** A decision in the stream, and its sequence. */
export interface StoredDecision {
  readonly name: string;
  readonly sequence: number;
}

/** Returns the decision with the higher sequence. */
export function laterOf<One extends StoredDecision | undefined>(one: One, other: One): One {
  return (one?.sequence ?? 0) < (other?.sequence ?? 0) ? other : one;
}

/** A page of the journal that was compared with the stream. */
export interface SweptPage {
  readonly upTo: number;
  /** The decided registers that the stream lacked. After a repair, those that were published. */
  readonly lacking: readonly string[];
  /** The last decision among those that the stream had. */
  readonly lastHeld: StoredDecision | undefined;
  /** Whether a value was skipped because it is larger than NATS carries at present. */
  readonly isTooLarge: boolean;
}

export interface PageOptions {
  /** The commit that the page follows, and the last one that it may include. */
  readonly after: number;
  readonly last: number;
  /** Whether to publish the decisions that the stream lacks. */
  readonly repairs: boolean;
  /** Returns whether the stream is known to have a register. */
  readonly isStored?: (name: string) => boolean;
}

/**
 * Compares a page of the journal with the stream. If the stream lacks a register that this store does not know to be
 * decided, it is read first: its proposal may have been accepted here and never chosen.
 *
 * The page is complete once nothing is lacking, so the caller repeats it after a repair, and needs no
 * acknowledgements.
 * @throws if the stream or a register gave no answer. The page can be repeated.
 */
export async function sweepPage(
  parts: SweepParts,
  { after, last, repairs, isStored }: PageOptions,
): Promise<SweptPage> {
  const { store, stream, clock, read } = parts;
  const page = await store.savedAfter(after, last);
  const names = [...new Set(page.names)].filter((name) => !isStored?.(name) && !isOfEpochs(name));
  const lacking: string[] = [];
  let lastHeld: StoredDecision | undefined;
  let isTooLarge = false;
  for (let from = 0; from < names.length; from += AT_ONCE) {
    if (from > 0) await new Promise((resolve) => clock.setTimeout(resolve, PAUSE_MS));
    const asked = names.slice(from, from + AT_ONCE);
    const held = await stream.sequencesOf(asked);
    lastHeld = [...held].map(([name, sequence]) => ({ name, sequence })).reduce(laterOf, lastHeld);
    const missing = asked.filter((name) => !held.has(name));
    const own = await store.load(missing);
    const find = (name: string): SweptRegister | Promise<SweptRegister> => {
      const decision = decisionIn(own.get(name));
      return decision === null ? decisionOn(name, read) : { name, decision };
    };
    const found = await Promise.all(missing.map(find));
    for (const { name, decision } of found) {
      if (decision === 'none') continue;
      if (decision !== 'too large' && (!repairs || stream.publish(name, decision))) lacking.push(name);
      else isTooLarge = true;
    }
  }
  return { upTo: page.upTo, lacking, lastHeld, isTooLarge };
}

interface SweptRegister {
  readonly name: string;
  readonly decision: Decision | 'none' | 'too large';
}

/** Reads a register. Members cannot settle one whose value is larger than NATS carries between them. */
function decisionOn(name: string, read: SweepParts['read']): Promise<SweptRegister> {
  return new Promise((resolve, reject) => {
    read(name, (result) => {
      if (result.outcome === 'decided') resolve({ name, decision: result.decision });
      else if (result.outcome === 'empty') resolve({ name, decision: 'none' });
      else if ('heldBytes' in result) resolve({ name, decision: 'too large' });
      else reject(new Error(`Register ${name} could not be read (${result.outcome}).`));
    });
  });
}

/** A set of recent names, with between half of the limit and all of it. */
export class RecentNames {
  readonly #halfMax: number;
  #newer = new Set<string>();
  #older: ReadonlySet<string> = new Set();

  constructor(max: number) {
    this.#halfMax = max / 2;
  }

  add(name: string): void {
    if (this.#newer.size >= this.#halfMax) {
      this.#older = this.#newer;
      this.#newer = new Set();
    }
    this.#newer.add(name);
  }

  has(name: string): boolean {
    return this.#newer.has(name) || this.#older.has(name);
  }

  clear(): void {
    this.#newer = new Set();
    this.#older = new Set();
  }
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
const STORED_NAMES_MAX = 131_072;
const NAMES_SHOWN = 20;

/** The position up to which the journal was compared with a stream: every decided register up to `commit` is in it. */
export interface StreamPosition extends StreamExtent {
  readonly commit: number;
  /**
   * The last of all these decisions in the stream. A stream can only lose its end, so while it has this one at its
   * place, it has the others too.
   */
  readonly witness?: StoredDecision | undefined;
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

const NOWHERE: StreamPosition = { created: '', lastSequence: 0, commit: 0 };
const NEVER_SAVED = { atMs: Number.NEGATIVE_INFINITY, commit: -1 };

/**
 * Keeps the stream of decisions complete. The journal is the outbox: this compares it with the stream behind the
 * writes, and publishes each missing decision. Every decision is in the journals of a quorum, so it outlives any
 * member.
 */
export class StreamKeeper {
  readonly #options: StreamKeeperOptions;
  /** Registers whose decision the stream has acknowledged to all members. */
  readonly #stored = new RecentNames(STORED_NAMES_MAX);
  #lastStored: StoredDecision | undefined;
  #hasLost = false;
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
    if (position !== undefined && position.commit <= store.commits) this.#position = position;
    const pauseMs = isHome() ? HOME_PAUSE_MS : OTHERS_PAUSE_MS;
    while (!this.#isOver) {
      // A failed store stops the member. Any other error may be temporary.
      const isSwept = await this.#sweep().catch(() => false);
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
    this.#lastStored = { name, sequence };
    this.#stored.add(name);
  }

  /** Compares one page of the journal with the stream, without relying on earlier acknowledgements. */
  async check({ after, repairs }: StreamCheckRequest): Promise<StreamCheck> {
    const { commits } = this.#options.store;
    const { upTo, lacking } = await sweepPage(this.#options, { after, last: commits, repairs });
    return { upTo, commits, lacking: lacking.length, names: lacking.slice(0, NAMES_SHOWN) };
  }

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
      : { ...extent, commit: 0 };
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
    this.#stored.clear();
    this.#lastStored = undefined;
    this.#hasLost = false;
    this.#tooLarge = undefined;
    this.#saved = NEVER_SAVED;
  }

  /** Returns whether the stream still has the decisions that the position covers. */
  async #holdsWitness(): Promise<boolean> {
    const { witness } = this.#position;
    if (witness === undefined) return true;
    const isHeld = async () =>
      (await this.#options.stream.sequencesOf([witness.name])).get(witness.name) === witness.sequence;
    if (await isHeld()) return true;
    await this.#pause(REPLICA_MS);
    return await isHeld();
  }

  async #sweepUpTo(last: number): Promise<void> {
    const isStored = (name: string) => this.#stored.has(name);
    let storingMs = STORING_MS;
    while (this.#position.commit < last && !this.#isOver) {
      const after = this.#position.commit;
      const { upTo, lacking, lastHeld, isTooLarge } = await sweepPage(this.#options, {
        after,
        last,
        repairs: true,
        isStored,
      });
      if (isTooLarge) this.#tooLarge ??= { after, bytesMax: this.#options.stream.payloadBytesMax };
      if (lacking.length === 0) {
        // A later witness must not hide that an earlier one was lost.
        if (!(await this.#holdsWitness())) this.#hasLost = true;
        if (this.#hasLost) return;
        const witness = laterOf(this.#position.witness, laterOf(lastHeld, this.#lastStored));
        this.#position = { ...this.#position, commit: upTo, witness };
        await this.#savePosition();
        storingMs = STORING_MS;
      } else {
        // The next comparison shows whether the stream has stored them.
        await this.#pause(storingMs);
        storingMs = Math.min(storingMs * 2, STORING_MS_MAX);
      }
    }
  }

  async #savePosition(): Promise<void> {
    const { clock, positions } = this.#options;
    const commit = this.#tooLarge?.after ?? this.#position.commit;
    const { atMs, commit: savedCommit } = this.#saved;
    if (this.#hasLost || commit === savedCommit || clock.now() - atMs < SAVE_AGAIN_MS) return;
    this.#saved = { atMs: clock.now(), commit };
    const lastSequence = Math.max(this.#position.lastSequence, this.#lastStored?.sequence ?? 0);
    await positions.write({ ...this.#position, lastSequence, commit });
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
