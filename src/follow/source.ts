import {
  JOURNAL_START,
  type JournalPosition,
  PULLED_AROUND_BYTES,
  PULLED_REGISTERS_MAX,
  type Pull,
  type Pulled,
  type PulledRegister,
  pulledBytes,
} from '../contract/journal.ts';
import type { Clock, Respond, Store, Transport } from '../ports.ts';
import { countsForList } from '../protocol/catch-up.ts';
import type { Held, Replica } from '../protocol/epochs.ts';
import type { JournalEnd } from '../protocol/learner.ts';
import type { Credentials } from '../protocol/membership.ts';
import { registerOfEpoch } from '../protocol/register.ts';
import type { Offer } from './copy.ts';

/**
 * Returns pages of a journal, and the states of registers by name. The journal is that of this member, of a peer, or
 * of a member that a tool asks.
 */
export type Source = (pull: Pull, filter?: PageFilter) => Promise<Pulled>;

/** Narrows a page. Only the journal of this member applies it: a peer sends the whole page. */
export interface PageFilter {
  readonly isWanted?: (name: string) => boolean;
  /** The last commit that the page may include. */
  readonly last?: number;
}

/** The error for a peer, or a majority, that does not answer. */
export class GoneError extends Error {}

const ATTEMPTS = 3;
/** The most registers in a request by name. */
const NAMES_MAX = 1_024;

/** Returns the states of some registers in a store, without those for which it has accepted nothing. */
export async function heldAt(source: Source, names: readonly string[]): Promise<ReadonlyMap<string, Held>> {
  const held = new Map<string, Held>();
  for (let from = 0; from < names.length; ) {
    const some = names.slice(from, from + NAMES_MAX);
    const page = await source({ type: 'pull', after: JOURNAL_START, withProposals: true, names: some });
    for (const { name, accepted, decided } of page.registers) held.set(name, { accepted, decided });
    from += page.next.skip;
  }
  return held;
}

/** Returns whether a journal counts towards the majority of an epoch: see `countsForList`. */
export async function countsIn(epoch: number, source: Source, rules = { countsForList }): Promise<boolean> {
  const choice = registerOfEpoch(epoch + 1);
  const { sender, registers } = await source({
    type: 'pull',
    after: JOURNAL_START,
    withProposals: true,
    names: [choice],
  });
  const held = registers.find(({ name }) => name === choice);
  return rules.countsForList(epoch, sender.epoch, held);
}

/** Offers registers by name. The source is asked for the states of those that a target lacks. */
export function offerAt(source: Source, names: readonly string[]): Offer {
  return { names, statesOf: (lacking) => heldAt(source, lacking) };
}

/** Returns the commit up to which a store has every decision in the journal of another one. */
export function followedBy({ followed }: Store, { member, storeId }: Replica): number {
  const mark = followed.get(member);
  return mark?.storeId === storeId ? mark.commit : 0;
}

interface SourceContext {
  readonly transport: Pick<Transport, 'askOne'>;
  readonly clock: Clock;
  readonly settings: { readonly phaseTimeoutMs: number };
}

/**
 * Creates a source for the journal of a peer. It throws a GoneError if the peer does not answer.
 * @param isWanted returns whether the sender of a page is the right process.
 */
export function peerSource(
  context: SourceContext,
  { member }: Pick<Replica, 'member'>,
  isWanted: (sender: Credentials) => boolean,
): Source {
  return async (pull) => {
    for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
      const page = await withinPhase<Pulled>(context, (settle) =>
        context.transport.askOne(
          member,
          pull,
          (answer) => answer.type === 'pulled' && isWanted(answer.sender) && settle(answer),
          () => settle(undefined),
        ),
      );
      if (page !== undefined) return page;
    }
    throw new GoneError(member);
  };
}

/**
 * Resolves with the first answer, or with undefined after the time for one phase of a round.
 * @param ask sends the request, and returns a function that stops listening.
 */
function withinPhase<Answer>(
  { clock, settings }: SourceContext,
  ask: (settle: (answer?: Answer) => void) => () => unknown,
): Promise<Answer | undefined> {
  return new Promise((resolve) => {
    let stop: () => unknown = () => undefined;
    const settle = (answer?: Answer) => {
      clock.clearTimeout(timer);
      stop();
      resolve(answer);
    };
    const timer = clock.setTimeout(settle, settings.phaseTimeoutMs);
    stop = ask(settle);
  });
}

