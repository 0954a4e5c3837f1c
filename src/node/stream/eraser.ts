import type { StreamErasure } from '../../common/contract/decisions-stream.ts';
import type { Clock, Store } from '../../common/ports.ts';
import type { ErasableStream } from '../../common/stream-ports.ts';
import { asError } from '../../common/thrown.ts';
import type { Lifetime } from '../../common/timing/lifetime.ts';
import { backoffMs, pauseAfter } from '../../common/timing/pauses.ts';
import { broken } from '../../protocol/invariant.ts';
import { decodeEntry, entriesAfter } from '../../protocol/retirement-log.ts';
import { Deleter } from './deleter.ts';
import { OverwriteRecord, type OverwritesFile } from './overwrite-record.ts';
import type { Turn } from './removal.ts';
import { StreamIndex } from './stream-index.ts';
import { walk } from './walk.ts';

/*
 * The member that takes the writes removes retired decisions from the stream. It learns the name at each sequence from
 * JetStream's acknowledgements, and reads the sequences whose acknowledgement it has missed: all of them after a start.
 *
 * Removing can hold up the stream, so it gets only a share of the time.
 */

/** Unlinking has to keep up with the writes, and new decisions wait for one batch of it at most. */
const REMOVING_PERCENT = { unlink: 80, overwrite: 50 } as const;
/** The pause after a batch of messages was read: at most 12,800 a second. */
const READ_PAUSE_MS = 20;
const IDLE_PAUSE_MS = 1_000;
const BUSY_PAUSE_MS = 100;
/** The longest pause after a failure. Each is twice the previous one. NATS logs each request that it denies. */
const FAILED_PAUSE_MS_MAX = 30_000;
/** The time after which one kind of work gives the others a turn. */
const TURN_MS = 2_000;

export interface StreamEraserOptions {
  readonly store: Pick<Store, 'retired' | 'loadForCopy'>;
  readonly stream: ErasableStream;
  readonly overwrites: OverwritesFile;
  readonly clock: Clock;
  readonly lifetime: Lifetime;
  readonly isLeader: () => boolean;
  /** Called when more messages are gone than this member has removed. They may be lost. */
  readonly onUnexplainedGaps: () => void;
}

/** Removes the decisions of retired registers from the stream. */
export class StreamEraser {
  readonly #options: StreamEraserOptions;
  readonly #lifetime: Lifetime;
  readonly #overwrites: OverwriteRecord;
  #deleter: Deleter;
  #index: StreamIndex | undefined;
  /** Identifies the stream that this member erases. Undefined if it erases none. */
  #created: string | undefined;
  #lastAcknowledged = 0;
  /** The number of sequences without a message that are accounted for. */
  #holes = 0;
  #problem: string | undefined;

  constructor(options: StreamEraserOptions) {
    this.#options = options;
    this.#lifetime = options.lifetime;
    this.#overwrites = new OverwriteRecord(options.overwrites);
    this.#deleter = new Deleter(options.clock);
    // A turn ends when its index is no longer valid.
    this.#lifetime.onEnd(() => this.forget());
  }

