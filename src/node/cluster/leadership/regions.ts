import { isTooOldForRegions, oldServerWarning } from '../../../common/contract/routing.ts';
import { runbookOf } from '../../../common/contract/runbook.ts';
import type { PeerMessage, Respond } from '../../../common/ports.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { isSpread, type RegionReport } from '../../../protocol/passing.ts';
import { askPeer } from '../../roles/ask-peers.ts';
import type { Hearing, MemberContext } from '../../roles/context.ts';
import type { FastProposers } from '../../roles/proposer/forwarder.ts';
import type { Proposer } from '../../roles/proposer/proposer.ts';
import type { Leadership } from './leadership.ts';

export interface RegionsParts {
  readonly peers: Pick<Hearing, 'trusts'>;
  readonly leadership: Pick<Leadership, 'takesWrites' | 'isAvailable'>;
  readonly proposer: Pick<Proposer, 'isFastPath'>;
}

interface Answer extends RegionReport {
  readonly heardMs: number;
}

/**
 * Lets a member take the writes of its region, while the leader is in another one. NATS prefers a subscriber
 * on its own side of a gateway or a leaf node, so subscribing is enough.
 *
 * With every heartbeat it asks the others where they are, and who fast-proposes. Only answers count, since they show that
 * messages arrive in both directions. A wrong guess costs round trips: any member may propose any write.
 */
export class Regions implements FastProposers {
  /** Whether this member takes its region's writes, or would if it were not the leader. */
  takesWrites = false;
  /** Whether a member that has answered lately is in another region. */
  isSpread = false;
  readonly #context: MemberContext;
  readonly #parts: RegionsParts;
  readonly #answers = new Map<MemberId, Answer>();
  #fastProposer: MemberId | undefined;
  /** A member whose NATS cluster has no name asks only once another one has asked it. */
  #wasAsked = false;
  #checkedVersion: string | undefined;

  constructor(context: MemberContext, parts: RegionsParts) {
    this.#context = context;
    this.#parts = parts;
    context.lifetime.onEnd(() => this.#take(false));
  }

  /** Begins to ask, once this member serves. */
  start(): void {
    const { self, store, transport, clock, lifetime, settings } = this.#context;
    const question = lifetime.child();
    question.after(settings.heartbeatMs, () => {
      question.end();
      this.start();
    });
    for (const [member, { heardMs }] of this.#answers) {
      if (!this.isKnown || clock.now() - heardMs >= settings.peerSilentMs) this.#answers.delete(member);
    }
    this.review();
    if (!this.isKnown) return;
    for (const member of store.identity.members.filter((one) => one !== self)) {
      const onAnswer = ({ report }: { readonly report: RegionReport }) => this.#note(member, report);
      question.onEnd(askPeer(transport, this.#parts.peers, member, this.#message(), onAnswer, () => undefined));
    }
  }

  /** Whether this member or another one is in a NATS cluster with a name. */
  get isKnown(): boolean {
    return this.#region !== null || this.#wasAsked;
  }

  /** Whether other members may pass writes to this one. */
  get isFastPath(): boolean {
    return this.#parts.leadership.takesWrites && this.#parts.proposer.isFastPath;
  }

  get fastProposer(): MemberId | undefined {
    return this.#fastProposer;
  }

  giveUp(member: MemberId): void {
    const answer = this.#answers.get(member);
    if (answer !== undefined) this.#answers.set(member, { ...answer, isFastPath: false });
    this.review();
  }

  /** Answers the question of another member. */
  hear(respond: Respond): void {
    this.#wasAsked = true;
    respond(this.#message());
  }

  /** Draws the conclusions from the answers so far, and from who is the leader. */
  review(): void {
    const { store, transport, rules, members, lifetime } = this.#context;
    if (lifetime.hasEnded) return;
    const answers = [...this.#answers.values()];
    const fastProposer = store.identity.members.find((member) => this.#answers.get(member)?.isFastPath);
    this.isSpread = isSpread(this.#region, answers);
    this.#fastProposer = this.isSpread ? fastProposer : undefined;
    if (isSpread(this.#region, answers)) this.#checkServer();
    // Where NATS duplicates requests, every further subscriber would get copies of the writes.
    const mayTake = this.#parts.leadership.isAvailable && !transport.hasDuplicates;
    this.#take(mayTake && rules.takesRegion(this.#region, answers, members));
  }

  /** Warns once of a NATS server that is too old for regions. */
  #checkServer(): void {
    const { self, transport, emit } = this.#context;
    const version = transport.serverVersion;
    if (version === undefined || version === this.#checkedVersion) return;
    this.#checkedVersion = version;
    if (!isTooOldForRegions(version)) return;
    emit({ type: 'trouble', what: oldServerWarning(self, version), runbook: runbookOf('nats-routing') });
  }

  get #region(): string | null {
    return this.#context.transport.region ?? null;
  }

  #message(): Extract<PeerMessage, { readonly type: 'region' }> {
    const report = { region: this.#region, isLeader: this.#parts.leadership.takesWrites, isFastPath: this.isFastPath };
    return { type: 'region', sender: this.#context.credentials(), report };
  }

  #note(member: MemberId, report: RegionReport): void {
    this.#answers.set(member, { ...report, heardMs: this.#context.clock.now() });
    this.review();
  }

  #take(takes: boolean): void {
    if (takes === this.takesWrites) return;
    this.takesWrites = takes;
    this.#context.takeRegionWrites?.(takes);
  }
}
