import { JOURNAL_START, type JournalPosition, type PulledRegister } from '../contract/journal.ts';
import { matcherOf } from '../contract/names.ts';
import type { Listed, ListRequest, ListResult, ReadResult, Refused } from '../contract/outcomes.ts';
import type { Clock, Store } from '../ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import { isOfEpochs, NO_EPOCH, type Replica } from '../protocol/epochs.ts';
import type { PeerRecord } from '../protocol/membership.ts';
import type { Decide } from '../protocol/messages.ts';
import type { Rules } from '../protocol/rules.ts';
import { GoneError, heldAt, pagesOf, type Source } from './source.ts';

interface SurveyContext {
  readonly store: Store;
  readonly clock: Clock;
  readonly rules: Rules;
  readonly settings: { readonly operationTimeoutMs: number };
}

export interface SurveyParts {
  /** Returns the peers that are up. */
  readonly up: () => ReadonlyMap<MemberId, PeerRecord>;
  readonly sourceOf: (replica: Replica) => Source;
  /** Saves decisions. Resolves once they are on disk. */
  readonly take: (decides: readonly Decide[]) => Promise<void>;
  readonly read: (name: string, done: (result: ReadResult | undefined) => void) => void;
}

/**
 * Completes the journal of this member with every decided register. It reads the journals of a majority, from the
 * last known position of each to its present end.
 */
export class Survey {
  readonly #context: SurveyContext;
  readonly #parts: SurveyParts;
  /** The last survey, and the one that waits for its end. */
  #last: Promise<boolean> = Promise.resolve(true);
  #next: Promise<boolean> | undefined;

  constructor(context: SurveyContext, parts: SurveyParts) {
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

  #run(): Promise<boolean> {
    const { clock, settings, store, rules } = this.#context;
    const { members, epoch } = store.identity;
    // A learner does not count towards the majority.
    let missing = rules.journalsToList(members.length) - (epoch === NO_EPOCH ? 0 : 1);
    if (missing <= 0) return Promise.resolve(true);
    const endMs = clock.now() + settings.operationTimeoutMs;
    return new Promise((resolve, reject) => {
      const goThrough = async ([member, { storeId }]: [MemberId, PeerRecord]) => {
        if (!(await this.#goThrough({ member, storeId }, endMs))) return;
        missing -= 1;
        if (missing === 0) resolve(true);
      };
      Promise.all(Array.from(this.#parts.up(), goThrough)).then(() => resolve(false), reject);
    });
  }

  /**
   * Reads the journal of a store to its end.
   * @returns whether that was possible in time.
   */
  async #goThrough(replica: Replica, endMs: number): Promise<boolean> {
    const { store, clock } = this.#context;
    const followed = store.followed.get(replica.member);
    const commit = followed?.storeId === replica.storeId ? followed.commit : 0;
    const source = this.#parts.sourceOf(replica);
    try {
      for await (const { registers } of pagesOf(source, { commit, skip: 0 })) {
        const names = registers.map(({ name }) => name).filter((name) => !isOfEpochs(name));
        if (clock.now() >= endMs || !(await this.#takeLacking(source, names))) return false;
      }
      return true;
    } catch (cause) {
      if (cause instanceof GoneError) return false;
      throw cause;
    }
  }

  /**
   * Saves the decisions of registers that the journal of this member lacks.
   * @returns whether the outcome of each is known.
   */
  async #takeLacking(source: Source, names: readonly string[]): Promise<boolean> {
    const { store, rules } = this.#context;
    const own = await store.load(names);
    const lacking = names.filter((name) => (own.get(name)?.accepted ?? null) === null);
    if (lacking.length === 0) return true;
    const held = await heldAt(source, lacking);
    const find = (name: string): ReadResult | Promise<ReadResult | undefined> => {
      const decision = rules.decisionIn(held.get(name));
      if (decision !== null) return { outcome: 'decided', decision };
      return new Promise((done) => this.#parts.read(name, done));
    };
    const results = await Promise.all(lacking.map(find));
    const decides: Decide[] = [];
    for (const [at, name] of lacking.entries()) {
      const result = results[at];
      if (result?.outcome === 'decided') decides.push({ type: 'decide', name, decision: result.decision });
      else if (result?.outcome !== 'empty') return false;
    }
    if (decides.length > 0) await this.#parts.take(decides);
    return true;
  }
}

/** The time for a page. A page with few matching registers is shorter then. */
const PAGE_MS = 250;
/** The number of pages in progress. */
const PAGES_MAX = 16;
/** An upper bound for the bytes around a name, and around a value with its ballot and operation. */
const NAME_AROUND_BYTES = 16;
const VALUE_AROUND_BYTES = 256;

interface ListerContext {
  readonly store: Store;
  readonly clock: Clock;
}

export interface ListerParts {
  readonly sourceOf: (replica: Replica) => Source;
  /** See `Survey.run`. */
  readonly survey: () => Promise<boolean>;
  readonly read: (name: string, done: (result: ReadResult | undefined) => void) => void;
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
  readonly #context: ListerContext;
  readonly #parts: ListerParts;
  #pages = 0;

  constructor(context: ListerContext, parts: ListerParts) {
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
      return 'outcome' in place ? place : await this.#page(request, place);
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
    const page = await source({ type: 'pull', after: position, withProposals: withValues }, isWanted);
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
    // A peer sends all registers, and so fewer matching ones than a page of the own journal.
    const next = { ...place, position: page.next, passed: Math.max(0, passed - all.length) };
    return { registers, next: page.next.commit >= last ? undefined : next };
  }

  /** Reads a register that the journal does not know to be decided. */
  #result({ name, accepted, decided }: PulledRegister): ListedRead | Promise<ListedRead> {
    if (decided) return { outcome: 'decided', decision: accepted ?? undefined };
    return new Promise((done) => this.#parts.read(name, done));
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

function refused(code: number, error: string): Refused {
  return { outcome: 'refused', code, error };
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
