import { DamagedBlockError } from '../../common/contract/damaged-block.ts';
import { runbookOf } from '../../common/contract/runbook.ts';
import type { Emit } from '../../common/events.ts';
import {
  checksumOf,
  type JournalPosition,
  PULLED_AROUND_BYTES,
  PULLED_REGISTERS_MAX,
  type Pull,
  type Pulled,
  type PulledRegister,
  pulledBytes,
} from '../../common/formats/journal.ts';
import type { Ports, Respond, Store, Transport } from '../../common/ports.ts';
import type { Lifetime } from '../../common/timing/lifetime.ts';
import { NO_EPOCH, type Replica, UNKNOWN_STORE } from '../../protocol/epochs.ts';
import type { JournalEnd } from '../../protocol/learner.ts';
import type { Credentials } from '../../protocol/membership.ts';
import { PAGE_BYTES_MAX } from './link.ts';
import type { PageFilter } from './source.ts';
import { tablePageOf } from './table-page.ts';

/** The number of registers whose states are loaded at once. */
const LOADED_MAX = 64;
/**
 * A member's page of names covers this many times the values of a page with proposals. Otherwise large values would
 * cost a round trip for every few names.
 */
const NAMES_PAGE_FACTOR = 8;
/** Such a page goes on into further pages of the store if its registers have this size on average. */
const LARGE_BYTES = 4_096;
/** The number of pulls that can wait. Further ones are dropped, and their senders ask again. */
const WAITING_MAX = 16;

interface PagesContext {
  readonly store: Store;
  readonly transport: Pick<Transport, 'payloadBytesMax'>;
  readonly credentials: () => Credentials;
  /** Only a running member has these. */
  readonly wallClock?: () => number;
  readonly knownStream?: Ports['knownStream'];
  readonly emit?: Emit;
  readonly lifetime?: Pick<Lifetime, 'hasEnded'>;
  readonly fail: (cause: unknown) => void;
}

/** Serves the journal of this member, one page at a time. */
export class JournalPages {
  readonly #context: PagesContext;
  readonly #acceptor: { readonly journalEnd: JournalEnd };
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;
  #hasReportedTooOld = false;

  constructor(context: PagesContext, acceptor: { readonly journalEnd: JournalEnd }) {
    this.#context = context;
    this.#acceptor = acceptor;
  }

  /**
   * Answers a peer or a tool, unless the member has ended: its store is about to close. A page that needs a damaged
   * block gets no answer, so its reader takes the copy for failed, and asks another member.
   */
  pull(pull: Pull, respond: Respond): void {
    const { lifetime, fail } = this.#context;
    if (pull.isTooOld) this.#reportTooOld();
    if (pull.isTooOld || this.#waiting >= WAITING_MAX) return;
    this.#waiting += 1;
    this.#last = this.#last.then(async () => {
      try {
        if (!lifetime?.hasEnded) respond(await this.read(pull));
      } catch (cause) {
        if (!lifetime?.hasEnded && !(cause instanceof DamagedBlockError)) fail(cause);
      } finally {
        this.#waiting -= 1;
      }
    });
  }

  /**
   * Reads a page. See `Source`.
   * @throws DamagedBlockError rather than leave a register out.
   */
  async read(pull: Pull, filter: PageFilter = {}): Promise<Pulled> {
    const { store, transport, knownStream } = this.#context;
    const stream = pull.withReplicas ? await knownStream?.() : undefined;
    const page = await this.#read(pull, filter);
    // Counted last: a rule that was applied meanwhile may have taken registers from the page.
    const { entries } = store.retired;
    // Only a page without registers has room for rules.
    const skipped = page.registers.length === 0 ? pull.table : undefined;
    return {
      type: 'pulled',
      sender: this.#context.credentials(),
      ...page,
      ...(entries > 0 && { retirements: entries }),
      ...(skipped !== undefined && { table: tablePageOf(store.retired, skipped, transport.payloadBytesMax) }),
      ...(pull.withReplicas && page.registers.length === 0 && { replicas: replicasOf(store), stream }),
    };
  }

  /** Reports only the first such pull, because a pull names no sender. */
  #reportTooOld(): void {
    if (this.#hasReportedTooOld) return;
    this.#hasReportedTooOld = true;
    const what =
      'A member or a command of a release that is too old asked for the journal, and gets no answer because it would misread it: run it with this release.';
    this.#context.emit?.({ type: 'trouble', what, runbook: runbookOf('other-version') });
  }

  async #read(pull: Pull, filter: PageFilter): Promise<Pick<Pulled, 'next' | 'end' | 'registers'>> {
    const page = new Page(pull, this.#context.transport.payloadBytesMax);
    let next = await this.#fill(page, pull, filter);
    if (next === undefined)
      return { next: { commit: pull.names === undefined ? pull.after.commit : 0, skip: 0 }, ...this.#end(pull) };
    for (let parts = 1; next.skip === 0 && parts < page.partsMax; parts += 1) {
      const further: JournalPosition | undefined = await this.#fill(page, { ...pull, after: next }, filter);
      if (further === undefined) break;
      next = further;
    }
    return page.endAt(next);
  }

  /** Adds one page of the store, as far as it fits. Returns the position after that; undefined at the end. */
  async #fill(
    page: Page,
    { after, names: asked }: Pull,
    { isWanted = () => true, last }: PageFilter,
  ): Promise<JournalPosition | undefined> {
    const { store } = this.#context;
    const { upTo, names } =
      asked === undefined ? await store.savedAfter(after.commit, last) : { upTo: 0, names: asked };
    // Commits whose registers are all erased have no names either, but they are not the end.
    if (names.length === 0 && upTo <= after.commit) return undefined;
    const mayShift = asked === undefined && store.retired.entries > 0;
    const positionAt = (skip: number): JournalPosition => ({
      commit: after.commit,
      skip,
      ...(mayShift && { skipped: checksumOf(names.slice(0, skip)) }),
    });
    // If some of the skipped names were erased meanwhile, others have taken their places and must not be skipped.
    const isShifted = mayShift && positionAt(after.skip).skipped !== after.skipped;
    for (let skip = isShifted ? 0 : after.skip; skip < names.length; skip += LOADED_MAX) {
      const some = names.slice(skip, skip + LOADED_MAX);
      const held = await this.#load(some.filter((name) => !page.has(name) && isWanted(name)));
      for (const [index, name] of some.entries()) {
        const register = held.get(name);
        if (register !== undefined && !page.add(register)) return positionAt(skip + index);
      }
    }
    return { commit: upTo, skip: asked?.length ?? 0 };
  }

  #end(pull: Pull): Pick<Pulled, 'end' | 'registers'> {
    const { store, wallClock } = this.#context;
    const end = {
      ...this.#acceptor.journalEnd,
      registers: store.registers,
      ...(pull.withTime && { timeMs: wallClock?.() }),
    };
    return { end, registers: [] };
  }

  /** Loads the registers that have accepted a proposal, and are not retired. */
  async #load(names: readonly string[]): Promise<ReadonlyMap<string, PulledRegister>> {
    const held = new Map<string, PulledRegister>();
    const { store } = this.#context;
    for (const [name, { accepted, decided }] of await store.loadForCopy(names)) {
      if (accepted !== null && !store.retired.covers(name)) held.set(name, { name, accepted, decided });
    }
    return held;
  }
}

