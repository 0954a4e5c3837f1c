import type { MemberId } from '../../../protocol/ballot.ts';
import type { Opening } from '../../../protocol/messages.ts';
import type { Beaten, Chosen } from '../../../protocol/proposer.ts';
import { isQuorum, majority } from '../../../protocol/quorum.ts';
import { type OpeningVote, startOpening } from '../../../protocol/round-zero.ts';
import type { MemberContext } from '../context.ts';
import { OUTPACED_FACTOR } from '../disk-speed.ts';
import type { Messenger } from '../messenger.ts';
import { type Worker, WorkerBatch } from '../workers.ts';
import type { OpeningSeries } from './opening-series.ts';
import type { ProposerWork } from './proposer-machine.ts';

interface OpeningListener {
  /** Called once this member's acceptor has saved its vote, even if the batch is over by then. */
  readonly onSaved: () => void;
  /** @param isWhole whether every write was chosen by this opening. */
  readonly onDone: (outcomes: readonly (Chosen | Beaten)[], isWhole: boolean) => void;
}

/** An opening: a batch with phase 2 alone. */
export class OpeningBatch extends WorkerBatch implements ProposerWork {
  readonly isOpening = true;
  readonly isBound = true;
  readonly #series: OpeningSeries;
  readonly #listener: OpeningListener;
  readonly #startedMs: number;
  #vote: OpeningVote;
  /** The time in which a majority answered, if that was before this member's own acceptor did. */
  #othersMs = Number.POSITIVE_INFINITY;

  constructor(
    context: MemberContext,
    messenger: Messenger,
    worker: Worker<ProposerWork>,
    opening: Opening,
    series: OpeningSeries,
    listener: OpeningListener,
  ) {
    super(context, messenger, worker);
    this.#series = series;
    this.#listener = listener;
    this.#startedMs = context.clock.now();
    this.#vote = startOpening(opening);
  }

  /** Does nothing: an opening has no phase 1. */
  prepare(): void {}

  accept(): void {
    const { self, rules, members } = this.context;
    const stop = this.messenger.askOpening(
      this.#vote.opening,
      this.#series.lastQuorum,
      (from, opened) => {
        this.#vote = rules.onOpened(this.#vote, from, opened);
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
    if (this.#vote.refusals.size === 0) disk.speed.noteOpening(this.#othersMs);
    this.#series.lastQuorum = this.#isSettled ? this.#vote.answered.filter((member) => member !== self) : [];
    this.finish(() => {
      const outcomes = rules.outcomesOf(this.#vote, members);
      this.#listener.onDone(outcomes, rules.isWhole(outcomes));
    });
  }

  /** Round 0 needs the home's own vote. It waits for that, unless rounds among the others would have been over by now. */
  protected override isOvertakenBy(members: readonly MemberId[]): boolean {
    const isOutpaced = this.#waitedMs > OUTPACED_FACTOR * this.#othersMs;
    return isOutpaced || isQuorum(this.#vote.opening.ballot, members, this.context.members);
  }

  get #waitedMs(): number {
    return this.context.clock.now() - this.#startedMs;
  }

  get #isSettled(): boolean {
    return this.context.rules.isOpeningSettled(this.#vote, this.context.members);
  }
}
