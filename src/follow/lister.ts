import { JOURNAL_START, type JournalPosition, type PulledRegister } from '../contract/journal.ts';
import { matcherOf } from '../contract/names.ts';
import {
  type Listed,
  type ListRequest,
  type ListResult,
  type ReadResult,
  type Refused,
  refused,
} from '../contract/outcomes.ts';
import type { FindInStream } from '../ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import { isMarked } from '../protocol/catch-up.ts';
import { NO_EPOCH, type Replica } from '../protocol/epochs.ts';
import type { PeerRecord } from '../protocol/membership.ts';
import { isOfEpochs, registerOfEpoch } from '../protocol/register.ts';
import type { CatchUpParts } from './catch-up.ts';
import { copyByReads, copyMarked, type QuorumRead, type Target } from './copy.ts';
import { Follower } from './follower.ts';
import type { FollowerContext } from './peer-journal.ts';
import { countsIn, followedBy, GoneError, offerAt, type Source } from './source.ts';

interface ListContext extends FollowerContext {
  readonly settings: { readonly operationTimeoutMs: number; readonly phaseTimeoutMs: number };
  readonly findInStream?: FindInStream | undefined;
}

type SurveyParts = Pick<CatchUpParts, 'up' | 'sourceOf'> &
  Pick<Target, 'take'> & {
    readonly read: QuorumRead;
    /** Returns the epoch whose members this store knows. */
    readonly epoch: () => number;
  };

/**
 * Completes the journal of this member with every decided register. It reads the journals of a majority, from the
 * last known position of each to its present end.
 */
export class Survey {
  readonly #context: ListContext;
  readonly #parts: SurveyParts;
  /** The last survey, and the one that waits for its end. */
  #last: Promise<boolean> = Promise.resolve(true);
  #next: Promise<boolean> | undefined;

