import { DamagedBlockError } from '../../common/contract/damaged-block.ts';
import {
  JOURNAL_START,
  type Pull,
  type Pulled,
  type PulledRegister,
  pulledBytes,
} from '../../common/formats/journal.ts';
import type { Clock, Follows, PeerMessage, Store, Transport } from '../../common/ports.ts';
import { countsForList } from '../../protocol/catch-up.ts';
import type { Held, JournalBefore, Replica } from '../../protocol/epochs.ts';
import type { Credentials } from '../../protocol/membership.ts';
import { registerOfEpoch } from '../../protocol/register.ts';
import type { Rules } from '../../protocol/rules.ts';
import type { Offer, Target } from './copy.ts';
import { Link } from './link.ts';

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
export class GoneError extends Error {
  /** Undefined for a majority. */
  readonly member: Replica['member'] | undefined;

  constructor(member?: Replica['member']) {
    super(
      member === undefined ? 'No majority answered for some registers of the journal.' : `${member} does not answer.`,
    );
    this.member = member;
  }
}

/**
 * Returns whether an error only keeps a copy from getting further in one journal: a peer does not answer, or a block of
 * this member's store is damaged. The copy is then unfinished, and the member goes on.
 */
export function isSetback(cause: unknown): boolean {
  return cause instanceof GoneError || cause instanceof DamagedBlockError;
}

/** For a promise's `catch`: turns a setback into undefined, and passes any other error on. */
export function ignoreSetback(cause: unknown): undefined {
  if (!isSetback(cause)) throw cause;
}

const ATTEMPTS = 3;
/** The most registers in a request by name. */
const NAMES_MAX = 1_024;

/**
 * Returns the states of some registers in a store, without those for which it has accepted nothing.
 * @param withProposals false to learn only which of them it holds, and which are decided.
 */
export async function heldAt(
  source: Source,
  names: readonly string[],
  withProposals = true,
): Promise<ReadonlyMap<string, Held>> {
  const held = new Map<string, Held>();
  for await (const answer of answersAt(source, names, (some) => some, withProposals)) {
    for (const { name, accepted, decided } of answer) held.set(name, { accepted, decided });
  }
  return held;
}

/**
 * Like `heldAt`, but yields the states in each answer before it asks for more.
 * @param wanted returns those of the next names that are still worth asking for.
 */
export async function* answersAt(
  source: Source,
  names: readonly string[],
  wanted: Target['lacking'],
  withProposals = true,
): AsyncGenerator<readonly PulledRegister[]> {
  const left = [...names];
  for (let count = NAMES_MAX; left.length > 0;) {
    const some = await wanted(left.splice(0, count));
    if (some.length === 0) continue;
    const page = await source({ type: 'pull', after: JOURNAL_START, withProposals, names: some });
    yield page.registers;
    left.unshift(...some.slice(page.next.skip));
    // Names that do not fit into the answer would be sent again.
    count = Math.min(NAMES_MAX, Math.max(1, 2 * page.next.skip));
  }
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

/** Returns a source that counts a store as gone while its pages are older than its report: see `isRecent`. */
export function since(reported: JournalBefore, source: Source, rules: Pick<Rules, 'isRecent'>): Source {
  return async (pull, filter) => {
    const page = await source(pull, filter);
    if (!rules.isRecent(page.sender, reported)) throw new GoneError(reported.member);
    return page;
  };
}

/** Offers registers by name. The source is asked for the states of those that a target lacks. */
export function offerAt(source: Source, names: readonly string[]): Offer {
  return { names, statesOf: (some, lacking) => answersAt(source, some, lacking) };
}

/** Offers the registers of a page without proposals. Only decided values are fetched: a read sends the others anyway. */
export function offerOfMarks(source: Source, registers: readonly PulledRegister[]): Offer {
  const marked = new Set(registers.flatMap(({ name, decided }) => (decided ? [name] : [])));
  const hasDecidedFlag = (name: string) => marked.has(name);
  return {
    names: registers.map(({ name }) => name),
    statesOf: (some, lacking) => answersAt(source, some.filter(hasDecidedFlag), lacking),
  };
}

/** Returns the commit up to which a store has every decision in the journal of another one. */
export function followedBy({ followed }: Store, { member, storeId }: Replica): number {
  const mark = followed.get(member);
  return mark?.storeId === storeId ? mark.commit : 0;
}

/** Returns the furthest position that a store has saved for the journal of another one. */
export function followsOf(store: Store, replica: Replica): Follows {
  const { member, storeId } = replica;
  const mark = store.followed.get(member);
  const further = mark?.storeId === storeId ? mark.further : undefined;
  return { storeId, ...(further ?? { commit: followedBy(store, replica), undecided: [] }) };
}

interface SourceContext {
  readonly transport: Pick<Transport, 'askOne'>;
  readonly clock: Clock;
  readonly timeouts: { readonly phaseMs: number };
}

/**
 * Creates a source for the journal of a peer. It throws a GoneError if the peer does not answer.
 * @param isWanted returns whether the sender of a page is the right process.
 * @param link what earlier sources have measured of the same peer.
 */
export function peerSource(
  { transport, clock, timeouts }: SourceContext,
  { member }: Pick<Replica, 'member'>,
  isWanted: (sender: Credentials) => boolean,
  link = new Link({ clock, timeouts }),
): Source {
  return (pull) =>
    new Promise((resolve, reject) => {
      // A late answer to an earlier attempt is as good as one to the latest.
      const stops: (() => void)[] = [];
      let timer: unknown;
      const end = (onStop: (stop: () => void) => void) => {
        clock.clearTimeout(timer);
        for (const stop of stops.splice(0)) onStop(stop);
      };
      const ask = (attempt: number) => {
        clock.clearTimeout(timer);
        if (attempt === ATTEMPTS) {
          end((stop) => link.overdue.add(stop));
          return reject(new GoneError(member));
        }
        const askedMs = clock.now();
        const onAnswer = (answer: PeerMessage) => {
          if (answer.type !== 'pulled' || !isWanted(answer.sender)) return;
          link.note(bytesOf(answer), clock.now() - askedMs);
          link.overdue.clear();
          end((stop) => stop());
          resolve(answer);
        };
        const onNobody = () => {
          end((stop) => stop());
          reject(new GoneError(member));
        };
        timer = clock.setTimeout(() => ask(attempt + 1), link.timeoutMs);
        // A repeated page queues behind the first one, if that is only slow.
        const bytes = link.pageBytes >> (2 * attempt);
        stops.push(transport.askOne(member, { ...pull, bytes }, onAnswer, onNobody));
      };
      ask(0);
    });
}

function bytesOf({ registers }: Pulled): number {
  return registers.reduce((sum, register) => sum + pulledBytes(register), 0);
}
