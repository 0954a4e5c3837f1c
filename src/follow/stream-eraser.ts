import type { StreamErasure } from '../contract/decisions-stream.ts';
import { asError } from '../contract/thrown.ts';
import type { Clock, ErasableStream, Store } from '../ports.ts';
import { broken } from '../protocol/invariant.ts';
import { decodeEntry, entriesAfter } from '../protocol/retirement-log.ts';
import { isPassed, isReached, type Run, StreamIndex } from './stream-index.ts';
import type { StoredDecision } from './stream-sweep.ts';
import { walk } from './stream-walk.ts';

/*
 * The member that takes the writes purges retired decisions from the stream. It learns the name at each sequence from
 * JetStream's acknowledgements, and reads the sequences whose acknowledgement it has missed: all of them after a start.
 *
 * There are two kinds of purge, and neither can match a live decision:
 *
 * - Everything below a name with a mark, up to the first message there that is not retired. This is the fast way.
 * - A pattern that matches retired names only. This is for whole names, and for the messages after that first one.
 *
 * A purge can hold up the stream, so each is followed by a pause in proportion to its duration.
 */

const IDLE_PAUSE_MS = 1_000;
const BUSY_PAUSE_MS = 100;
/** The pause after a failure. NATS logs each request that it denies. */
const FAILED_PAUSE_MS = 30_000;
/** The pause after a batch of messages was read: at most 12,800 a second. */
const READ_PAUSE_MS = 20;
/** The time by which a replica of the stream may be behind its acknowledgements. */
const REPLICA_MS = 1_000;
const PAUSE_PER_PURGE_TIME = 2;
/** The time after which reading, or purging patterns, gives the other work a turn. */
const TURN_MS = 2_000;
/** The number of waiting patterns at which no more are looked for. */
const PATTERNS_MAX = 4_096;

export interface StreamEraserOptions {
  readonly store: Pick<Store, 'retired' | 'load'>;
  readonly stream: ErasableStream;
  readonly clock: Clock;
  readonly isInCharge: () => boolean;
  /** Called when more messages are gone than this member has purged. They may be lost. */
  readonly onUnexplainedGaps: () => void;
}

/** Removes the decisions of retired registers from the stream. */
export class StreamEraser {
  readonly #options: StreamEraserOptions;
  #index: StreamIndex | undefined;
  #created = '';
  #lastAcknowledged = 0;
  /** The number of sequences without a message that are accounted for. */
  #holes = 0;
  #erasedEntries = 0;
  #problem: string | undefined;
  #isOver = false;
  #endPause: () => void = () => undefined;

  constructor(options: StreamEraserOptions) {
    this.#options = options;
  }

  /** Erases until `stop` is called. */
  async run(): Promise<void> {
    while (!this.#isOver) {
      try {
        const isBusy = await this.#step();
        this.#problem = undefined;
        await this.#pause(isBusy ? BUSY_PAUSE_MS : IDLE_PAUSE_MS);
      } catch (error) {
        this.#problem = asError(error).message;
        await this.#pause(FAILED_PAUSE_MS);
      }
    }
  }

  stop(): void {
    this.#isOver = true;
    this.forget();
    this.#endPause();
  }