  constructor(context: ListContext, parts: SurveyParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /**
   * Starts a survey. Calls during a survey share the next one, because a decision may have been made meanwhile.
   * @returns whether the journal has every register that was decided before the call. If not, too few members
   * answered in time.
   */
  run(): Promise<boolean> {
    const begin = () => {
      this.#next = undefined;
      this.#last = this.#run();
      return this.#last;
    };
    this.#next ??= this.#last.then(begin, begin);
    return this.#next;
  }

  async #run(): Promise<boolean> {
    const { clock, settings, store, rules } = this.#context;
    const { members, epoch: votesIn } = store.identity;
    const epoch = this.#parts.epoch();
    const choice = registerOfEpoch(epoch + 1);
    const own = store.find([choice]) ?? (await store.load([choice]));
    if (epoch === NO_EPOCH) return false;
    // A learner does not count towards the majority.
    let missing = rules.journalsToList(members.length) - (rules.countsForList(epoch, votesIn, own.get(choice)) ? 1 : 0);
    if (missing <= 0) return true;
    const endMs = clock.now() + settings.operationTimeoutMs;
    return new Promise((resolve, reject) => {
      const goThrough = async ([member, { storeId }]: [MemberId, PeerRecord]) => {
        if (!(await this.#goThrough({ member, storeId }, epoch, endMs))) return;
        missing -= 1;
        if (missing === 0) resolve(true);
      };
      Promise.all(Array.from(this.#parts.up(), goThrough)).then(() => resolve(false), reject);
    });
  }

  /**
   * Reads the journal of a store to its end.
   * @returns whether that was possible in time, and the journal counts.
   */
  async #goThrough(replica: Replica, epoch: number, endMs: number): Promise<boolean> {
    const { store, clock, rules } = this.#context;
    const { sourceOf, take, read } = this.#parts;
    const source = sourceOf(replica);
    // A vote is enough to put a register into the journal. The list reads it, if it matches.
    const lacking = async (names: readonly string[]) => {
      if (clock.now() >= endMs) throw new GoneError(replica.member);
      const own = await store.load(names);
      return names.filter((name) => (own.get(name)?.accepted ?? null) === null);
    };
    const follower = new Follower(source, {
      after: { commit: followedBy(store, replica), skip: 0 },
      target: { lacking, take },
      read,
      rules,
    });
    try {
      for await (const _ of follower.pages());
      return await countsIn(epoch, source, rules);
    } catch (cause) {
      if (cause instanceof GoneError) return false;
      throw cause;
    }
  }
}

/** The time for a page. A page with few matching registers is shorter then. */
const PAGE_MS = 250;
/** The number of pages in progress. */
const PAGES_MAX = 16;
/** An upper bound for the bytes around a name, and around a value with its ballot and operation. */
const NAME_AROUND_BYTES = 16;
const VALUE_AROUND_BYTES = 256;
/** The number of commits that show whether a pattern matches few registers. A journal that short is read at once. */
const SAMPLED_COMMITS = 64;
/** The number of the stream's registers that are looked up at once, and the time for their page. */
const LOOKED_UP_MAX = 256;
const STREAM_PAGE_MS = 750;
/** The time for which lists do without the stream after it took longer, so that a client's next attempt is answered. */
const STREAM_PAUSE_MS = 10_000;

export interface ListerParts {
  readonly sourceOf: (replica: Replica) => Source;
  /** See `Survey.run`. */
  readonly survey: () => Promise<boolean>;
  readonly read: QuorumRead;
}

/** The position of a page, in the journal of the member that began the list. */
interface ListCursor extends Replica {
  readonly position: JournalPosition;
  /** The number of matching registers after that position that were already listed. */
  readonly passed: number;
  /** The end of the journal when the list began. */
  readonly last: number;
}

/** Lists the decided registers. All pages come from the journal of the first member, which has every one of them. */
export class Lister {
  readonly #context: ListContext;
  readonly #parts: ListerParts;
  #pages = 0;
  #streamAgainMs = Number.NEGATIVE_INFINITY;

  constructor(context: ListContext, parts: ListerParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /**
   * Lists every register that was decided before the first page was asked for, page by page. A register may come
   * twice.
   */
  async list(request: ListRequest): Promise<ListResult> {
    if (this.#pages >= PAGES_MAX) return BUSY;
    this.#pages += 1;
    try {
      const place = request.after === undefined ? await this.#begin() : placeIn(request.after);
      if ('outcome' in place) return place;
      const found = request.after === undefined ? await this.#tryStream(request, place) : undefined;
      return found ?? (await this.#page(request, place));
    } catch (cause) {
      if (cause instanceof GoneError) return GONE;
      throw cause;
    } finally {
      this.#pages -= 1;
    }
  }

  async #begin(): Promise<ListCursor | Refused> {
    const { store } = this.#context;
    if (!(await this.#parts.survey())) return BEHIND;
    const { member, storeId } = store.identity;
    return { member, storeId, position: JOURNAL_START, passed: 0, last: store.commits };
  }

  /** Returns the first page by the stream of decisions, if that is possible in time. */
  async #tryStream(request: ListRequest, place: ListCursor): Promise<ListResult | undefined> {
    const { clock, findInStream } = this.#context;
    if (findInStream === undefined || clock.now() < this.#streamAgainMs) return undefined;
    const timeUp = new Promise<'slow'>((resolve) => clock.setTimeout(() => resolve('slow'), STREAM_PAGE_MS));
    const page = await Promise.race([this.#pageFromStream(request, place), timeUp]);
    if (page !== 'slow') return page;
    this.#streamAgainMs = clock.now() + STREAM_PAUSE_MS;
    return undefined;
  }

  /**
   * Lists the part of the journal that the stream of decisions covers, by JetStream's index of subjects. The stream
   * only supplies names: anybody may have published there.
   * @returns undefined if the journal must be read instead: for one, if the registers do not fit into one page.
   */
  async #pageFromStream(request: ListRequest, place: ListCursor): Promise<ListResult | undefined> {
    const { clock, rules, findInStream } = this.#context;
    const { pattern, withValues, bytesMax } = request;
    const source = this.#parts.sourceOf(place);
    const found = await findInStream?.(pattern, bytesMax / NAME_AROUND_BYTES, () => this.#isNarrow(request, place));
    if (found === undefined) return undefined;
    const registers: Listed[] = [];
    let room = bytesMax;
    const page: Target = {
      lacking: (names) => names,
      take: (decides) => {
        for (const { name, decision } of decides) {
          registers.push({ name, decision: withValues ? decision : undefined });
          room -= bytesOf({ name, decision }, withValues);
        }
      },
    };
    for (let from = 0; from < found.names.length; from += LOOKED_UP_MAX) {
      const { unmarked } = await copyMarked(
        offerAt(source, found.names.slice(from, from + LOOKED_UP_MAX)),
        page,
        rules,
      );
      const { failed } = await copyByReads(unmarked, page, this.#parts.read);
      if (failed.size > 0 || room < 0 || clock.now() < this.#streamAgainMs) return undefined;
    }
    const { commit } = found;
    return listed(registers, commit >= place.last ? undefined : { ...place, position: { commit, skip: 0 } });
  }

  /**
   * Returns whether a pattern seems to match few registers of a long journal. JetStream collects all matching subjects
   * in memory before it answers, so it must not be asked for millions.
   */
  async #isNarrow({ pattern, bytesMax }: ListRequest, { last }: ListCursor): Promise<boolean> {
    if (last <= SAMPLED_COMMITS) return false;
    const commits = Array.from({ length: SAMPLED_COMMITS }, (_, at) => Math.floor((at * last) / SAMPLED_COMMITS));
    const matches = matcherOf(pattern);
    const counts: number[] = [];
    for (const commit of commits) {
      const { names } = await this.#context.store.savedAfter(commit, commit + 1);
      counts.push(names.filter(matches).length);
    }
    // One commit with matches may be chance.
    const sampled = counts.reduce((sum, count) => sum + count) - Math.max(...counts);
    return (sampled * last) / SAMPLED_COMMITS <= bytesMax / NAME_AROUND_BYTES;
  }

  async #page(request: ListRequest, from: ListCursor): Promise<ListResult> {
    const { clock } = this.#context;
    const endMs = clock.now() + PAGE_MS;
    const registers: Listed[] = [];
    let room = request.bytesMax;
    let place: ListCursor | undefined = from;
    while (place !== undefined && (place === from || clock.now() < endMs)) {
      const part: Part | undefined = await this.#part(request, place);
      if (part === undefined) return UNREAD;
      for (const [at, one] of part.registers) {
        room -= bytesOf(one, request.withValues);
        if (room < 0 && registers.length > 0) return listed(registers, { ...place, passed: at });
        registers.push(one);
      }
      place = part.next;
    }
    return listed(registers, place);
  }

  /**
   * Finds the matching registers in a page of the journal. Returns undefined if no majority answered for a register.
   */
  async #part({ pattern, withValues }: ListRequest, place: ListCursor): Promise<Part | undefined> {
    const { position, passed, last } = place;
    const source = this.#parts.sourceOf(place);
    const matches = matcherOf(pattern);
    const isWanted = (name: string) => !isOfEpochs(name) && matches(name);
    const page = await source({ type: 'pull', after: position, withProposals: withValues }, { isWanted });
    // An old copy of the store has replaced it.
    if (page.sender.commits < last) throw new GoneError(place.member);
    const all = page.registers.filter(({ name }) => isWanted(name));
    const left = all.slice(passed);
    const results = await Promise.all(left.map((register) => this.#result(register)));
    const registers: [number, Listed][] = [];
    for (const [index, { name }] of left.entries()) {
      const result = results[index];
      if (result?.outcome === 'decided') registers.push([passed + index, { name, decision: result.decision }]);
      else if (result?.outcome !== 'empty') return undefined;
    }
    // A peer sends all registers, so its page has fewer matching ones than a page of this member's journal.
    const next = { ...place, position: page.next, passed: Math.max(0, passed - all.length) };
    return { registers, next: page.next.commit >= last ? undefined : next };
  }

  /** Reads a register that the journal does not know to be decided. */
  #result(register: PulledRegister): ListedRead | Promise<ListedRead> {
    if (isMarked(register)) return { outcome: 'decided', decision: register.accepted ?? undefined };
    return new Promise((done) => this.#parts.read(register.name, done));
  }
}

type ListedRead = ReadResult | { readonly outcome: 'decided'; readonly decision: undefined } | undefined;

/** The matching registers in a page of the journal. */
interface Part {
  /** Each with its number among the matching ones. */
  readonly registers: readonly (readonly [number, Listed])[];
  /** Undefined at the end. */
  readonly next: ListCursor | undefined;
}

function listed(registers: readonly Listed[], next: ListCursor | undefined): ListResult {
  return { outcome: 'listed', registers, after: next && formatPlace(next) };
}

function bytesOf({ name, decision }: Listed, withValues: boolean): number {
  const bytes = name.length + NAME_AROUND_BYTES;
  // A value that is not JSON is sent as base64.
  const valueBytes = Math.ceil((4 * (decision?.proposal.value.length ?? 0)) / 3);
  return withValues ? bytes + VALUE_AROUND_BYTES + valueBytes : bytes;
}

function formatPlace({ member, storeId, position, passed, last }: ListCursor): string {
  return [member, storeId, position.commit, position.skip, passed, last].join('/');
}

const PLACE = /^([A-Za-z0-9_-]{1,32})\/([\x20-\x7e]{1,128})\/(\d{1,15})\/(\d{1,15})\/(\d{1,15})\/(\d{1,15})$/;

function placeIn(after: string): ListCursor | Refused {
  const [, member, storeId, ...numbers] = PLACE.exec(after) ?? [];
  if (member === undefined || storeId === undefined) return NO_PLACE;
  const [commit = 0, skip = 0, passed = 0, last = 0] = numbers.map(Number);
  return { member, storeId, position: { commit, skip }, passed, last };
}

const NO_PLACE = refused(400, 'The field "after" is ill-formed. Send the "after" of the previous page unchanged.');
const GONE = refused(
  410,
  'The member that began this list does not answer, and no other member can continue it. Begin again, without "after".',
);
const BUSY = refused(
  429,
  'This member has reached its limit of lists in progress. Send the same request after a pause.',
);
const BEHIND = refused(
  503,
  'This member could not find out in time whether it has every register. Send the same request again.',
);
const UNREAD = refused(
  503,
  'No majority of the members answered in time, so some registers could not be read. Send the same request again.',
);
