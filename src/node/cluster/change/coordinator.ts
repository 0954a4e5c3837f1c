import { DamagedBlockError } from '../../../common/contract/damaged-block.ts';
import { encodeChoice } from '../../../common/formats/epoch.ts';
import type { PulledRegister } from '../../../common/formats/journal.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { followedOf, type Replica, UNKNOWN_STORE } from '../../../protocol/epochs.ts';
import { type Decision, epochOfTransfer, registerOfEpoch } from '../../../protocol/register.ts';
import type { CatchUp } from '../../follow/catch-up.ts';
import { GoneError, type Source } from '../../follow/source.ts';
import type { Acceptor } from '../../roles/acceptor/acceptor.ts';
import type { MemberContext } from '../../roles/context.ts';
import type { Peers } from '../peers.ts';
import { Delays } from './delays.ts';
import { type EpochRegisters, writerOfPart } from './epoch-registers.ts';
import { type Sealed, Seals } from './seals.ts';
import type { Step } from './step.ts';
import { TransferSearch } from './transfer-search.ts';
import type { WaitLog } from './wait-log.ts';

export interface CoordinatorParts {
  readonly peers: Peers;
  readonly acceptor: Acceptor;
  readonly catchUp: CatchUp;
  readonly sourceOf: (replica: Replica) => Source;
  readonly registers: EpochRegisters;
  readonly waitLog: Pick<WaitLog, 'report'>;
}

export type Sealing = 'MAJORITY_SEALED' | 'FAILED';

export type Collected =
  | 'COLLECTED'
  /** A sealed member lags, is slow or does not answer, and the other seals are enough. */
  | 'LEFT_OUT'
  /** A sealed member lags, and its seal is needed. */
  | 'LAGGING'
  /** Too few of the sealed members answer. */
  | 'FAILED';

/** A store that lacks more bytes than this catches up first, because every member must save the transferred state. */
const LACKED_BYTES_MAX = 65_536;
/** A lagging member that copies nothing for this long is no longer waited for: the transferred state includes what it lacks. */
const STALLED_MS = 3_000;
/** A change is abandoned after this many requests for seals that reach a majority, but too few of the next members. */
const SEAL_ROUNDS = 3;
/** The same limit if a missing member is heard meanwhile. A slow disk must finish its commit, then save the seal. */
const SEAL_ROUNDS_IF_HEARD = 8;
/** A coordinator that has worked this long yields to one that has made more progress. A quick one is done by then. */
const GIVE_WAY_AFTER_MS = 3_000;

/** Ends an epoch: seals the members, collects the transferred state of the best majority, and gets the next members chosen. */
export class Coordinator {
  /** The members that an operator wants; otherwise the present ones go on. */
  wanted: readonly Replica[] | undefined;
  readonly #context: MemberContext;
  readonly #parts: CoordinatorParts;
  readonly #delays: Delays;
  #next: readonly Replica[] = [];
  #sealed: readonly Sealed[] = [];
  #counted: readonly Sealed[] = [];
  #transferredState: readonly PulledRegister[] = [];
  /** The members that did not answer during a comparison, and those that lacked many decisions. */
  readonly #silent = new Set<MemberId>();
  readonly #lagging = new Set<MemberId>();
  /** The lagging members that were waited for. Whatever they still lack goes into the transferred state. */
  readonly #awaited = new Set<MemberId>();
  #beganMs: number | undefined;
  /** The highest number of a part that any coordinator has got decided. */
  #furthestPart = 0;

  constructor(context: MemberContext, parts: CoordinatorParts) {
    this.#context = context;
    this.#parts = parts;
    this.#delays = new Delays(context);
  }