  /** The number of entries of the log of retirement that are done. Undefined unless this member has a stream to erase. */
  get erasedEntries(): number | undefined {
    if (this.#created === undefined || !this.#options.isLeader()) return undefined;
    return this.#index?.erasedEntries ?? 0;
  }

  /** Erases until its lifetime ends. */
  async run(): Promise<void> {
    for (let failures = 0; !this.#lifetime.hasEnded;) {
      try {
        const isBusy = await this.#step();
        this.#problem = undefined;
        failures = 0;
        await this.#lifetime.sleep(isBusy ? BUSY_PAUSE_MS : IDLE_PAUSE_MS);
      } catch (error) {
        this.#problem = asError(error).message;
        // Too many requests at once may have caused the failure, so the batches start small again.
        this.#deleter = new Deleter(this.#options.clock);
        failures += 1;
        await this.#lifetime.sleep(backoffMs(failures, IDLE_PAUSE_MS, FAILED_PAUSE_MS_MAX));
      }
    }
  }

  /** Called when the stream has acknowledged the decision of a register, whichever member published it. */
  onStored(name: string, sequence: number): void {
    if (sequence <= this.#lastAcknowledged) this.forget();
    this.#lastAcknowledged = sequence;
    // A decision can arrive after its rule was done, and the index does not know which rule that was.
    if (this.#index?.rules.covers(name)) this.#index.sortedEntries = 0;
    this.#index?.add(name, sequence);
  }

  /** Forgets which name is at which sequence, because the stream may have lost its tail and reused the sequences. */
  forget(): void {
    if (this.#index !== undefined) this.#index.isValid = false;
    this.#index = undefined;
  }

  /** Reports how far this member has erased the stream, and what may be left. Undefined if there is no stream. */
  async erasure(): Promise<StreamErasure | undefined> {
    const { stream } = this.#options;
    const extent = await stream.inspect();
    if (extent === undefined) return undefined;
    const { created, storage } = extent;
    const erasedEntries = (created === this.#created && this.erasedEntries) || 0;
    const copies = await stream.copies();
    const erasure = { deniesPurge: storage.deniesDelete, erasedEntries, problem: this.#problem, storage, copies };
    return (await this.#overwrites.hasUnconfirmed(created)) ? { ...erasure, hasUnconfirmed: true } : erasure;
  }

  /** Does some of the work. Returns whether more is left. */
  async #step(): Promise<boolean> {
    const canErase = await this.#look();
    const index = this.#index;
    if (!canErase || index === undefined) return false;
    // Marks may move faster than their messages go. Finish these rules first, so that there is progress to report.
    if (index.sortedEntries === index.rules.entries) await this.#takeRules(index);
    if (!index.hasNews) return false;
    const isRead = await this.#readUnread(this.#beginTurn(index));
    if (isRead) await this.#deleter.removePassed(this.#beginTurn(index));
    if (isRead && index.reachedRuns().length === 0) index.sortedEntries = index.rules.entries;
    await this.#deleter.removeMatching(this.#beginTurn(index));
    if (!isRead || index.patterns.size > 0 || index.reachedRuns().length > 0) return true;
    index.hasNews = index.unread.length > 0 || index.sortedEntries < index.rules.entries;
    return index.rules.entries < this.#options.store.retired.entries;
  }

  /** Brings the index up to the end of the stream. Returns false if this member need not erase, or cannot. */
  async #look(): Promise<boolean> {
    const { store, isLeader, onUnexplainedGaps } = this.#options;
    const known = this.#index?.last ?? 0;
    const extent = store.retired.size > 0 && isLeader() ? await this.#inspect() : undefined;
    if (extent === undefined || extent.created !== this.#created || extent.lastSequence < known) this.forget();
    this.#created = extent?.created;
    if (extent === undefined) return false;
    const { holes = 0, lastSequence, storage } = extent;
    if (holes > this.#holes) onUnexplainedGaps();
    this.#holes = holes;
    if (storage.deniesDelete || this.#lifetime.hasEnded) return false;
    this.#index ??= new StreamIndex(store.retired);
    this.#index.reach(lastSequence);
    return true;
  }

  async #inspect(): ReturnType<ErasableStream['inspect']> {
    try {
      return await this.#options.stream.inspect();
    } catch (error) {
      // A stream that stays away may lose its tail unnoticed. One failure is usually a change of its leader.
      if (this.#problem !== undefined) this.forget();
      throw error;
    }
  }

  async #takeRules(index: StreamIndex): Promise<void> {
    const { store } = this.#options;
    const names = entriesAfter(index.rules.entries, store.retired.entries);
    if (names.length === 0) return;
    const states = await store.loadForCopy(names);
    const rules = names.flatMap((name) =>
      decodeEntry(states.get(name)?.accepted?.proposal.value ?? broken(`${name} is applied, but not saved`)),
    );
    index.apply(rules, names.length);
  }

  /** Reads messages that the index lacks. Returns whether it has reached the end of the stream. */
  async #readUnread({ stream, index, isOver }: Turn): Promise<boolean> {
    for await (const messages of walk((from) => stream.nextFrom(from, '>'), index.unread)) {
      for (const { name, sequence } of messages) index.add(name, sequence);
      if (isOver()) return false;
      await this.#lifetime.sleep(READ_PAUSE_MS);
    }
    // Any rest is removed, unless a new leader is behind. It stays unread until a later message tells which.
    return true;
  }

  #beginTurn(index: StreamIndex): Turn {
    const { stream, clock } = this.#options;
    const endMs = clock.now() + TURN_MS;
    const created = this.#created ?? '';
    return {
      stream,
      index,
      isOver: () => clock.now() > endMs || !index.isValid,
      isCurrent: async () => {
        const known = index.last;
        const extent = await stream.inspect();
        if (extent === undefined || extent.created !== this.#created || extent.lastSequence < known) this.forget();
        return index.isValid;
      },
      remove: async (how, request, roundTripMs = 0) => {
        const startedMs = clock.now();
        const removed = await request();
        this.#holes += removed;
        const busyMs = Math.max(0, clock.now() - startedMs - roundTripMs);
        await this.#lifetime.sleep(pauseAfter(busyMs, REMOVING_PERCENT[how]));
        return busyMs;
      },
      overwriteAll: (sequences, overwrite) => this.#overwrites.overwriteAll(created, sequences, overwrite),
    };
  }
}
