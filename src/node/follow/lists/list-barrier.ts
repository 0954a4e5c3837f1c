import type { Follows } from '../../../common/ports.ts';
import type { Lifetime } from '../../../common/timing/lifetime.ts';
import { RecentPeak } from '../../../common/timing/recent-peak.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { NO_EPOCH, type Replica } from '../../../protocol/epochs.ts';
import { registerOfEpoch } from '../../../protocol/register.ts';
import type { CatchUpParts } from '../catch-up.ts';
import type { QuorumRead, Target } from '../copy.ts';
import type { FollowerContext } from '../peer-journal.ts';
import type { ReadWindow } from '../read-window.ts';
import { ignoreSetback } from '../source.ts';
import { PeerNames } from './peer-names.ts';

/*
 * A request waits for the barrier for one operation timeout, or longer if a recent one took long to pass: the peers
 * may be far away. If it times out, the work goes on while lists are asked for, and further requests wait only
 * briefly until that work ends, because another member may answer them sooner. None of this changes what is listed.
 */

/** The longest wait, and the time for which journals are read after the last request, in operation timeouts. */
const TIMEOUTS_MAX = 3;
const BEHIND_WAIT_MS = 100;
const HALF_LIFE_MS = 30_000;

interface BarrierContext extends FollowerContext {
  readonly settings: { readonly operationTimeoutMs: number };
  readonly lifetime: Lifetime;
}

/** The journals of the peers that count towards a majority. */
export interface CountedJournals extends Pick<CatchUpParts, 'up' | 'sourceOf'> {
  /** Returns the process of a member, if a source takes the pages of that one process only. */
  readonly sessionOf?: (member: MemberId) => string | undefined;
}

interface BarrierParts extends CountedJournals, Pick<Target, 'take'> {
  readonly read: QuorumRead;
  readonly window: ReadWindow;
  /** Returns the epoch whose members this store knows. */
  readonly epoch: () => number;
  /** Returns how far the member has followed its peers in the background. */
  readonly follows: () => readonly Follows[];
}

export type BarrierResult =
  /** Every register that was decided before the call is in this member's journal, or in `undecided`. */
  | { readonly type: 'passed'; readonly undecided: readonly string[] }
  /** The member is still copying, and goes on with it. */
  | { readonly type: 'copying' }
  | { readonly type: 'no-majority' };

/** Holds a list back until this member knows the names in the journals of a majority. */
export class ListBarrier {
  readonly #context: BarrierContext;
  readonly #parts: BarrierParts;
  readonly #peers = new Map<MemberId, { readonly key: string; readonly names: PeerNames }>();
  #askedMs = Number.NEGATIVE_INFINITY;
  /** The number of calls that have timed out, and whose journals are still being read. */
  #overdue = 0;
  readonly #slowestWait: RecentPeak;

  constructor(context: BarrierContext, parts: BarrierParts) {
    this.#context = context;
    this.#parts = parts;
    this.#slowestWait = new RecentPeak(context.clock, HALF_LIFE_MS);
  }

  /** Waits for the barrier, for a limited time. The work that it has begun is not lost then. */
  wait(): Promise<BarrierResult> {
    const { clock, settings, lifetime } = this.#context;
    const askedMs = clock.now();
    this.#askedMs = askedMs;
    const isBehind = this.#overdue > 0;
    const waitMs = Math.max(settings.operationTimeoutMs, this.#slowestWait.timeoutMs);
    const waitMsMax = (TIMEOUTS_MAX * settings.operationTimeoutMs) / 2;
    return new Promise((resolve) => {
      let isOverdue = false;
      const onTimeout = () => {
        // A brief wait that times out does not show that the member is still behind.
        isOverdue = !isBehind;
        if (isOverdue) this.#overdue += 1;
        resolve({ type: this.#isAdvancing ? 'copying' : 'no-majority' });
      };
      // This timer outlasts the member, so that the caller always gets an answer.
      const timer = clock.setTimeout(onTimeout, isBehind ? BEHIND_WAIT_MS : waitMs);
      const end = (result: BarrierResult) => {
        clock.clearTimeout(timer);
        if (isOverdue) this.#overdue -= 1;
        if (result.type === 'passed') this.#slowestWait.note(Math.min(waitMsMax, clock.now() - askedMs));
        resolve(result);
      };
      const barrierResult = this.#readMajority();
      barrierResult.then(end, () => end({ type: 'no-majority' }));
      lifetime.run(barrierResult);
    });
  }

  get #isAdvancing(): boolean {
    const { clock, settings } = this.#context;
    return [...this.#peers.values()].some(({ names }) => clock.now() - names.advancedMs < settings.operationTimeoutMs);
  }

  async #readMajority(): Promise<BarrierResult> {
    const { store, rules } = this.#context;
    const { members, epoch: votesIn } = store.identity;
    const epoch = this.#parts.epoch();
    const choice = registerOfEpoch(epoch + 1);
    const own = store.find([choice]) ?? (await store.loadForCopy([choice]).catch(ignoreSetback));
    if (epoch === NO_EPOCH) return { type: 'no-majority' };
    // A store without a vote does not count towards the majority, nor does one whose damage may hide the choice.
    const countsItself = own !== undefined && rules.countsForList(epoch, votesIn, own.get(choice));
    const needed = rules.journalsToList(members.length) - (countsItself ? 1 : 0);
    if (needed <= 0) return { type: 'passed', undecided: [] };
    const peers = Array.from(this.#parts.up(), ([member, { storeId }]) => this.#namesOf({ member, storeId }, epoch));
    const counted: PeerNames[] = [];
    return await new Promise((resolve, reject) => {
      const read = async (names: PeerNames) => {
        if (!(await names.readToEnd(epoch)) || counted.push(names) !== needed) return;
        resolve({ type: 'passed', undecided: counted.flatMap(({ undecided }) => undecided) });
      };
      Promise.all(peers.map(read)).then(() => resolve({ type: 'no-majority' }), reject);
    });
  }

  /** An observer outlives epochs, and a pass of one epoch or process says nothing about another. */
  #namesOf(replica: Replica, epoch: number): PeerNames {
    const key = `${epoch} ${replica.storeId} ${this.#parts.sessionOf?.(replica.member)}`;
    const known = this.#peers.get(replica.member);
    if (known?.key === key) return known.names;
    const { clock, settings, lifetime } = this.#context;
    const { sourceOf, take, read, window, follows } = this.#parts;
    const names = new PeerNames(this.#context, {
      source: sourceOf(replica),
      take,
      read,
      window,
      follows: () => follows().find(({ storeId }) => storeId === replica.storeId),
      isWanted: () => !lifetime.hasEnded && clock.now() - this.#askedMs < TIMEOUTS_MAX * settings.operationTimeoutMs,
    });
    this.#peers.set(replica.member, { key, names });
    return names;
  }
}