  /** Called when the stream has acknowledged the decision of a register, whichever member published it. */
  onStored(name: string, sequence: number): void {
    if (sequence <= this.#lastAcknowledged) this.forget();
    this.#lastAcknowledged = sequence;
    this.#index?.add(name, sequence);
  }

  /** Forgets which name is at which sequence, because the stream may have lost its tail and reused the sequences. */
  forget(): void {
    this.#index = undefined;
    this.#erasedEntries = 0;
  }

  /** Reports how far this member has erased the stream. Undefined if there is no stream. */
  async erasure(): Promise<StreamErasure | undefined> {
    const extent = await this.#options.stream.inspect();
    if (extent === undefined) return undefined;
    const erasedEntries = extent.created === this.#created ? this.#erasedEntries : 0;
    return { deniesPurge: extent.deniesPurge, erasedEntries, problem: this.#problem };
  }

  /** Does some of the work. Returns whether more is left. */
  async #step(): Promise<boolean> {
    const index = await this.#currentIndex();
    if (index === undefined) return false;
    // Marks may move faster than their messages go. Finish these rules first, so that there is progress to report.
    if (this.#erasedEntries === index.rules.entries) await this.#takeRules(index);
    if (!index.hasNews) return false;
    const isRead = await this.#readUnread(index);
    for (const scope of index.scopes) await this.#purgePassed(index, scope);
    for (const scope of isRead ? index.scopes : []) await this.#sortOutReached(index, scope);
    await this.#purgePatterns(index);
    const hasRetired = (scope: string) => index.runsOf(scope).some((run) => isReached(scope, run, index.rules));
    if (!isRead || index !== this.#index || index.patterns.size > 0 || index.scopes.some(hasRetired)) return true;
    this.#erasedEntries = index.rules.entries;
    index.hasNews = index.unread.length > 0;
    return false;
  }

  /** Returns the index of the stream as it is now. Undefined if this member has nothing to erase, or cannot. */
  async #currentIndex(): Promise<StreamIndex | undefined> {
    const { store, stream, isInCharge, onUnexplainedGaps } = this.#options;
    const known = this.#index?.last ?? 0;
    const extent = store.retired.size > 0 && isInCharge() ? await stream.inspect() : undefined;
    if (extent?.created !== this.#created || extent.lastSequence < known) this.forget();
    if (extent === undefined) return undefined;
    const { created, holes = 0, lastSequence, deniesPurge } = extent;
    if (holes > this.#holes) onUnexplainedGaps();
    this.#holes = holes;
    this.#created = created;
    if (deniesPurge || this.#isOver) return undefined;
    this.#index ??= new StreamIndex(store.retired);
    this.#index.reach(lastSequence);
    return this.#index;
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
  async #readUnread(index: StreamIndex): Promise<boolean> {
    const isTurnOver = this.#beginTurn(index);
    for (let range = index.unread[0]; range !== undefined; range = index.unread[0]) {
      for await (const messages of this.#walk(range.from, range.to)) {
        for (const { name, sequence } of messages) {
          if (sequence <= range.to) index.add(name, sequence);
          range.from = sequence + 1;
        }
        if (isTurnOver()) return false;
        await this.#pause(READ_PAUSE_MS);
      }
      // Either the rest is purged, or a replica is behind. The range stays unread until a later message tells which.
      if (range.from <= range.to) return true;
      index.unread.shift();
    }
    return true;
  }

  /** Purges the first runs of a scope, as far as its marks have passed them entirely. */
  async #purgePassed(index: StreamIndex, scope: string): Promise<void> {
    const { retired } = this.#options.store;
    const runs = index.runsOf(scope);
    const end = runs.findIndex((run) => !isRead(index, run) || !isPassed(scope, run, retired));
    const passed = runs.slice(0, end === -1 ? undefined : end).map((run) => ({ run, count: run.count }));
    const last = passed.at(-1)?.run.last;
    if (last === undefined) return;
    await this.#purgeUpTo(index, scope, last);
    for (const { run, count } of passed) if (run.count === count) index.trim(scope, run, retired);
  }

  /** Reads the runs that have retired messages, but could not be purged as a whole. */
  async #sortOutReached(index: StreamIndex, scope: string): Promise<void> {
    for (const [at, run] of index.runsOf(scope).entries()) {
      if (index !== this.#index || index.patterns.size >= PATTERNS_MAX) return;
      if (isReached(scope, run, index.rules)) await this.#sortOut(index, scope, run, at === 0 && isRead(index, run));
    }
  }

  /** @param isFirst whether the scope has no live message before the run. */
  async #sortOut(index: StreamIndex, scope: string, run: Run, isFirst: boolean): Promise<void> {
    const { first, last, count } = run;
    let all = await this.#readAll(first, last);
    if ((all.at(-1)?.sequence ?? 0) < last) {
      await this.#pause(REPLICA_MS);
      all = await this.#readAll(first, last);
    }
    const messages = all.filter(({ name, sequence }) => sequence <= last && name.startsWith(`${scope}.`));
    const live = isFirst ? messages.findIndex(({ name }) => !index.rules.covers(name)) : 0;
    const leading = messages.splice(0, live === -1 ? messages.length : live).at(-1);
    if (leading !== undefined) await this.#purgeUpTo(index, scope, leading.sequence);
    for (const { name } of messages) if (index.rules.covers(name)) index.addPatternOf(name);
    if (run.count === count) index.trim(scope, run, index.rules);
    await this.#pause(READ_PAUSE_MS);
  }

  async #readAll(from: number, to: number): Promise<readonly StoredDecision[]> {
    const messages: StoredDecision[] = [];
    for await (const some of this.#walk(from, to)) messages.push(...some);
    return messages;
  }

  async #purgePatterns(index: StreamIndex): Promise<void> {
    const isTurnOver = this.#beginTurn(index);
    for (const pattern of index.patterns) {
      if (isTurnOver()) return;
      // A late message that arrives during the purge adds the pattern again.
      index.patterns.delete(pattern);
      await this.#purge(pattern).catch((error: unknown) => {
        index.patterns.add(pattern);
        throw error;
      });
    }
  }

  /** Purges a scope up to a sequence, unless the sequences may have another meaning by now. */
  async #purgeUpTo(index: StreamIndex, scope: string, last: number): Promise<void> {
    const extent = await this.#options.stream.inspect();
    if (extent?.created !== this.#created || extent.lastSequence < last) this.forget();
    if (index === this.#index) await this.#purge(`${scope}.>`, last + 1);
  }

  async #purge(pattern: string, before?: number): Promise<void> {
    const { stream, clock } = this.#options;
    const startedMs = clock.now();
    const purged = await stream.purge(pattern, before);
    this.#holes += purged;
    await this.#pause(PAUSE_PER_PURGE_TIME * (clock.now() - startedMs));
  }

  #walk(from: number, to: number): AsyncIterable<readonly StoredDecision[]> {
    return walk((sequence) => this.#options.stream.nextFrom(sequence), from, to);
  }

  #beginTurn(index: StreamIndex): () => boolean {
    const { clock } = this.#options;
    const endMs = clock.now() + TURN_MS;
    return () => clock.now() > endMs || index !== this.#index;
  }

  /** Waits, unless the eraser is stopped. */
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

/** Returns whether the index knows every message up to the end of a run. */
function isRead({ unread }: StreamIndex, { last }: Run): boolean {
  return last < (unread[0]?.from ?? Number.POSITIVE_INFINITY);
}
