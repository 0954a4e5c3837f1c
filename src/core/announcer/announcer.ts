import type { Stamp } from '../../contract/announcement-stamp.ts';
import type { MemberStatus } from '../../contract/status.ts';
import type { Announcing, Clock, Random, Store } from '../../ports.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import type { Decide } from '../../protocol/messages.ts';
import { type Decision, isOfSystem } from '../../protocol/register.ts';
import type { Lifetime } from '../../timing/lifetime.ts';
import { ENTRY_OVERHEAD_BYTES } from '../message-limits.ts';
import { AnnouncedNames } from './announced-names.ts';
import { Samples } from './samples.ts';
import { Stamps } from './stamps.ts';

/*
 * The member that gets a value chosen announces it before it tells anybody else, on the same connection. So a member that
 * it has told knows that the announcement came the same way. A decision that a member finds in any other manner, and is
 * not told of soon after, may not have been announced on its side of the network, and it announces that itself.
 *
 * It leaves out its backlog after an absence, and whatever exceeds its budget. It then reports a suspected loss instead,
 * as it does while it is cut off. A wrong suspicion costs a duplicate or a gap. No answer to a client depends on any of it.
 */

const REVIEW_MS = 500;
/** How long a found decision waits for word from the member that got it chosen. */
const GRACE_MS = 1_500;
/** After this time, a member that waited for word of a chosen value has announced it. */
const AWAITED_MS = 2 * GRACE_MS;
/** How long the member that took the writes before may still be completing them. */
const HANDOVER_MS = 1_500;
/** A process whose review is this late was suspended, and NATS may have dropped it. */
const SUSPENDED_MS = 5_000;
/** The pause between two reports of a loss that goes on. */
const REPORT_MS = 4_000;
/** What one review may publish besides won writes, so that votes keep most of a thin link. */
const BUDGET_BYTES = 131_072;
const WAITING_BYTES_MAX = 16_777_216;
const ANNOUNCED_NAMES = 16_384;

export interface AnnouncerParts {
  readonly store: Pick<Store, 'identity' | 'registers' | 'retired'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly random: Random;
  readonly publish: (name: string, decision: Decision, stamp: Stamp) => void;
  readonly status: () => Pick<MemberStatus, 'epoch' | 'notReady' | 'behindMs' | 'region' | 'peers'>;
  /** Returns whether the members are known to be in several regions. */
  readonly isSpread: () => boolean;
}

interface Found {
  readonly decide: Decide;
  readonly dueMs: number;
  /** `owed`: this member has answered `won`, or made the ballot. The last two are backlogs. */
  kind: 'owed' | 'missed' | 'after absence' | 'after start';
}

/** Publishes the decisions of a voter, through all of its epochs. */
export class Announcer implements Announcing {
  readonly #parts: AnnouncerParts;
  readonly #stamps: Stamps;
  readonly #samples = new Samples();
  readonly #announced = new AnnouncedNames(ANNOUNCED_NAMES);
  /** The found decisions, the oldest first. */
  readonly #waiting = new Map<string, Found>();
  #waitingBytes = 0;
  /** In regions, the values that this member got chosen within `AWAITED_MS`. */
  #chosen: { readonly decides: readonly Decide[]; readonly atMs: number }[] = [];
  /** What a decision that is found now counts as. */
  #finds: Found['kind'] = 'after start';
  #absentMs = Number.NEGATIVE_INFINITY;
  #hasReconnected = false;
  #isSpread = false;
  /** Whether its NATS cluster has a name, so that there may be links between servers. */
  #hasRegion = false;
  #restarts = 0;
  #tookOverMs: number | undefined;
  #isReportDue = false;
  #reportedMs = Number.NEGATIVE_INFINITY;

  constructor(parts: AnnouncerParts) {
    this.#parts = parts;
    this.#stamps = new Stamps(parts.clock, parts.random);
  }

  /** Reviews the found decisions from time to time. */
  async run(lifetime: Lifetime): Promise<void> {
    const { clock } = this.#parts;
    while (!lifetime.hasEnded) {
      const sleptMs = clock.now();
      await lifetime.sleep(REVIEW_MS);
      if (clock.now() - sleptMs > SUSPENDED_MS) this.#noteAbsence();
      if (!lifetime.hasEnded) this.#review();
    }
  }

