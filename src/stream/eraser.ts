import type { StreamErasure } from '../contract/decisions-stream.ts';
import { asError } from '../contract/thrown.ts';
import type { Clock, ErasableStream, Store } from '../ports.ts';
import { broken } from '../protocol/invariant.ts';
import { decodeEntry, entriesAfter } from '../protocol/retirement-log.ts';
import type { Lifetime } from '../timing/lifetime.ts';
import { pauseAfter } from '../timing/share.ts';
import { PURGER } from './purger.ts';
import { DELETER, READ_PAUSE_MS, type Remover, type Turn } from './removal.ts';
import { isReached, StreamIndex } from './stream-index.ts';
import { walk } from './walk.ts';

/*
 * The member that takes the writes removes retired decisions from the stream. It learns the name at each sequence from
 * JetStream's acknowledgements, and reads the sequences whose acknowledgement it has missed: all of them after a start.
 *
 * Removing can hold up the stream, so it gets only a share of the time.
 */

const REMOVING_PERCENT = 50;
const IDLE_PAUSE_MS = 1_000;
const BUSY_PAUSE_MS = 100;
/** The pause after a failure. NATS logs each request that it denies. */
const FAILED_PAUSE_MS = 30_000;
/** The time after which one kind of work gives the others a turn. */
const TURN_MS = 2_000;

const REMOVERS = { delete: DELETER, purge: PURGER } as const;

export interface StreamEraserOptions {
  readonly store: Pick<Store, 'retired' | 'load'>;
  readonly stream: ErasableStream;
  readonly clock: Clock;
  readonly lifetime: Lifetime;
  readonly isInCharge: () => boolean;
  /** Called when more messages are gone than this member has removed. They may be lost. */
  readonly onUnexplainedGaps: () => void;
}

/** Removes the decisions of retired registers from the stream. */
export class StreamEraser {
  readonly #options: StreamEraserOptions;
  readonly #lifetime: Lifetime;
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
    // A turn ends when its index is no longer valid.
    this.#lifetime.onEnd(() => this.forget());
  }

  /** The number of entries of the log of retirement that are done. Undefined unless this member has a stream to erase. */
  get erasedEntries(): number | undefined {
    if (this.#created === undefined || !this.#options.isInCharge()) return undefined;
    return this.#index?.erasedEntries ?? 0;
  }

  /** Erases until its lifetime ends. */
  async run(): Promise<void> {
    while (!this.#lifetime.hasEnded) {
      try {
        const isBusy = await this.#step();
        this.#problem = undefined;
        await this.#lifetime.sleep(isBusy ? BUSY_PAUSE_MS : IDLE_PAUSE_MS);
      } catch (error) {
        this.#problem = asError(error).message;
        await this.#lifetime.sleep(FAILED_PAUSE_MS);
      }
    }
  }

  /** Called when the stream has acknowledged the decision of a register, whichever member published it. */
  onStored(name: string, sequence: number): void {
    if (sequence <= this.#lastAcknowledged) this.forget();
    this.#lastAcknowledged = sequence;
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
    return { deniesPurge: storage.removal === 'none', erasedEntries, problem: this.#problem, storage, copies };
  }

  /** Does some of the work. Returns whether more is left. */
  async #step(): Promise<boolean> {
    const remover = await this.#look();
    const index = this.#index;
    if (remover === undefined || index === undefined) return false;
    // Marks may move faster than their messages go. Finish these rules first, so that there is progress to report.
    if (index.sortedEntries === index.rules.entries) await this.#takeRules(index);
    if (!index.hasNews) return false;
    const isRead = await this.#readUnread(this.#beginTurn(index));
    for (const scope of isRead ? index.scopes : []) await remover.removePassed(this.#beginTurn(index), scope);
    const hasRetired = (scope: string) => index.runsOf(scope).some((run) => isReached(scope, run, index.rules));
    if (isRead && !index.scopes.some(hasRetired)) index.sortedEntries = index.rules.entries;
    await this.#removePatterns(this.#beginTurn(index), remover);
    if (!isRead || index.patterns.size > 0 || index.scopes.some(hasRetired)) return true;
    index.hasNews = index.unread.length > 0 || index.sortedEntries < index.rules.entries;
    return false;
  }

  /** Brings the index up to the end of the stream. Returns how to erase; undefined if this member need not, or cannot. */
  async #look(): Promise<Remover | undefined> {
    const { store, stream, isInCharge, onUnexplainedGaps } = this.#options;
    const known = this.#index?.last ?? 0;
    const extent = store.retired.size > 0 && isInCharge() ? await stream.inspect() : undefined;
    if (extent === undefined || extent.created !== this.#created || extent.lastSequence < known) this.forget();
    this.#created = extent?.created;
    if (extent === undefined) return undefined;
    const { holes = 0, lastSequence, storage } = extent;
    if (holes > this.#holes) onUnexplainedGaps();
    this.#holes = holes;
    if (storage.removal === 'none' || this.#lifetime.hasEnded) return undefined;
    this.#index ??= new StreamIndex(store.retired);
    this.#index.reach(lastSequence);
    return REMOVERS[storage.removal];
  }

  async #takeRules(index: StreamIndex): Promise<void> {
    const { store } = this.#options;
    const names = entriesAfter(index.rules.entries, store.retired.entries);
    if (names.length === 0) return;
    const states = await store.load(names);
    const rules = names.flatMap((name) =>
      decodeEntry(states.get(name)?.accepted?.proposal.value ?? broken(`${name} is applied, but not saved`)),
    );
    index.apply(rules, names.length);
  }

  /** Reads messages that the index lacks. Returns whether it has reached the end of the stream. */
  async #readUnread({ stream, index, isOver }: Turn): Promise<boolean> {
    for (let range = index.unread[0]; range !== undefined; range = index.unread[0]) {
      for await (const messages of walk((from) => stream.nextFrom(from, '>'), range.from, range.to)) {
        for (const { name, sequence } of messages) {
          if (sequence <= range.to) index.add(name, sequence);
          range.from = sequence + 1;
        }
        if (isOver()) return false;
        await this.#lifetime.sleep(READ_PAUSE_MS);
      }
      // The rest is removed, unless a new leader is behind. The range stays unread until a later message tells which.
      if (range.from <= range.to) return true;
      index.unread.shift();
    }
    return true;
  }

  /** Works on the patterns in rotation, so that a large one does not hold up a small one. */
  async #removePatterns(turn: Turn, remover: Remover): Promise<void> {
    const { patterns } = turn.index;
    for (const [pattern, waiting] of [...patterns]) {
      if (turn.isOver()) return;
      const { arrivals } = waiting;
      const isEmpty = await remover.removeMatching(turn, pattern);
      patterns.delete(pattern);
      if (!isEmpty || waiting.arrivals > arrivals) patterns.set(pattern, waiting);
    }
  }

  #beginTurn(index: StreamIndex): Turn {
    const { stream, clock } = this.#options;
    const endMs = clock.now() + TURN_MS;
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
      remove: async (request) => {
        const startedMs = clock.now();
        const removed = await request();
        this.#holes += removed;
        await this.#lifetime.sleep(pauseAfter(clock.now() - startedMs, REMOVING_PERCENT));
      },
      pause: (forMs) => this.#lifetime.sleep(forMs),
    };
  }
}