/** Lists the members that a store knows. A store that is not enrolled may be a stranger's, and is not named. */
export function replicasOf({ identity, peers, enrolled }: Pick<Store, 'identity' | 'peers' | 'enrolled'>): Replica[] {
  const own = { storeId: identity.storeId, enrolled: enrolled && identity.epoch !== NO_EPOCH };
  return identity.members.map((member) => {
    const known = member === identity.member ? own : peers.get(member);
    return { member, storeId: known?.enrolled ? known.storeId : UNKNOWN_STORE };
  });
}

/** A page that is being filled. */
class Page {
  readonly #partsMax: { readonly small: number; readonly large: number };
  readonly #withProposals: boolean;
  readonly #registers = new Map<string, PulledRegister>();
  /** The room for registers with their proposals, which are loaded whether or not they are sent. */
  #room: number;
  /** The room for what is sent, within the size that the pull asks for. */
  #roomOnLink: number;
  #loadedBytes = 0;

  constructor({ after, withProposals, bytes, names }: Pull, payloadBytesMax: number) {
    const room = Math.min(PAGE_BYTES_MAX, payloadBytesMax) - PULLED_AROUND_BYTES;
    // Only members state a size. Tools get the same registers with proposals and without.
    const factor = withProposals || bytes === undefined ? 1 : NAMES_PAGE_FACTOR;
    // A page of the store is a little larger than this one, and its rest alone would waste a round trip. Only members
    // save that with small values too, because the stream's check reads on until a page ends with a commit.
    const small = bytes !== undefined && after.skip > 0 ? 2 : 1;
    this.#partsMax = names === undefined ? { small, large: Math.max(2, factor) } : { small: 1, large: 1 };
    this.#withProposals = withProposals;
    this.#room = factor * room;
    this.#roomOnLink = Math.min(room, bytes ?? room);
  }

  /** The most pages of the store that it covers, given the size of its values so far. */
  get partsMax(): number {
    return this.#partsMax[this.#loadedBytes > LARGE_BYTES * this.#registers.size ? 'large' : 'small'];
  }

  has(name: string): boolean {
    return this.#registers.has(name);
  }

  /** Adds a register. Returns false if the page is full. The first register always fits. */
  add(register: PulledRegister): boolean {
    if (this.has(register.name)) return true;
    const sent = this.#withProposals ? register : { ...register, accepted: null };
    this.#room -= pulledBytes(register);
    this.#roomOnLink -= pulledBytes(sent);
    const isFull = this.#room < 0 || this.#roomOnLink < 0 || this.#registers.size === PULLED_REGISTERS_MAX;
    if (isFull && this.#registers.size > 0) return false;
    this.#registers.set(register.name, sent);
    this.#loadedBytes += pulledBytes(register);
    return true;
  }

  endAt(next: JournalPosition): Pick<Pulled, 'next' | 'registers'> {
    return { next, registers: [...this.#registers.values()] };
  }
}
