import type { MemberId } from '../../../protocol/ballot.ts';
import type { FastAccept } from '../../../protocol/messages.ts';
import type { Beaten, Chosen } from '../../../protocol/proposer.ts';
import { isQuorum, majority } from '../../../protocol/quorum.ts';
import { type FastAcceptVote, startFastAccept } from '../../../protocol/round-zero.ts';
import type { MemberContext } from '../context.ts';
import { OUTPACED_FACTOR } from '../disk-speed.ts';
import type { Messenger } from '../messenger.ts';
import { type Worker, WorkerBatch } from '../workers.ts';
import type { FastAcceptSeries } from './fast-accept-series.ts';
import type { ProposerWork } from './proposer-machine.ts';

interface FastAcceptListener {
  /** Called once this member's acceptor has saved its vote, even if the batch is over by then. */
  readonly onSaved: () => void;
  /** @param isWhole whether every write was chosen by this fast accept. */
  readonly onDone: (outcomes: readonly (Chosen | Beaten)[], isWhole: boolean) => void;
}

/** A fast accept: a batch with phase 2 alone. */
export class FastAcceptBatch extends WorkerBatch implements ProposerWork {
  readonly isFastPath = true;
  readonly isBound = true;
  readonly #series: FastAcceptSeries;
  readonly #listener: FastAcceptListener;
  readonly #startedMs: number;
  #vote: FastAcceptVote;
  /** The time in which a majority answered, if that was before this member's own acceptor did. */
  #othersMs = Number.POSITIVE_INFINITY;

  constructor(
    context: MemberContext,
    messenger: Messenger,
    worker: Worker<ProposerWork>,
    fastAccept: FastAccept,
    series: FastAcceptSeries,
    listener: FastAcceptListener,
  ) {
    super(context, messenger, worker);
    this.#series = series;
    this.#listener = listener;
    this.#startedMs = context.clock.now();
    this.#vote = startFastAccept(fastAccept);
  }

  /** Does nothing: a fast accept has no phase 1. */
  prepare(): void {}

  accept(): void {
    const { self, rules, members } = this.context;
    const stop = this.messenger.askFastAccept(
      this.#vote.fastAccept,
      this.#series.lastQuorum,
      (from, fastAccepted) => {
        this.#vote = rules.onFastAccepted(this.#vote, from, fastAccepted);
        const { answered } = this.#vote;
        if (answered.length === majority(members) && !answered.includes(self)) this.#othersMs = this.#waitedMs;
        if (this.#isSettled) this.notify({ type: 'ACCEPTED' });
      },
      this.#listener.onSaved,
    );
    this.listenUntilDone(stop);
  }

  report(): void {
    const { self, rules, members, disk } = this.context;
    // A refusal needs no commit, so it says nothing about a disk.
    if (this.#vote.refusals.size === 0) disk.speed.noteFastAccept(this.#othersMs);
    this.#series.lastQuorum = this.#isSettled ? this.#vote.answered.filter((member) => member !== self) : [];
    this.finish(() => {
      const outcomes = rules.outcomesOf(this.#vote, members);
      this.#listener.onDone(outcomes, rules.isWhole(outcomes));
    });
  }

  /** Round 0 needs the home's own vote. It waits for that, unless rounds among the others would have been over by now. */
  protected override isOvertakenBy(members: readonly MemberId[]): boolean {
    const isOutpaced = this.#waitedMs > OUTPACED_FACTOR * this.#othersMs;
    return isOutpaced || isQuorum(this.#vote.fastAccept.ballot, members, this.context.members);
  }

  get #waitedMs(): number {
    return this.context.clock.now() - this.#startedMs;
  }

  get #isSettled(): boolean {
    return this.context.rules.isFastAcceptSettled(this.#vote, this.context.members);
  }
}
