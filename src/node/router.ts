import { runbookOf } from '../common/contract/runbook.ts';
import type { PeerMessage, Received, Respond } from '../common/ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import { isFloor } from '../protocol/floor.ts';
import type { Credentials } from '../protocol/membership.ts';
import type { FastAccepted, Request } from '../protocol/messages.ts';
import type { Reconfiguration } from './cluster/change/reconfiguration.ts';
import type { Leadership } from './cluster/leadership/leadership.ts';
import type { Regions } from './cluster/leadership/regions.ts';
import type { SlowHome } from './cluster/leadership/slow-home.ts';
import type { Peers } from './cluster/peers.ts';
import type { PrefixWatch } from './cluster/presence.ts';
import type { JournalPages } from './follow/journal-pages.ts';
import type { Acceptor } from './roles/acceptor/acceptor.ts';
import type { MemberContext } from './roles/context.ts';
import type { Learner } from './roles/learner.ts';
import { batchBytesMaxOf, fittingFastAccepted } from './roles/message-limits.ts';
import type { Messenger } from './roles/messenger.ts';
import { takePassedWrites } from './roles/passed-writes.ts';
import type { Requests } from './roles/requests.ts';

type ForVoter = Extract<PeerMessage, { type: 'requests' | 'fast-accept' | 'pass' | 'raise' | 'seal' }>;

/** The parts of a member that receive messages. */
export interface RouterParts {
  readonly peers: Peers;
  readonly presence: PrefixWatch;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly messenger: Messenger;
  readonly requests: Pick<Requests, 'writePassed' | 'taken'>;
  readonly slowHome: Pick<SlowHome, 'onProbe'>;
  readonly leadership: Leadership;
  readonly regions: Pick<Regions, 'hear' | 'isFastPath'>;
  readonly journal: JournalPages;
  readonly reconfiguration: Reconfiguration;
}

/** Passes each message of another process to the part of this member that handles it, if its sender may send it. */
export class Router {
  readonly #context: MemberContext;
  readonly #parts: RouterParts;
  readonly #home: MemberId | undefined;

  /** @param home the first of the members, which alone may fast-propose registers in round 0. */
  constructor(context: MemberContext, parts: RouterParts, home: MemberId | undefined) {
    this.#context = context;
    this.#parts = parts;
    this.#home = home;
  }

  receive(message: Received, respond: Respond): void {
    const { peers, presence, learner, regions, journal } = this.#parts;
    switch (message.type) {
      case 'presence':
        presence.hear(message, respond);
        return;
      case 'heartbeat':
        peers.onHeartbeat(message, respond);
        return;
      case 'requests':
      case 'fast-accept':
      case 'pass':
      case 'raise':
      case 'seal':
        if (this.#mayAnswer(message.sender)) this.#answerAsVoter(message, respond);
        return;
      case 'vote':
        if (peers.trusts(message.sender)) learner.onVote(message.ballot, message.sender.member, message.fastAccepted);
        return;
      case 'region':
        if (peers.trusts(message.sender)) regions.hear(respond);
        return;
      case 'probe':
      case 'charge':
        if (peers.trusts(message.sender)) this.#onLeadership(message, respond);
        return;
      case 'pull':
        journal.pull(message, respond);
        return;
      case 'floor':
      case 'moved':
      case 'sealed':
      case 'pulled':
      case 'fast-accepted':
      case 'replies':
      case 'welcome':
      case 'refusal':
        // Answers arrive through the transport's `ask`. One that arrives as a request is ignored.
        return;
    }
  }

  #onLeadership(message: Extract<PeerMessage, { type: 'probe' | 'charge' }>, respond: Respond): void {
    const { slowHome, requests, leadership } = this.#parts;
    if (message.type === 'probe') slowHome.onProbe(message.homeLag, requests.taken);
    leadership.hear(message, respond);
  }

  #mayAnswer(sender: Credentials): boolean {
    const { rules, store, life } = this.#context;
    return this.#parts.peers.trusts(sender) && rules.mayVote(store.enrolled, life.state !== 'joining');
  }

  #answerAsVoter(message: ForVoter, respond: Respond): void {
    if (message.type === 'fast-accept') this.#onFastAccept(message, respond);
    else if (message.type === 'requests') this.#onRequests(message.sender.member, message.requests, respond);
    else if (message.type === 'pass') this.#onPass(message, respond);
    else if (message.type === 'raise') this.#onRaise(message, respond);
    else this.#parts.reconfiguration.onSeal(message, respond);
  }

  #onRequests(from: MemberId, requests: readonly Request[], respond: Respond): void {
    const { acceptor, learner } = this.#parts;
    const decides = requests.filter((request) => request.type === 'decide');
    this.#context.announcer?.onTold(decides);
    learner.learn(decides);
    acceptor.ask({
      from,
      requests,
      respond: (replies) => respond({ type: 'replies', sender: this.#context.credentials(), replies }),
    });
  }

  #onPass({ sender, writes }: Extract<PeerMessage, { type: 'pass' }>, respond: Respond): void {
    takePassedWrites(this.#parts, sender.member, writes, (replies) =>
      respond({ type: 'replies', sender: this.#context.credentials(), replies }),
    );
  }

  #onRaise({ sender, ballot }: Extract<PeerMessage, { type: 'raise' }>, respond: Respond): void {
    const { store, credentials } = this.#context;
    if (store.isSealed) return;
    this.#parts.acceptor.raiseFloor(sender.member, ballot, (report) => {
      if (isFloor(ballot)) this.#context.reach?.('floor: promised');
      respond({ type: 'floor', sender: credentials(), report });
    });
  }

  #onFastAccept(
    { sender, fastAccept, awaited, forwarders }: Extract<PeerMessage, { type: 'fast-accept' }>,
    respond: Respond,
  ): void {
    const { acceptor, learner, messenger } = this.#parts;
    const { self, rules, settings, transport, emit } = this.#context;
    if (!rules.isFromHome(fastAccept, sender, this.#home) && !rules.isAtOwnFloor(fastAccept, sender)) {
      const what = `Member ${sender.member} opened registers, and their home is ${this.#home}. It was not accepted, and nothing was changed: look whether all members run the same version of stele.`;
      emit({ type: 'trouble', what, runbook: runbookOf('other-version') });
      return;
    }
    learner.onChosenNotice(fastAccept);
    if (fastAccept.writes.length === 0) return;
    const answer = (fastAccepted: FastAccepted) => {
      const fitting = fittingFastAccepted(fastAccepted, fastAccept.ballot, batchBytesMaxOf(settings, transport));
      respond({ type: 'fast-accepted', sender: this.#context.credentials(), fastAccepted: fitting });
      if (forwarders === undefined) return;
      messenger.shareVote(fastAccept, fastAccepted, forwarders);
      if (forwarders.includes(self)) learner.onVote(fastAccept.ballot, self, fastAccepted);
    };
    acceptor.askFastAccept(sender.member, fastAccept, answer, awaited.length > 0 && !awaited.includes(self));
  }
}
