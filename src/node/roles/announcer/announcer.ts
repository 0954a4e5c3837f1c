import type { SequenceHeader } from '../../../common/contract/sequence-header.ts';
import type { MemberStatus } from '../../../common/contract/status.ts';
import type { Announcing, Clock, Random, Store } from '../../../common/ports.ts';
import { RecentNames } from '../../../common/recent-names.ts';
import { SeldomSearchedNames } from '../../../common/seldom-searched.ts';
import type { Lifetime } from '../../../common/timing/lifetime.ts';
import type { Decide } from '../../../protocol/messages.ts';
import { type Decision, isOfSystem } from '../../../protocol/register.ts';
import { ENTRY_OVERHEAD_BYTES } from '../message-limits.ts';
import { Absence, type Whereabouts } from './absence.ts';
import { Samples } from './samples.ts';
import { Sequencer } from './sequencer.ts';

/*
 * The member that gets a value chosen announces it to subscribers first, and then notifies its peers on the same
 * connection. So a notice proves that the announcement has reached the peer's side of the network. A member that finds
 * a decision in another way, and gets no notice soon after, announces the decision itself.
 *
 * A found decision is published only by `#review`, right after a majority has confirmed that no rule of retirement is
 * missing. The backlog of an absence is never announced. See src/node/roles/announcer/README.md.
 */

const REVIEW_MS = 500;
/** How long a found decision waits for the notice of the member that got it chosen. */
const GRACE_MS = 1_500;
/** After this time, a peer that got no notice of a decision has announced that decision itself. */
const AWAITED_MS = 2 * GRACE_MS;
/** How long the previous leader may still be completing its writes. */
const HANDOVER_MS = 1_500;
/** A process whose review is this late was suspended, and NATS may have dropped it. */
const SUSPENDED_MS = 5_000;
/** The pause between two reports of a loss that goes on. */
const REPORT_MS = 4_000;
/** The limit on one review's announcements besides won writes, so that votes keep most of a thin link. */
const BUDGET_BYTES = 131_072;
const WAITING_BYTES_MAX = 16_777_216;
const ANNOUNCED_NAMES = 16_384;

export interface AnnouncerParts {
  readonly store: Pick<Store, 'identity' | 'registers' | 'retired'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly random: Random;
  readonly publish: (name: string, decision: Decision, sequenceHeader: SequenceHeader) => void;
  readonly status: () => Whereabouts & Pick<MemberStatus, 'peers'>;
  /** Returns whether the members are known to be in several regions. */
  readonly isSpread: () => boolean;
  /** See `Leadership.isPredecessorUp`. */
  readonly isPredecessorUp: () => boolean;
  /** See `hasAllRules`. */
  readonly hasAllRules: () => Promise<boolean>;
  /** Returns whether the store has had an undecided vote on a register since before this process started. */
  readonly isOldVote: (name: string) => boolean;
}

interface Found {
  readonly decide: Decide;
  readonly dueMs: number;
  /** `won`: this member told a client so. `missed`: no notice came. Otherwise the reason why it was behind. */
  kind: 'won' | 'missed' | NonNullable<Absence['cause']>;
}

/** Publishes the decisions of a voter, through all of its epochs. */
export class Announcer implements Announcing {
  readonly #parts: AnnouncerParts;
  readonly #sequencer: Sequencer;
  readonly #absence: Absence;
  readonly #samples = new Samples();
  #announced = new SeldomSearchedNames(ANNOUNCED_NAMES);
  /** Registers from before this process that were found decided. Once the store saves that, they no longer look old. */
  readonly #oldVotes = new RecentNames(ANNOUNCED_NAMES);
  /** The found decisions, the oldest first. */
  readonly #waiting = new Map<string, Found>();
  #waitingBytes = 0;
  /** In regions, the values that this member got chosen within `AWAITED_MS`. */
  #chosen: { readonly decides: readonly Decide[]; readonly atMs: number }[] = [];
  /** Whether all decisions at its own ballots were announced, so that a write that wins at one needs no lookup. */
  #areOwnAnnounced = true;
  #isSpread = false;
  #restarts = 0;
  #tookOverMs: number | undefined;
  #reportedMs = Number.NEGATIVE_INFINITY;