/** The most bytes in one page, except for a single register that is larger. */
const PAGE_BYTES_MAX = 262_144;
/** The number of registers whose states are loaded at once. */
const LOADED_MAX = 64;
/** The number of pulls that can wait. Further ones are dropped, and their senders ask again. */
const WAITING_MAX = 16;

interface PagesContext {
  readonly store: Store;
  readonly transport: Pick<Transport, 'payloadBytesMax'>;
  readonly credentials: () => Credentials;
  readonly fail: (cause: unknown) => void;
}

/** Serves the journal of this member, one page at a time. */
export class JournalPages {
  readonly #context: PagesContext;
  readonly #acceptor: { readonly journalEnd: JournalEnd };
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;
  #isStopped = false;

  constructor(context: PagesContext, acceptor: { readonly journalEnd: JournalEnd }) {
    this.#context = context;
    this.#acceptor = acceptor;
  }

  /** Stops answering, because the store is about to close. */
  stop(): void {
    this.#isStopped = true;
  }

  /** Answers a peer or a tool. */
  pull(pull: Pull, respond: Respond): void {
    if (this.#isStopped || this.#waiting >= WAITING_MAX) return;
    this.#waiting += 1;
    this.#last = this.#last.then(async () => {
      try {
        if (!this.#isStopped) respond(await this.read(pull));
      } catch (cause) {
        if (!this.#isStopped) this.#context.fail(cause);
      } finally {
        this.#waiting -= 1;
      }
    });
  }

  /** Reads a page. See `Source`. */
  async read(pull: Pull, filter: PageFilter = {}): Promise<Pulled> {
    const page = await this.#read(pull, filter);
    return { type: 'pulled', sender: this.#context.credentials(), ...page };
  }

  async #read(
    { after, withProposals, names: asked }: Pull,
    { isWanted = () => true, last }: PageFilter,
  ): Promise<Pick<Pulled, 'next' | 'end' | 'registers'>> {
    const { store } = this.#context;
    const { upTo, names } =
      asked === undefined ? await store.savedAfter(after.commit, last) : { upTo: 0, names: asked };
    if (names.length === 0) {
      const end = { ...this.#acceptor.journalEnd, registers: store.registers };
      return { next: { commit: upTo, skip: 0 }, end, registers: [] };
    }
    const registers = new Map<string, PulledRegister>();
    let room = Math.min(PAGE_BYTES_MAX, this.#context.transport.payloadBytesMax) - PULLED_AROUND_BYTES;
    for (let skip = after.skip; skip < names.length; skip += LOADED_MAX) {
      const some = names.slice(skip, skip + LOADED_MAX);
      const held = await this.#load(some.filter((name) => !registers.has(name) && isWanted(name)));
      for (const [index, name] of some.entries()) {
        const register = held.get(name);
        if (register === undefined || registers.has(name)) continue;
        room -= pulledBytes(register);
        const isFull = room < 0 || registers.size === PULLED_REGISTERS_MAX;
        if (isFull && registers.size > 0)
          return pageOf(registers, { commit: after.commit, skip: skip + index }, withProposals);
        registers.set(name, register);
      }
    }
    return pageOf(registers, { commit: upTo, skip: asked?.length ?? 0 }, withProposals);
  }

  /** Loads the registers that have accepted a proposal. */
  async #load(names: readonly string[]): Promise<ReadonlyMap<string, PulledRegister>> {
    const held = new Map<string, PulledRegister>();
    for (const [name, { accepted, decided }] of await this.#context.store.load(names)) {
      if (accepted !== null) held.set(name, { name, accepted, decided });
    }
    return held;
  }
}

function pageOf(
  registers: ReadonlyMap<string, PulledRegister>,
  next: JournalPosition,
  withProposals: boolean,
): Pick<Pulled, 'next' | 'registers'> {
  const all = [...registers.values()];
  return { next, registers: withProposals ? all : all.map((register) => ({ ...register, accepted: null })) };
}
