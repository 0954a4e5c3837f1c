import type { MemberId } from '../protocol/ballot.ts';
import type { Decide, Opened, Opening, Reply, Request } from '../protocol/messages.ts';
import { majority } from '../protocol/quorum.ts';
import type { Acceptor } from './acceptor/acceptor.ts';
import { askPeers } from './ask-peers.ts';
import type { Hearing, MemberContext } from './context.ts';
import { LateAnswers, valueBytesIn } from './flow/late-answers.ts';

/** Sends requests to all other members, and to this member's own acceptor in memory. */
export class Messenger {
  readonly #context: MemberContext;
  readonly #peers: Pick<Hearing, 'trusts'>;
  readonly #acceptor: Acceptor;
  readonly #late: LateAnswers;

  constructor(context: MemberContext, peers: Pick<Hearing, 'trusts'>, acceptor: Acceptor) {
    this.#context = context;
    this.#peers = peers;
    this.#acceptor = acceptor;
    this.#late = new LateAnswers(context.clock);
  }

  /** The time to wait for the replies to `ask`. */
  get phaseTimeoutMs(): number {
    return Math.max(this.#context.settings.phaseTimeoutMs, this.#late.phaseMs);
  }

  /** Whether large values have recently taken a majority longer than a phase. */
  get isLinkSlow(): boolean {
    return this.#late.phaseMs > this.#context.settings.phaseTimeoutMs;
  }

  /**
   * Asks all members.
   * @returns a function that stops listening for replies.
   */
  ask(requests: readonly Request[], onReplies: (from: MemberId, replies: readonly Reply[]) => void): () => void {
    const { self, emit, clock, settings, members, transport, credentials } = this.#context;
    emit({ type: 'asked', requests });
    const askedMs = clock.now();
    const answered = new Set([self]);
    // A phase that has ended may be listened to for long, and must not keep its values in memory.
    const sentBytes = valueBytesIn(requests);
    let listener: typeof onReplies | undefined = onReplies;
    const question = { type: 'requests', sender: credentials(), requests } as const;
    const stop = askPeers(transport, this.#peers, question, ({ sender, replies }) => {
      const isNeeded = answered.size < majority(members);
      answered.add(sender.member);
      if (listener !== undefined) listener(sender.member, replies);
      else if (isNeeded) this.#late.note(sentBytes + valueBytesIn(replies), clock.now() - askedMs);
    });
    this.#acceptor.ask({ from: self, requests, respond: (replies) => listener?.(self, replies) });
    return () => {
      listener = undefined;
      const isOverdue = answered.size < majority(members) && clock.now() - askedMs > settings.phaseTimeoutMs / 2;
      if (isOverdue) this.#late.listenOn(stop);
      else stop();
    };
  }

  /**
   * Asks all members at the same time to accept an opening.
   * @param awaited the members that should answer at once; all members if empty.
   * @param onSaved called once this member's acceptor has saved its vote, even after listening has stopped.
   * @returns a function that stops listening for answers.
   */
  askOpening(
    opening: Opening,
    awaited: readonly MemberId[],
    onOpened: (from: MemberId, opened: Opened) => void,
    onSaved: () => void,
  ): () => void {
    const { self, emit, transport, credentials } = this.#context;
    emit({ type: 'opening', opening });
    const question = { type: 'open', sender: credentials(), opening, awaited } as const;
    const stop = askPeers(transport, this.#peers, question, ({ sender, opened }) => onOpened(sender.member, opened));
    let listening = true;
    // The NATS library writes to its socket in a microtask. Let that write go first, since peers take longer to answer.
    void Promise.resolve().then(() =>
      this.#acceptor.askOpening(self, opening, (opened) => {
        onSaved();
        if (listening) onOpened(self, opened);
      }),
    );
    return () => {
      listening = false;
      stop();
    };
  }

  /** Reports to the other members which openings were chosen. */
  sendChosenNotice(opening: Opening): void {
    this.#context.transport.tell({ type: 'open', sender: this.#context.credentials(), opening, awaited: [] });
  }

  /** Announces decisions to all members, this member's own acceptor included. */
  broadcastDecided(decides: readonly Decide[]): void {
    this.#context.transport.tell({ type: 'requests', sender: this.#context.credentials(), requests: decides });
    this.recordDecided(decides);
  }

  /** Records decisions at this member's own acceptor only. */
  recordDecided(decides: readonly Decide[]): void {
    this.#acceptor.ask({ from: this.#context.self, requests: decides, respond: () => undefined });
  }
}
