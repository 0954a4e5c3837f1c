import type { MemberId } from '../../protocol/ballot.ts';
import type { Decide, FastAccept, FastAccepted, Reply, Request, Write } from '../../protocol/messages.ts';
import { majority } from '../../protocol/quorum.ts';
import type { Acceptor } from './acceptor/acceptor.ts';
import { askPeer, askPeers } from './ask-peers.ts';
import type { Hearing, MemberContext } from './context.ts';
import { batchBytesMaxOf, fittingFastAccepted } from './message-limits.ts';
import { Sentinels } from './sentinels.ts';

type OnReplies = (from: MemberId, replies: readonly Reply[]) => void;

/** Sends requests to all other members, and to this member's own acceptor in memory. */
export class Messenger {
  readonly sentinels = new Sentinels((sentinel, onAnswer) => this.#send([sentinel], onAnswer));
  readonly #context: MemberContext;
  readonly #peers: Hearing;
  readonly #acceptor: Acceptor;
  /** The members that wait for writes that they have passed to this one, with the number of those messages. */
  readonly #forwarders = new Map<MemberId, number>();

  constructor(context: MemberContext, peers: Hearing, acceptor: Acceptor) {
    this.#context = context;
    this.#peers = peers;
    this.#acceptor = acceptor;
  }

  /** Whether no majority has answered either of the last two sentinels. */
  get isStalled(): boolean {
    const { sent } = this.sentinels;
    return sent >= 2 && this.sentinels.answeredAfter(sent - 2).length < majority(this.#context.members);
  }

  get hearsMajority(): boolean {
    return this.#peers.hearsMajority;
  }

  /**
   * Asks all members.
   * @returns a function that stops listening for replies.
   */
  ask(requests: readonly Request[], onReplies: OnReplies): () => void {
    this.#context.emit({ type: 'asked', requests });
    return this.#send(requests, onReplies);
  }

  #send(requests: readonly Request[], onReplies: OnReplies): () => void {
    const { self, transport, credentials } = this.#context;
    const question = { type: 'requests', sender: credentials(), requests } as const;
    const stop = askPeers(transport, this.#peers, question, ({ sender, replies }) => onReplies(sender.member, replies));
    let listening = true;
    this.#acceptor.ask({ from: self, requests, respond: (replies) => listening && onReplies(self, replies) });
    return () => {
      listening = false;
      stop();
    };
  }

  /**
   * Asks all members at the same time to accept a fast accept.
   * @param lastQuorum the members that should answer at once; all members if empty.
   * @param onSaved called once this member's acceptor has saved its vote, even after listening has stopped.
   * @returns a function that stops listening for answers.
   */
  askFastAccept(
    fastAccept: FastAccept,
    lastQuorum: readonly MemberId[],
    onFastAccepted: (from: MemberId, fastAccepted: FastAccepted) => void,
    onSaved: () => void,
  ): () => void {
    const { self, rules, emit, transport, credentials } = this.#context;
    emit({ type: 'opening', opening: fastAccept });
    const forwarders = this.#forwarders.size === 0 ? undefined : [...this.#forwarders.keys()];
    const awaited = rules.awaitedFor(lastQuorum, forwarders ?? []);
    const question = { type: 'fast-accept', sender: credentials(), fastAccept, awaited, forwarders } as const;
    const stop = askPeers(transport, this.#peers, question, ({ sender, fastAccepted }) =>
      onFastAccepted(sender.member, fastAccepted),
    );
    let listening = true;
    // The NATS library writes to its socket in a microtask. Let that write go first, since peers take longer to answer.
    void Promise.resolve().then(() =>
      this.#acceptor.askFastAccept(self, fastAccept, (fastAccepted) => {
        onSaved();
        if (forwarders !== undefined) this.shareVote(fastAccept, fastAccepted, forwarders);
        if (listening) onFastAccepted(self, fastAccepted);
      }),
    );
    return () => {
      listening = false;
      stop();
    };
  }

  /** Sends this member's saved vote on a fast accept to the other forwarders, if they need it. */
  shareVote({ ballot }: FastAccept, fastAccepted: FastAccepted, forwarders: readonly MemberId[]): void {
    const { self, rules, members, settings, transport, credentials } = this.#context;
    if (!rules.sharesVote(self, { ballot }, members)) return;
    const fitting = fittingFastAccepted(fastAccepted, ballot, batchBytesMaxOf(settings, transport));
    const vote = { type: 'vote', sender: credentials(), ballot, fastAccepted: fitting } as const;
    for (const learner of forwarders) if (learner !== self) transport.tell(vote, learner);
  }

  /**
   * Names a member as a forwarder in this member's fast accepts.
   * @returns a function that takes that back.
   */
  addForwarder(member: MemberId): () => void {
    const add = (count: number) => {
      const sum = (this.#forwarders.get(member) ?? 0) + count;
      if (sum === 0) this.#forwarders.delete(member);
      else this.#forwarders.set(member, sum);
    };
    add(1);
    return () => add(-1);
  }

  /**
   * Passes writes to the member that fast-proposes.
   * @param onReplies gets earlier decisions, and an empty list if that member declines some or is not there.
   * @returns a function that stops listening for replies.
   */
  pass(to: MemberId, writes: readonly Write[], onReplies: (replies: readonly Reply[]) => void): () => void {
    const { transport, credentials } = this.#context;
    const question = { type: 'pass', sender: credentials(), writes } as const;
    return askPeer(
      transport,
      this.#peers,
      to,
      question,
      ({ replies }) => onReplies(replies),
      () => onReplies([]),
    );
  }

  /** Reports to the other members which fast accepts were chosen. */
  sendChosenNotice(fastAccept: FastAccept): void {
    this.#context.transport.tell({ type: 'fast-accept', sender: this.#context.credentials(), fastAccept, awaited: [] });
  }

  /** Reports decisions to all members, this member's own acceptor included. */
  broadcastDecided(decides: readonly Decide[]): void {
    this.#context.transport.tell({ type: 'requests', sender: this.#context.credentials(), requests: decides });
    this.recordDecided(decides);
  }

  /** Records decisions at this member's own acceptor only. */
  recordDecided(decides: readonly Decide[]): void {
    this.#acceptor.ask({ from: this.#context.self, requests: decides, respond: () => undefined });
  }
}
