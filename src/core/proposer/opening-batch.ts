import type { Opening } from '../../protocol/messages.ts';
import type { Beaten, Chosen } from '../../protocol/proposer.ts';
import { type OpeningVote, startOpening } from '../../protocol/round-zero.ts';
import type { MemberContext } from '../context.ts';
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
  readonly #messenger: Messenger;
  readonly #series: OpeningSeries;
  readonly #listener: OpeningListener;
  #vote: OpeningVote;

  constructor(
    context: MemberContext,
    messenger: Messenger,
    worker: Worker<ProposerWork>,
    opening: Opening,
    series: OpeningSeries,
    listener: OpeningListener,
  ) {
    super(context, worker);
    this.#messenger = messenger;
    this.#series = series;
    this.#listener = listener;
    this.#vote = startOpening(opening);
  }

  /** Does nothing: an opening has no phase 1. */
  prepare(): void {}

  accept(): void {
    const { rules } = this.context;
    const stop = this.#messenger.askOpening(
      this.#vote.opening,
      this.#series.lastQuorum,
      (from, opened) => {
        this.#vote = rules.onOpened(this.#vote, from, opened);
        if (this.#isSettled) this.notify({ type: 'ACCEPTED' });
      },
      this.#listener.onSaved,
    );
    this.listenUntilDone(stop);
  }

  report(): void {
    const { self, rules, members } = this.context;
    this.#series.lastQuorum = this.#isSettled ? this.#vote.answered.filter((member) => member !== self) : [];
    this.finish(() => {
      const outcomes = rules.outcomesOf(this.#vote, members);
      this.#listener.onDone(outcomes, rules.isWhole(outcomes));
    });
  }

  get #isSettled(): boolean {
    return this.context.rules.isOpeningSettled(this.#vote, this.context.members);
  }
}
