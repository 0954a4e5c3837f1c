import { DamagedBlockError } from '../../../common/contract/damaged-block.ts';
import { cursorOf, nameInCursor } from '../../../common/contract/list-cursor.ts';
import { problemWithName } from '../../../common/contract/names.ts';
import {
  type Listed,
  type ListRequest,
  type ListResult,
  type ReadResult,
  type Refused,
  refused,
} from '../../../common/contract/outcomes.ts';
import { matcherOf } from '../../../common/contract/patterns.ts';
import { isRetired } from '../../../common/contract/retirement.ts';
import type { Clock, NamePage, NameRange, Store } from '../../../common/ports.ts';
import { isOfSystem } from '../../../protocol/register.ts';
import type { QuorumRead } from '../copy.ts';
import type { ReadWindow } from '../read-window.ts';
import type { ListBarrier } from './list-barrier.ts';

/** The time for a page once the barrier is passed. A page that takes longer is cut short. */
const PAGE_MS = 250;
/** The most pages in progress. */
const PAGES_MAX = 16;
/** The most times that a page is taken while rules of retirement arrive. */
const TAKES_MAX = 3;
/** An upper bound for the bytes around a name, and around a value with its ballot and operation. */
const NAME_AROUND_BYTES = 16;
const VALUE_AROUND_BYTES = 256;
/** The length of a short name, for guessing how many fit into a page. */
const SHORT_NAME_BYTES = 16;
/** The most registers that are read at once, with values and without. */
const VALUES_READ_MAX = 64;
const NAMES_READ_MAX = 512;

interface ListerParts {
  readonly store: Pick<Store, 'damage' | 'loadForCopy' | 'namesAfter' | 'retired'>;
  readonly clock: Clock;
  readonly barrier: Pick<ListBarrier, 'wait'>;
  readonly read: QuorumRead;
  readonly window: ReadWindow;
}

type Candidate = NamePage['names'][number];

/** All decided registers of a range up to and including the name `next`, which is undefined at the end. */
interface Page {
  readonly registers: readonly Listed[];
  readonly next: string | undefined;
}

/**
 * Lists decided registers in the order of their names. Each page stands alone: it passes the barrier, takes the next
 * names from the store's index, and reads those that are not known to be decided. So any member can continue a list.
 */
export class Lister {
  readonly #parts: ListerParts;
  #pages = 0;
  /** The number of reads that have met a rule which the store did not have when they began. */
  #retiredReads = 0;

  constructor(parts: ListerParts) {
    this.#parts = parts;
  }

  /** Returns the next page. It has every register of its range that was decided before the call. */
  async list(request: ListRequest): Promise<ListResult> {
    const after = nameInCursor(request.after ?? '');
    const problem = after === '' ? undefined : problemWithName(after);
    if (problem !== undefined) return refused(400, `The field "after" is not a name. ${problem}`);
    if (this.#pages >= PAGES_MAX) return BUSY;
    this.#pages += 1;
    try {
      const page = await this.#steadyPage(request, after);
      if ('outcome' in page) return page;
      const { registers, next } = page;
      return { outcome: 'listed', registers, after: next === undefined ? undefined : cursorOf(next) };
    } catch (cause) {
      if (cause instanceof DamagedBlockError) return DAMAGED;
      throw cause;
    } finally {
      this.#pages -= 1;
    }
  }

  /**
   * Takes the last page of a list again if a rule has arrived meanwhile. It would lack both the registers that the rule
   * retires and those that were written to replace them. Each take is a valid page, so if rules keep arriving, the
   * fullest one is returned.
   */
  async #steadyPage(request: ListRequest, after: string): Promise<Page | Refused> {
    const rulesMet = () => this.#parts.store.retired.entries + this.#retiredReads;
    let fullest: Page = { registers: [], next: undefined };
    for (let takes = 0; takes < TAKES_MAX; takes += 1) {
      const before = rulesMet();
      const page = await this.#page(request, after);
      if ('outcome' in page || page.next !== undefined || rulesMet() === before) return page;
      if (page.registers.length >= fullest.registers.length) fullest = page;
    }
    return fullest;
  }