  onChosen(decides: readonly Decide[]): void {
    for (const decide of decides) if (!isOfSystem(decide.name)) this.#publish(decide);
    this.onTold(decides);
    if (this.#isSpread) this.#chosen.push({ decides, atMs: this.#parts.clock.now() });
  }

  onTold(decides: readonly Decide[]): void {
    this.#noteAnnounced(decides.map(({ name }) => name));
    this.#sample(decides[0]);
  }

  onFound(decides: readonly Decide[]): void {
    for (const decide of decides) this.#wait(decide, this.#isOwn(decide.decision) ? 'owed' : this.#finds);
  }

  onWon(name: string, decision: Decision): void {
    if ((this.#isOwn(decision) && !this.#hasReconnected) || this.#announced.has(name)) return;
    // In regions, a member usually knows that its write has won before the opener does.
    if (this.#isSpread || this.#parts.isSpread()) this.#wait({ type: 'decide', name, decision }, 'owed');
    else this.#announce({ type: 'decide', name, decision });
  }

  /**
   * What was sent last may be lost. So were the answers behind it, and their clients will ask again. In regions, however,
   * another member has answered, and may yet be told over the new connection. So the latest values are announced again.
   */
  onReconnect(): void {
    this.#hasReconnected = true;
    this.#announced.clear();
    this.#noteAbsence();
    if (this.#isSpread) this.#isReportDue = true;
    const latest = this.#chosen.splice(0).flatMap(({ decides }) => decides);
    const live = latest.filter(({ name }) => !isOfSystem(name) && !this.#parts.store.retired.covers(name));
    for (const decide of withinBudget(live.reverse())) this.#announce(decide);
  }

  /** A watcher notices a loss by the next number, and none follows the last announcements of the member before. */
  onTakeOver(): void {
    if (this.#parts.store.registers > 0) this.#tookOverMs = this.#parts.clock.now();
  }

  #review(): void {
    const { clock, store } = this.#parts;
    this.#lookAround();
    this.#endHandover();
    this.#chosen = this.#chosen.filter(({ atMs }) => clock.now() - atMs < AWAITED_MS);
    let budgetBytes = BUDGET_BYTES;
    for (const { decide, dueMs, kind } of this.#waiting.values()) {
      if (dueMs > clock.now()) break;
      this.#remove(decide.name);
      if (store.retired.covers(decide.name)) continue;
      if (kind === 'owed' || (kind === 'missed' && budgetBytes > 0)) {
        budgetBytes -= bytesOf(decide);
        this.#announce(decide);
      } else this.#leaveOut(decide, kind);
    }
    this.#samples.remove((name) => store.retired.covers(name));
    if (this.#isReportDue && clock.now() - this.#reportedMs >= REPORT_MS) this.#reportLoss();
  }

  #lookAround(): void {
    const { clock, store, status, isSpread } = this.#parts;
    const { epoch, notReady, behindMs, region, peers } = status();
    this.#isSpread ||= isSpread();
    this.#hasRegion = region !== undefined || this.#isSpread;
    if (notReady !== undefined || epoch === NO_EPOCH) this.#noteAbsence();
    else if (behindMs !== null && behindMs < clock.now() - this.#absentMs) this.#finds = 'missed';
    // A member that is cut off finds nothing, while the others may go on deciding.
    if (this.#hasRegion && notReady?.includes('quorum') && !notReady.includes('state')) this.#isReportDue = true;
    if (!this.#isSpread) return;
    // A process that has ended may have owed its region some announcements.
    const restarts = [store.identity, ...peers].reduce((sum, { incarnation }) => sum + (incarnation ?? 1) - 1, 0);
    if (restarts !== this.#restarts) this.#stamps.suspectLoss();
    this.#restarts = restarts;
  }

  #endHandover(): void {
    if (this.#tookOverMs === undefined || this.#parts.clock.now() - this.#tookOverMs < HANDOVER_MS) return;
    this.#stamps.suspectLoss(this.#tookOverMs);
    this.#tookOverMs = undefined;
  }

  #noteAbsence(): void {
    this.#absentMs = this.#parts.clock.now();
    if (this.#finds === 'missed') this.#finds = 'after absence';
  }

  #wait(decide: Decide, kind: Found['kind']): void {
    const { name } = decide;
    if (isOfSystem(name) || this.#announced.has(name)) return;
    const found = this.#waiting.get(name);
    if (found !== undefined) {
      if (kind === 'owed') found.kind = kind;
    } else if (kind !== 'owed' && this.#waitingBytes >= WAITING_BYTES_MAX) this.#leaveOut(decide, kind);
    else {
      this.#waiting.set(name, { decide, kind, dueMs: this.#parts.clock.now() + GRACE_MS });
      this.#waitingBytes += bytesOf(decide);
    }
  }

  #leaveOut(decide: Decide, kind: Found['kind']): void {
    if (kind === 'missed' || (kind === 'after absence' && this.#hasRegion)) {
      this.#sample(decide);
      this.#isReportDue = true;
    } else if (this.#isSpread) this.#stamps.suspectLoss();
  }

  /** Repeats a few decisions with a stamp that makes watches yield a gap. Nothing else reaches every watcher. */
  #reportLoss(): void {
    this.#isReportDue = false;
    this.#reportedMs = this.#parts.clock.now();
    this.#stamps.suspectLoss();
    for (const { name, decision } of withinBudget(this.#samples.all)) {
      this.#parts.publish(name, decision, this.#stamps.repeated());
    }
  }

  #announce(decide: Decide): void {
    this.#noteAnnounced([decide.name]);
    this.#publish(decide);
  }

  #publish({ name, decision }: Decide): void {
    this.#parts.publish(name, decision, this.#stamps.next(name));
  }

  #noteAnnounced(names: readonly string[]): void {
    this.#announced.add(names);
    if (this.#waiting.size > 0) for (const name of names) this.#remove(name);
  }

  #remove(name: string): void {
    const found = this.#waiting.get(name);
    if (found !== undefined) this.#waitingBytes -= bytesOf(found.decide);
    this.#waiting.delete(name);
  }

  #sample(decide: Decide | undefined): void {
    if (decide !== undefined && !isOfSystem(decide.name)) this.#samples.add(decide);
  }

  #isOwn({ ballot }: Decision): boolean {
    const { member, incarnation } = this.#parts.store.identity;
    return ballot.member === member && ballot.incarnation === incarnation;
  }
}

function* withinBudget(decides: readonly Decide[]): Generator<Decide> {
  let budgetBytes = BUDGET_BYTES;
  for (const decide of decides) {
    if (budgetBytes <= 0) return;
    budgetBytes -= bytesOf(decide);
    yield decide;
  }
}

function bytesOf({ name, decision }: Decide): number {
  return name.length + decision.proposal.value.length + ENTRY_OVERHEAD_BYTES;
}
