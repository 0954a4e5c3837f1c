import type { Cancel } from '../../../common/timing/lifetime.ts';
import { OpenRequests } from '../../../common/timing/open-requests.ts';
import { type Ballot, type MemberId, NO_BALLOT } from '../../../protocol/ballot.ts';
import { type FloorReport, isFloor } from '../../../protocol/floor.ts';
import type { Credentials } from '../../../protocol/membership.ts';
import { majority } from '../../../protocol/quorum.ts';
import type { FloorJournals } from '../../follow/floor-journals.ts';
import type { Acceptor } from '../../roles/acceptor/acceptor.ts';
import { askPeers } from '../../roles/ask-peers.ts';
import { Child } from '../../roles/child.ts';
import type { Hearing, MemberContext } from '../../roles/context.ts';
import type { Proposer } from '../../roles/proposer/proposer.ts';
import { type FloorRaiserEvent, type FloorRaiserWork, floorRaiserMachine } from './floor-raiser-machine.ts';

const REQUESTS_MAX = 16;

export interface FloorRaiserParts {
  readonly peers: Pick<Hearing, 'trusts'>;
  readonly acceptor: Pick<Acceptor, 'raiseFloor'>;
  readonly proposer: Pick<Proposer, 'floor' | 'noteFloor' | 'newFloor' | 'startFastPath' | 'stopFastPath'>;
  readonly journals: Pick<FloorJournals, 'readUpTo'>;
}

/** One attempt to raise the floor. */
interface Attempt {
  readonly ballot: Ballot;
  /** The members that promised the ballot, and whose journals have been read since. */
  readonly read: Set<MemberId>;
}

/**
 * Lets the leader write in one round trip where round 0 cannot: as an acting leader, and as a home after one. With
 * every heartbeat it sends all members its ballot, or asks for their floors if it has none. That repeats a lost
 * request, raises the floor of a member that was down, and finds a rival.
 */
export class FloorRaiser implements FloorRaiserWork {
  readonly child: Child<FloorRaiserEvent>;
  readonly #context: MemberContext;
  readonly #parts: FloorRaiserParts;
  #attempt: Attempt | undefined;
  #leaderSinceMs = 0;
  /** The requests whose answers count. A slow disk answers several heartbeats later. */
  readonly #requests = new OpenRequests(REQUESTS_MAX);
  #cancelNextRequest: Cancel | undefined;

  constructor(context: MemberContext, parts: FloorRaiserParts) {
    this.#context = context;
    this.#parts = parts;
    this.child = new Child('floorRaiser', floorRaiserMachine, { work: this });
    context.lifetime.onEnd(() => this.abandon());
  }

  /** Called when this member starts or stops taking the clients' writes. */
  onLeadership(takesWrites: boolean): void {
    if (!takesWrites) {
      this.#cancelNextRequest?.();
      this.#requests.clear();
      this.abandon();
    }
    this.child.send({ type: takesWrites ? 'LEADING' : 'RELIEVED' });
  }

  get pauseMs(): number {
    const { settings, random } = this.#context;
    return 2 * settings.heartbeatMs * (1 + random());
  }

  watch(): void {
    this.#leaderSinceMs = this.#context.clock.now();
    // A lone member is the home, and nobody else can have raised its floor.
    if (this.#context.members > 1) this.#ask();
  }

  raise(): void {
    this.#attempt = { ballot: this.#parts.proposer.newFloor(), read: new Set() };
    this.#ask();
    this.#context.reach?.('floor: asked');
  }

  startFastPath(): void {
    this.#context.reach?.('floor: complete');
    if (this.#attempt !== undefined) this.#parts.proposer.startFastPath(this.#attempt.ballot);
  }

  abandon(): void {
    if (this.#attempt !== undefined) this.#parts.proposer.stopFastPath();
    this.#attempt = undefined;
  }

  #ask(): void {
    const { transport, lifetime, settings, credentials, store } = this.#context;
    const { peers, acceptor } = this.#parts;
    this.#cancelNextRequest?.();
    this.#cancelNextRequest = lifetime.after(settings.heartbeatMs, () => this.#ask());
    if (store.isSealed) return;
    const request = lifetime.child();
    this.#requests.add(() => request.end());
    const ballot = this.#attempt?.ballot ?? NO_BALLOT;
    const answered = new Set<MemberId>();
    const onReport = (sender: Credentials, report: FloorReport) => {
      if (!request.hasEnded) this.#onReport(sender, report, answered.add(sender.member).size);
    };
    const question = { type: 'raise', sender: credentials(), ballot } as const;
    request.onEnd(askPeers(transport, peers, question, ({ sender, report }) => onReport(sender, report)));
    acceptor.raiseFloor(this.#context.self, ballot, (report) => onReport(credentials(), report));
  }

  /** @param answers the number of members that have answered this request. */
  #onReport(sender: Credentials, report: FloorReport, answers: number): void {
    const { rules, members } = this.#context;
    const attempt = this.#attempt;
    this.#parts.proposer.noteFloor(report.floor);
    // A member that is cut off would only raise its own floor, and so end the fast accepts of the others on its return.
    if (attempt === undefined) {
      if (answers >= majority(members) && this.#isDue) this.child.send({ type: 'DUE' });
    } else if (rules.isOutbid(attempt.ballot, report.floor)) {
      this.#context.reach?.('floor: outbid');
      this.child.send({ type: 'OUTBID' });
    } else {
      const commit = rules.journalEndFor(attempt.ballot, report);
      if (commit !== undefined) this.#read(attempt, sender, commit);
    }
  }

  get #isDue(): boolean {
    const { self, store, rules, clock, settings } = this.#context;
    if (rules.isHome(self, store.identity.members)) return isFloor(this.#parts.proposer.floor);
    return rules.mustRaiseFloor(clock.now() - this.#leaderSinceMs, settings.homeAwayMs);
  }

  /** Reads the journal of a member that has promised the ballot. If that fails, its next answer starts it again. */
  #read(attempt: Attempt, sender: Credentials, commit: number): void {
    const { rules, members, lifetime } = this.#context;
    const isNeeded = () => this.#attempt === attempt && attempt.read.size < rules.journalsForFastPath(members);
    if (!isNeeded() || attempt.read.has(sender.member)) return;
    const onRead = (isRead: boolean) => {
      if (!isRead || !isNeeded()) return;
      attempt.read.add(sender.member);
      if (!isNeeded()) this.child.send({ type: 'READ' });
    };
    lifetime.run(this.#parts.journals.readUpTo(sender, commit, attempt.ballot, isNeeded).then(onRead));
  }
}
