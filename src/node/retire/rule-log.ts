import { JOURNAL_END, type Pulled } from '../../common/formats/journal.ts';
import type { Replica } from '../../protocol/epochs.ts';
import { majority } from '../../protocol/quorum.ts';
import { retirementEntryOf, sameProposal } from '../../protocol/register.ts';
import type { Retirement } from '../../protocol/retirement.ts';
import { encodeEntry } from '../../protocol/retirement-log.ts';
import { countsIn, ignoreSetback, type Source } from '../follow/source.ts';
import type { Acceptor } from '../roles/acceptor/acceptor.ts';
import type { MemberContext } from '../roles/context.ts';
import type { TaskResult } from '../roles/proposer/task.ts';
import type { Tasks } from '../roles/proposer/tasks.ts';

export interface RuleLogParts {
  readonly tasks: Pick<Tasks, 'write'>;
  readonly acceptor: Pick<Acceptor, 'take'>;
  /** Returns the journal of a store. Reading it applies its rules here. */
  readonly sourceOf: (replica: Replica) => Source;
}

/** How long slower members may add their clocks, once a majority has answered. */
const GRACE_MS = 50;
/** The pause before a member that has not applied an entry yet is asked again. */
const AGAIN_MS = 10;

/** The log of retirement, as one member reads and extends it. */
export class RuleLog {
  readonly #context: MemberContext;
  readonly #parts: RuleLogParts;

  constructor(context: MemberContext, parts: RuleLogParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /**
   * Applies the rules that a majority has applied, and asks for their clocks.
   * @returns the time that they agree on; undefined if no majority answered.
   */
  async catchUp(): Promise<number | undefined> {
    const { rules, members } = this.#context;
    const timesMs = (await this.#ask(0, GRACE_MS)).flatMap(({ end }) => end?.timeMs ?? []);
    return rules.agreedTime(timesMs, members);
  }

  /** Returns whether a majority has applied a number of entries. No value can be chosen for their names from then on. */
  async isApplied(entries: number): Promise<boolean> {
    return (await this.#ask(entries, 0)).length >= majority(this.#context.members);
  }

  /**
   * Proposes the entry after the applied ones, and applies whichever is decided. Work out the rules and call this without
   * waiting in between, so that they are checked against all earlier entries.
   * @returns whether it is this one; undefined if it is not known in time.
   */
  async append(rules: readonly Retirement[]): Promise<boolean | undefined> {
    const { store, credentials } = this.#context;
    const name = retirementEntryOf(store.retired.entries + 1);
    const proposal = { opId: credentials().session, value: encodeEntry(rules) };
    const result = await new Promise<TaskResult>((settle) => this.#parts.tasks.write(name, proposal, settle));
    if (result.type !== 'decided') return undefined;
    await this.#parts.acceptor.take([{ type: 'decide', name, decision: result.decision }]);
    return sameProposal(result.decision.proposal, proposal);
  }

  /** Asks all voters for the end of their journal. Collects the answers of those that have applied some entries. */
  #ask(entries: number, graceMs: number): Promise<readonly Pulled[]> {
    const { store, lifetime, members, settings, rules } = this.#context;
    const { identity } = store;
    const replicas = identity.members.flatMap((member) => {
      const storeId = member === identity.member ? identity.storeId : store.peers.get(member)?.storeId;
      return storeId === undefined ? [] : [{ member, storeId }];
    });
    return new Promise((resolve, reject) => {
      const pages: Pulled[] = [];
      const asking = lifetime.child();
      asking.onEnd(() => resolve([...pages]));
      const end = () => asking.end();
      // A source repeats a lost question by itself.
      const cancelTimeout = asking.after(settings.operationTimeoutMs, end);
      // Once the epoch has ended, its members can copy entries that a majority of the next one has not applied.
      const counts = async (source: Source) =>
        (entries === 0 || (await countsIn(identity.epoch, source, rules))) && !asking.hasEnded;
      const askOne = async (replica: Replica): Promise<void> => {
        const pull = { type: 'pull', after: JOURNAL_END, withProposals: false, withTime: true } as const;
        const source = this.#parts.sourceOf(replica);
        const page = await source(pull);
        if (asking.hasEnded || page.sender.epoch !== identity.epoch) return;
        if ((page.retirements ?? 0) < entries) {
          await asking.sleep(AGAIN_MS);
          return await askOne(replica);
        }
        if (!(await counts(source)) || pages.push(page) !== majority(members)) return;
        cancelTimeout();
        asking.after(graceMs, end);
      };
      Promise.all(replicas.map((replica) => askOne(replica).catch(ignoreSetback))).then(end, reject);
    });
  }
}
