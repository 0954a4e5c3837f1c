import type { Store } from '../../common/ports.ts';
import type { DecisionsStream } from '../../common/stream-ports.ts';
import type { Lifetime } from '../../common/timing/lifetime.ts';
import type { Decide } from '../../protocol/messages.ts';
import { isOfSystem } from '../../protocol/register.ts';
import { hasAllRules } from '../follow/all-rules.ts';
import type { QuorumRead, Target } from '../follow/copy.ts';
import { JournalFollower } from '../follow/follower.ts';
import type { ReadWindow } from '../follow/read-window.ts';
import { unretired } from '../follow/retired-source.ts';
import type { PageFilter, Source } from '../follow/source.ts';

/** The registers that are looked up or published at once, and the pause after them: at most 12,800 a second. */
const AT_ONCE = 256;
const PAUSE_MS = 20;
const RULE_TRIES = 3;
const RULE_PAUSE_MS = 100;

export interface PageCheckParts {
  readonly store: Pick<Store, 'commits' | 'retired'>;
  /** The journal of that store. */
  readonly source: Source;
  readonly stream: DecisionsStream;
  readonly lifetime: Lifetime;
  readonly read: QuorumRead;
  readonly window: ReadWindow;
}

/** A decision in the stream, and its sequence. */
export interface StoredDecision {
  readonly name: string;
  readonly sequence: number;
  /** Distinguishes it from the same decision that was lost, and stored again at the same sequence. */
  readonly stamp?: string;
}

/** A place in the journal: a commit, and the registers up to it that were not decided. */
export interface Compared {
  readonly commit: number;
  readonly undecided: readonly string[];
}

/** Returns the decision with the higher sequence. */
export function laterOf<One extends StoredDecision | undefined>(one: One, other: One): One {
  return (one?.sequence ?? 0) < (other?.sequence ?? 0) ? other : one;
}

/**
 * Compares one page of the journal with the stream, and publishes the missing decisions if asked to. It does not wait
 * for acknowledgements: the caller compares the page again until nothing is missing.
 */
export class PageCheck implements Target {
  /** The decided registers that the stream lacked. After a repair, those that were published. */
  readonly missing = new Set<string>();
  /** The missing registers whose previous publication JetStream rejected as a duplicate. */
  readonly blocked = new Set<string>();
  /** The number of registers that were looked up in the stream. */
  lookups = 0;
  /** The decision with the highest sequence among those that the stream had. */
  lastHeld: StoredDecision | undefined;
  /** Whether a value was skipped because it is larger than NATS carries at present. */
  isTooLarge = false;
  readonly #parts: PageCheckParts;
  readonly #repairs: boolean;

  /** @param repairs whether to publish the decisions that the stream lacks. */
  constructor(parts: PageCheckParts, repairs: boolean) {
    this.#parts = parts;
    this.#repairs = repairs;
  }

  /**
   * Compares the page after a position.
   * @returns the position after it.
   * @throws if the stream or a register gave no answer. The page can be repeated.
   */
  async run({ commit, undecided }: Compared, filter: PageFilter): Promise<Compared> {
    const options = {
      after: { commit, skip: 0 },
      undecided,
      target: this,
      read: this.#read,
      window: this.#parts.window,
      withProposals: true,
    };
    const follower = new JournalFollower(this.#parts.source, options);
    do {
      if (!(await follower.step(filter))) throw new Error('Some registers of the journal could not be read.');
    } while (!follower.isBetweenCommits);
    return { commit: follower.commit, undecided: follower.undecided };
  }

  async lacking(all: readonly string[]): Promise<readonly string[]> {
    const names = unretired(this.#parts.store, all).filter((name) => !isOfSystem(name));
    const { stream } = this.#parts;
    const lacking: string[] = [];
    for (let from = 0; from < names.length; from += AT_ONCE) {
      if (from > 0) await this.#parts.lifetime.sleep(PAUSE_MS);
      const some = names.slice(from, from + AT_ONCE);
      this.lookups += some.length;
      const places = await Promise.all(some.map((name) => stream.placeOf(name)));
      this.lastHeld = some.map((name, at) => places[at] && { name, ...places[at] }).reduce(laterOf, this.lastHeld);
      lacking.push(...some.filter((_, at) => places[at] === undefined));
    }
    return unretired(this.#parts.store, lacking);
  }

  async take(decides: readonly Decide[]): Promise<void> {
    for (const [at, { name, decision }] of decides.entries()) {
      if (this.#repairs && at % AT_ONCE === 0) await this.#requireAllRules();
      if (this.#parts.store.retired.covers(name)) continue;
      if (this.#repairs && this.#parts.stream.wasDuplicate(name)) this.blocked.add(name);
      if (!this.#repairs || this.#parts.stream.publish(name, decision)) this.missing.add(name);
      else this.isTooLarge = true;
      if (this.#repairs && (at + 1) % AT_ONCE === 0) await this.#parts.lifetime.sleep(PAUSE_MS);
    }
  }

  /** Asks more than once, because a mark that moves makes a new rule from time to time. */
  async #requireAllRules(): Promise<void> {
    const { store, read, lifetime } = this.#parts;
    for (let tries = 1; !(await hasAllRules(store, read)); tries += 1) {
      if (tries === RULE_TRIES) throw new Error('No majority confirms that this member has all rules of retirement.');
      await lifetime.sleep(RULE_PAUSE_MS);
    }
  }

  /** Leaves a register undecided if its value is larger than NATS carries between members: they cannot settle it. */
  readonly #read: QuorumRead = (name, done) =>
    this.#parts.read(name, (result) => {
      const isTooLarge = result !== undefined && 'heldBytes' in result;
      this.isTooLarge ||= isTooLarge;
      done(isTooLarge ? { outcome: 'empty' } : result);
    });
}