  async #page(request: ListRequest, after: string): Promise<Page | Refused> {
    const { store, clock, barrier } = this.#parts;
    const barrierResult = await barrier.wait();
    if (barrierResult.type === 'no-majority') return NO_MAJORITY;
    if (barrierResult.type === 'copying') return { registers: [], next: after };
    const { pattern, withValues, bytesMax, limit = Number.POSITIVE_INFINITY } = request;
    const fitting = bytesMax / (SHORT_NAME_BYTES + NAME_AROUND_BYTES + (withValues ? VALUE_AROUND_BYTES : 0));
    const count = Math.max(1, Math.min(limit, Math.floor(fitting)));
    const endMs = clock.now() + PAGE_MS;
    for (let range = { pattern, after, count }; ;) {
      const found = await store.namesAfter(range);
      if (found.problem !== undefined) return withoutIndex(found.problem);
      const page = await this.#decidedAmong(withUndecided(found, barrierResult.undecided, range), request, endMs);
      if (page === undefined) return UNREAD;
      if (page.registers.length > 0 || page.next === undefined || clock.now() >= endMs) return page;
      range = { ...range, after: page.next };
    }
  }

  /**
   * Keeps the decided registers, until the page is full, its time is up, or a read fails. The next page begins with the
   * failed reads, and makes fewer of them at once. Undefined if the first ones fail.
   */
  async #decidedAmong({ names, next }: NamePage, request: ListRequest, endMs: number): Promise<Page | undefined> {
    const { withValues, limit } = request;
    const stepMax = withValues ? VALUES_READ_MAX : NAMES_READ_MAX;
    const registers: Listed[] = [];
    let room = request.bytesMax;
    let soFar: Page | undefined;
    for (let from = 0; from < names.length;) {
      if (soFar !== undefined && this.#parts.clock.now() >= endMs) return soFar;
      const some = within(this.#parts.window.room, names.slice(from, from + stepMax));
      const decided = await this.#readUnknown(some, withValues);
      if (decided === undefined) return soFar;
      for (const register of decided) {
        room -= bytesOf(register);
        const isFull = registers.length === limit || (room < 0 && registers.length > 0);
        if (isFull) return { registers, next: registers.at(-1)?.name };
        registers.push(register);
      }
      from += some.length;
      soFar = { registers, next: some.at(-1)?.name };
    }
    return { registers, next };
  }

  /** Reads the registers whose value or state is not known, and leaves out empty and retired ones. Undefined if a read failed. */
  async #readUnknown(candidates: readonly Candidate[], withValues: boolean): Promise<Listed[] | undefined> {
    const { store } = this.#parts;
    const names = candidates.filter(({ name }) => !store.retired.covers(name));
    const unknown = names.filter(({ isDecided }) => withValues || !isDecided);
    // A read that needs a damaged block stops the member, and a list comes to every block.
    if (store.damage !== undefined) await store.loadForCopy(unknown.map(({ name }) => name));
    const read = ({ name }: Candidate) =>
      new Promise<[string, ReadResult | undefined]>((resolve) => {
        this.#parts.read(name, (result) => resolve([name, result]));
      });
    const readAll = async () => {
      const answers = await Promise.all(unknown.map(read));
      return answers.every(([, result]) => isAnswered(result)) ? new Map(answers) : undefined;
    };
    const results = await this.#parts.window.run(unknown.filter(takesRoom).length, readAll, Boolean);
    if (results === undefined) return undefined;
    const decided: Listed[] = [];
    for (const { name } of names) {
      const result = results.get(name);
      if (isRetired(result)) this.#retiredReads += 1;
      if (!results.has(name)) decided.push({ name, decision: undefined });
      else if (result?.outcome === 'decided')
        decided.push({ name, decision: withValues ? result.decision : undefined });
    }
    return decided;
  }
}

/** Returns whether the read of a register takes room in the window. This member's store answers for a decided one. */
function takesRoom({ isDecided }: Candidate): boolean {
  return !isDecided;
}

/** Returns the first candidates, with up to `room` undecided ones among them. */
function within(room: number, candidates: readonly Candidate[]): readonly Candidate[] {
  const firstLeftOut = candidates.filter(takesRoom)[room];
  return firstLeftOut === undefined ? candidates : candidates.slice(0, candidates.indexOf(firstLeftOut));
}

function isAnswered(result: ReadResult | undefined): boolean {
  return result?.outcome === 'decided' || result?.outcome === 'empty' || isRetired(result);
}

/** Adds the names that only peers have to the page whose range they are in. */
function withUndecided(page: NamePage, undecided: readonly string[], { pattern, after }: NameRange): NamePage {
  const { names, next } = page;
  const matches = matcherOf(pattern);
  const isInRange = (name: string) => name > after && (next === undefined || name <= next);
  const added = new Set(undecided.filter((name) => isInRange(name) && matches(name) && !isOfSystem(name)));
  if (added.size === 0) return page;
  for (const { name } of names) added.delete(name);
  const all = [...names, ...Array.from(added, (name) => ({ name, isDecided: false }))];
  return { names: all.sort((a, b) => (a.name < b.name ? -1 : 1)), next };
}

function bytesOf({ name, decision }: Listed): number {
  const bytes = name.length + NAME_AROUND_BYTES;
  // A value that is not JSON is sent as base64.
  return decision ? bytes + VALUE_AROUND_BYTES + Math.ceil((4 * decision.proposal.value.length) / 3) : bytes;
}

function withoutIndex(problem: string): Refused {
  return refused(
    503,
    `This member cannot write its index of names (${problem}). It lists registers again once its disk has room and works.`,
  );
}

const BUSY = refused(
  429,
  'This member has reached its limit of lists in progress. Send the same request after a pause.',
);
const NO_MAJORITY = refused(
  503,
  'This member could not find out in time whether it has every register. Send the same request again.',
);
const DAMAGED = refused(
  503,
  'The store of this member is damaged, so it cannot list these registers. Send the same request again: another member can.',
);
const UNREAD = refused(
  503,
  'The members did not answer in time, so some registers could not be read. Send the same request again.',
);
