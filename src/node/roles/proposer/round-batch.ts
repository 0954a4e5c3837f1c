import type { MemberId } from '../../../protocol/ballot.ts';
import type { Reply, Request } from '../../../protocol/messages.ts';
import { isSettled, type Preparing, type Round } from '../../../protocol/proposer.ts';
import type { MemberContext } from '../context.ts';
import type { Messenger } from '../messenger.ts';
import { type Worker, WorkerBatch } from '../workers.ts';
import type { ProposerWork } from './proposer-machine.ts';

/**
 * A batch of rounds, one for each register, that go through both phases together. A round that is settled
 * early leaves the batch. A round whose answers are lost stays as it was, and is never resumed: the
 * proposer starts a new one at a higher ballot. So a ballot that has carried a value never carries another.
 */
export class RoundBatch extends WorkerBatch implements ProposerWork {
  readonly isFastPath = false;
  readonly #rounds: Map<string, Round>;
  readonly #onDone: (outcomes: readonly Round[]) => void;
  #phase: 'preparing' | 'accepting' = 'preparing';

  constructor(
    context: MemberContext,
    messenger: Messenger,
    worker: Worker<ProposerWork>,
    starts: readonly Preparing[],
    onDone: (outcomes: readonly Round[]) => void,
  ) {
    super(context, messenger, worker);
    this.#rounds = new Map(starts.map((round) => [round.name, round]));
    this.#onDone = onDone;
  }

  get isBound(): boolean {
    return this.#inPhase('accepting').length > 0;
  }

  prepare(): void {
    this.#ask(this.#inPhase('preparing').map(this.context.rules.prepareOf));
  }

  /** Starts phase 2 for the rounds that phase 1 bound to a proposal. The others stay as they are. */
  accept(): void {
    this.#phase = 'accepting';
    this.#ask(this.#inPhase('accepting').map(this.context.rules.acceptOf));
  }

  report(): void {
    this.finish(() => this.#onDone([...this.#rounds.values()]));
  }

  #ask(requests: readonly Request[]): void {
    const onReplies = (from: MemberId, replies: readonly Reply[]) =>
      this.failOnError(() => {
        this.#count(from, replies);
        if (this.#inPhase(this.#phase).length > 0) return;
        this.notify({ type: this.#phase === 'preparing' ? 'PROMISED' : 'ACCEPTED' });
      });
    this.listenUntilDone(this.messenger.ask(requests, onReplies));
  }

  #count(from: MemberId, replies: readonly Reply[]): void {
    const { rules, members } = this.context;
    for (const reply of replies) {
      const round = this.#rounds.get(reply.name);
      if (round === undefined || !this.#takesVotes(round)) continue;
      this.#rounds.set(reply.name, rules.onReply(round, from, reply, members));
    }
  }

  /** Returns whether a round still takes votes. One that has not finished phase 1 takes no part in phase 2. */
  #takesVotes(round: Round): boolean {
    return this.#phase === 'accepting' ? round.phase === 'accepting' : !isSettled(round);
  }

  #inPhase<Phase extends Round['phase']>(phase: Phase): Extract<Round, { readonly phase: Phase }>[] {
    const rounds: Extract<Round, { readonly phase: Phase }>[] = [];
    for (const round of this.#rounds.values()) {
      if (round.phase === phase) rounds.push(round as Extract<Round, { readonly phase: Phase }>);
    }
    return rounds;
  }
}