  /** Seals a majority that has enough of the next members. If those stay silent, the present members go on. */
  async seal(step: Step): Promise<Sealing> {
    const { life, rules, clock } = this.#context;
    const { epoch } = this.#parts.peers;
    this.#beganMs ??= clock.now();
    step.waitsFor('waits for a majority to admit it, or for a member of the next epoch');
    // Others do not count the votes of this member before they admit it.
    if (life.state !== 'serving') return await step.pause().then(() => 'FAILED');
    this.#next = this.wanted ?? epoch.replicas;
    const unknown = this.#next.find(({ storeId }) => storeId === UNKNOWN_STORE);
    if (unknown !== undefined) {
      step.waitsFor(`waits to learn which store ${unknown.member} votes with`);
      return await step.pause().then(() => 'FAILED');
    }
    const seals = new Seals(this.#context, this.#parts);
    step.waitsFor('waits for its disk');
    for (let rounds = 0; !step.signal.aborted && !this.#isEnough(seals.all);) {
      await seals.ask((sealed) => this.#isEnough(sealed));
      step.waitsFor(`waits for ${seals.missing.join(', ')} to answer`);
      if (rules.hasEnded(epoch, storesOf(seals.all))) rounds += 1;
      if (!step.signal.aborted && this.#shouldGiveUp(seals, rounds)) this.#abandon(seals.missing);
    }
    seals.stop();
    // A later attempt may be under way, with seals of its own.
    if (step.signal.aborted) return 'FAILED';
    this.#sealed = seals.all;
    this.#context.reach?.('sealing: majority sealed');
    return 'MAJORITY_SEALED';
  }

  /** Finds the transferred state of the best majority, unless one of its members lags, is slow, or is silent. */
  async collect(step: Step): Promise<Collected> {
    const counted = this.#best();
    // The choice of seals is a guess about speed, so safety must not depend on it: check that they are enough.
    if (!this.#isEnough(counted)) return 'FAILED';
    step.waitsFor(`compares the journals of ${counted.map(({ member }) => member).join(', ')}`);
    const roomOf = ({ member }: Sealed) => (this.#awaited.has(member) ? Number.POSITIVE_INFINITY : LACKED_BYTES_MAX);
    const search = new TransferSearch(this.#context, counted, (replica) => this.#journalOf(replica), roomOf);
    this.#counted = counted;
    try {
      if (!(await search.run(step, () => counted.every((one) => this.#prompt().includes(one))))) return 'LEFT_OUT';
    } catch (cause) {
      if (!(cause instanceof GoneError)) throw cause;
      this.#context.reach?.('collecting: member silent');
      if (cause.member === undefined) return 'FAILED';
      this.#silent.add(cause.member);
      return this.#counts(cause.member) ? 'FAILED' : 'LEFT_OUT';
    }
    if (step.signal.aborted) return 'FAILED';
    const { laggard, registers } = search;
    this.#transferredState = registers;
    this.#context.reach?.(laggard === undefined ? 'collecting: complete' : 'collecting: member lags');
    if (laggard === undefined) return 'COLLECTED';
    this.#lagging.add(laggard.member);
    return this.#counts(laggard.member) ? 'LAGGING' : 'LEFT_OUT';
  }

  /** Waits until the lagging members have caught up, another majority is better, or the copying has stalled. */
  async awaitLaggard(step: Step): Promise<void> {
    const { clock } = this.#context;
    const seals = new Seals(this.#context, this.#parts);
    // A sealed journal gains no votes, but it grows. A slow member would never reach an end that moves.
    const ends = [...this.#sealed];
    let progress = { commits: 0, atMs: clock.now() };
    for (
      let chargedMs = clock.now();
      !step.signal.aborted && clock.now() - progress.atMs < STALLED_MS;
      await step.pause()
    ) {
      // Speed up this member's catch-up. The request for seals does the same at the others.
      this.#parts.catchUp.wake();
      await seals.ask((sealed) => this.#isEnough(sealed));
      if (step.signal.aborted) break;
      if (this.#isEnough(seals.all)) this.#sealed = seals.all;
      ends.push(...this.#sealed.filter((one) => !storesOf(ends).includes(one.storeId)));
      this.#noteCaughtUp(ends);
      const behind = this.#laggardsOf(this.#best());
      if (behind.length === 0) break;
      for (const { member } of behind) this.#delays.charge(member, clock.now() - chargedMs);
      chargedMs = clock.now();
      step.waitsFor(`waits for ${behind.map(({ member }) => member).join(', ')} to copy earlier decisions`);
      const commits = behind.flatMap((one) => [one, ...one.follows]).reduce((sum, { commit }) => sum + commit, 0);
      if (commits !== progress.commits) progress = { commits, atMs: clock.now() };
    }
    seals.stop();
    for (const { member } of this.#laggardsOf(this.#best())) this.#awaited.add(member);
  }

  /** Proposes the next epoch. Returns the decision, which may be another member's, or undefined after a timeout. */
  async choose(step: Step): Promise<Decision | undefined> {
    const { registers } = this.#parts;
    const number = this.#context.store.identity.epoch + 1;
    step.waitsFor('waits for a majority to choose the next members');
    const transferredState = await registers.writeTransferredState(number, this.#transferredState, step);
    if (transferredState === undefined) return undefined;
    this.#context.reach?.('choosing: transferred state decided');
    const replicas = this.#next;
    // The journal of a store whose seal does not count may have votes that nobody collected.
    const journals = this.#counted
      .filter(({ storeId }) => storesOf(replicas).includes(storeId))
      .map(({ member, storeId, commit }) => ({ member, storeId, commit }));
    const value = encodeChoice({ number, replicas, seals: storesOf(this.#counted), transferredState, journals });
    return await registers.write(registerOfEpoch(number), value);
  }

  /**
   * Notes a decided register, and returns whether to leave the work to the coordinator that wrote it. Several of them
   * send the same values over the same links, and on a slow link they all time out. Only a part beyond all earlier
   * ones counts, so a member that keeps crashing and starting over holds nobody up.
   */
  isOvertakenBy(name: string): boolean {
    const { store, clock, credentials } = this.#context;
    if (epochOfTransfer(name) !== store.identity.epoch + 1) return false;
    const { session, part } = writerOfPart(name);
    if (part <= this.#furthestPart) return false;
    this.#furthestPart = part;
    const isSlow = this.#beganMs !== undefined && clock.now() - this.#beganMs >= GIVE_WAY_AFTER_MS;
    return isSlow && session !== credentials().session && part >= this.#parts.registers.written;
  }

  /**
   * Returns the journal of a sealed store. At a damaged block this member's own counts as silent, as it does for its
   * peers. Any other failed read of the disk stops the member, even after the search.
   */
  #journalOf(replica: Replica): Source {
    const source = this.#delays.timed(replica.member, this.#parts.sourceOf(replica));
    return (pull, filter) => {
      const page = source(pull, filter).catch((cause: unknown) => {
        throw cause instanceof DamagedBlockError ? new GoneError(replica.member) : cause;
      });
      this.#context.lifetime.run(page.catch((cause: unknown) => cause instanceof GoneError || Promise.reject(cause)));
      return page;
    };
  }

  #isEnough(sealed: readonly Replica[]): boolean {
    const { hasEnded, hasContinuing } = this.#context.rules;
    const { epoch } = this.#parts.peers;
    return hasEnded(epoch, storesOf(sealed)) && hasContinuing(epoch, this.#next, storesOf(sealed));
  }

  /** Returns whether to stop waiting for the seals of the next members, after some requests that reached a majority. */
  #shouldGiveUp({ all, missing }: Seals, rounds: number): boolean {
    if (rounds < SEAL_ROUNDS || this.#isEnough(all)) return false;
    const { clock, timeouts } = this.#context;
    const sinceMs = clock.now() - timeouts.phaseMs;
    const isHeard = (member: MemberId) => (this.#parts.peers.get(member)?.heardMs ?? sinceMs) > sinceMs;
    return rounds >= SEAL_ROUNDS_IF_HEARD || !missing.some(isHeard);
  }

  /** Returns the seals without those of slow members that the change can do without. */
  #prompt(): readonly Sealed[] {
    return this.#delays.withoutSlow(this.#sealed, (sealed) => this.#isEnough(sealed));
  }

  /** Returns the seals to count: without slow, silent and lagging members if the others are enough. */
  #best(): readonly Sealed[] {
    const prompt = this.#prompt();
    const answering = prompt.filter(({ member }) => !this.#silent.has(member));
    const upToDate = answering.filter(({ member }) => !this.#lagging.has(member));
    const isEnough = (sealed: readonly Sealed[]) => this.#isEnough(sealed);
    return this.#context.rules.bestSeals([upToDate, answering].find(isEnough) ?? prompt, isEnough);
  }

  #counts(member: MemberId): boolean {
    return this.#best().some((one) => one.member === member);
  }

  #laggardsOf(sealed: readonly Sealed[]): readonly Sealed[] {
    return sealed.filter(({ member }) => this.#lagging.has(member));
  }

  /** Stops counting a member as lagging once it has followed enough journals to these ends: the rest may be slow. */
  #noteCaughtUp(ends: readonly Sealed[]): void {
    for (const one of this.#laggardsOf(this.#sealed)) {
      if (!this.#isEnough(ends.filter((end) => end.member === one.member || followedOf(one, end) >= end.commit)))
        continue;
      this.#lagging.delete(one.member);
      this.#awaited.add(one.member);
      this.#delays.forgive(one.member);
    }
  }

  #abandon(missing: readonly MemberId[]): void {
    this.#context.reach?.('sealing: change abandoned');
    this.wanted = undefined;
    this.#next = this.#parts.peers.epoch.replicas;
    this.#parts.waitLog.report(
      `Too few of the members that would stay have answered (no answer from: ${missing.join(', ') || 'none'}), so the present members go on. Repeat the change when more of them are up.`,
    );
  }
}

function storesOf(replicas: readonly Replica[]): readonly string[] {
  return replicas.map(({ storeId }) => storeId);
}