  constructor(parts: AnnouncerParts) {
    this.#parts = parts;
    this.#sequencer = new Sequencer(parts.clock, parts.random);
    this.#absence = new Absence(parts.clock);
  }

  /** Reviews the found decisions from time to time. */
  async run(lifetime: Lifetime): Promise<void> {
    const { clock, hasAllRules } = this.#parts;
    for (;;) {
      const sleptMs = clock.now();
      await lifetime.sleep(REVIEW_MS);
      if (lifetime.hasEnded) return;
      if (clock.now() - sleptMs > SUSPENDED_MS) this.#absence.onAway();
      this.#lookAround();
      if (!this.#hasWork) continue;
      const askedMs = clock.now();
      const mayPublish = (await hasAllRules()) && clock.now() - askedMs < SUSPENDED_MS;
      if (mayPublish && !lifetime.hasEnded) this.#review();
    }
  }

  onChosen(decides: readonly Decide[]): void {
    for (const decide of decides) if (!isOfSystem(decide.name)) this.#publish(decide);
    this.onTold(decides);
    if (this.#isSpread) this.#chosen.push({ decides, atMs: this.#parts.clock.now() });
  }

  onTold(decides: readonly Decide[]): void {
    for (const { name } of decides) this.#announced.add(name);
    if (this.#waiting.size > 0) for (const { name } of decides) this.#remove(name);
  }

  onFound(decides: readonly Decide[]): void {
    const kind = this.#absence.cause ?? 'missed';
    for (const decide of decides) {
      if (isOfSystem(decide.name)) continue;
      if (this.#isOwn(decide.decision)) this.#areOwnAnnounced = false;
      if ((kind !== 'away' || this.#isSpread) && !this.#isHistory(decide.name)) this.#wait(decide, kind);
    }
  }

  /** A crash can lose the flag "decided" of old registers, and whoever reads one finds it again. */
  #isHistory(name: string): boolean {
    if (this.#oldVotes.has(name)) return true;
    const isOld = this.#parts.isOldVote(name);
    if (isOld) this.#oldVotes.add(name);
    return isOld;
  }

  onWon(name: string, decision: Decision): void {
    if (isOfSystem(name) || (this.#areOwnAnnounced && this.#isOwn(decision))) return;
    this.#wait({ type: 'decide', name, decision }, 'won');
  }

  /**
   * The last announcements may be lost. The replies behind them were lost too, so those clients will ask again. In
   * regions, however, a forwarder has replied, and may still get its notice. So the latest decisions count as missed.
   * Each region may also have had an acting leader meanwhile, so the home takes the writes over without having left them.
   */
  onReconnect(): void {
    this.#areOwnAnnounced = false;
    this.#announced = new SeldomSearchedNames(ANNOUNCED_NAMES);
    this.#absence.onAway();
    if (this.#isSpread) this.onTakeOver();
    const latest = this.#chosen.splice(0).flatMap(({ decides }) => decides);
    for (const decide of latest.reverse()) if (!isOfSystem(decide.name)) this.#wait(decide, 'missed');
  }

  /**
   * Watchers cannot detect the loss of the last announcements of a writer that has ended, because no number follows them.
   * One that lives on continues its numbers when it writes again.
   */
  onTakeOver(): void {
    if (this.#parts.store.registers > 0) this.#tookOverMs = this.#parts.clock.now();
  }

  #lookAround(): void {
    const { clock, store, status, isSpread, isPredecessorUp } = this.#parts;
    const now = status();
    this.#isSpread ||= isSpread();
    this.#absence.review(now, now.region !== undefined || this.#isSpread);
    this.#chosen = this.#chosen.filter(({ atMs }) => clock.now() - atMs < AWAITED_MS);
    if (this.#tookOverMs !== undefined && clock.now() - this.#tookOverMs >= HANDOVER_MS) {
      if (this.#isSpread || !isPredecessorUp()) this.#sequencer.suspectLoss(this.#tookOverMs);
      this.#tookOverMs = undefined;
    }
    if (!this.#isSpread) return;
    // A process that has ended may have owed its region some announcements.
    const restarts = [store.identity, ...now.peers].reduce((sum, { incarnation }) => sum + (incarnation ?? 1) - 1, 0);
    if (restarts !== this.#restarts) this.#sequencer.suspectLoss();
    this.#restarts = restarts;
  }

  get #hasWork(): boolean {
    const [oldest] = this.#waiting.values();
    return (oldest !== undefined && oldest.dueMs <= this.#parts.clock.now()) || this.#isReportDue;
  }

  get #isReportDue(): boolean {
    return !this.#samples.isEmpty && this.#parts.clock.now() - this.#reportedMs >= REPORT_MS;
  }

  #review(): void {
    const { clock, store } = this.#parts;
    let budgetBytes = BUDGET_BYTES;
    for (const { decide, dueMs, kind } of this.#waiting.values()) {
      if (dueMs > clock.now()) break;
      this.#remove(decide.name);
      if (store.retired.covers(decide.name)) continue;
      if (kind === 'won' || (kind === 'missed' && budgetBytes > 0)) {
        budgetBytes -= bytesOf(decide);
        this.#announced.add(decide.name);
        this.#publish(decide);
      } else this.#leaveOut(decide, kind);
    }
    if (this.#isReportDue) this.#reportLoss();
  }

  #wait(decide: Decide, kind: Found['kind']): void {
    const { name } = decide;
    if (this.#announced.has(name)) return;
    const found = this.#waiting.get(name);
    if (found !== undefined) {
      if (kind === 'won') found.kind = kind;
    } else if (this.#waitingBytes >= WAITING_BYTES_MAX) this.#leaveOut(decide, kind);
    else {
      this.#waiting.set(name, { decide, kind, dueMs: this.#parts.clock.now() + GRACE_MS });
      this.#waitingBytes += bytesOf(decide);
    }
  }

  #leaveOut(decide: Decide, kind: Found['kind']): void {
    if (kind === 'away') this.#sequencer.suspectLoss();
    else this.#samples.add(decide);
  }

  /** Publishes a few skipped decisions with a sequence header that makes watches yield a gap. Watches receive only decisions. */
  #reportLoss(): void {
    const { clock, store, publish } = this.#parts;
    this.#reportedMs = clock.now();
    this.#sequencer.suspectLoss();
    let budgetBytes = BUDGET_BYTES;
    for (const decide of this.#samples.take()) {
      if (budgetBytes <= 0 || store.retired.covers(decide.name)) continue;
      budgetBytes -= bytesOf(decide);
      publish(decide.name, decide.decision, this.#sequencer.repeated());
    }
  }

  #publish({ name, decision }: Decide): void {
    this.#parts.publish(name, decision, this.#sequencer.next(name));
  }

  #remove(name: string): void {
    const found = this.#waiting.get(name);
    if (found !== undefined) this.#waitingBytes -= bytesOf(found.decide);
    this.#waiting.delete(name);
  }

  /** A replacement store repeats the incarnations of the old one, so an old decision can have such a ballot too. */
  #isOwn({ ballot }: Decision): boolean {
    const { member, incarnation } = this.#parts.store.identity;
    return ballot.member === member && ballot.incarnation === incarnation;
  }
}

function bytesOf({ name, decision }: Decide): number {
  return name.length + decision.proposal.value.length + ENTRY_OVERHEAD_BYTES;
}
