import type { Lifetime } from '../../common/timing/lifetime.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import { askPeer } from '../roles/ask-peers.ts';
import type { MemberContext } from '../roles/context.ts';
import type { KnownPeers } from './known-peers.ts';

/*
 * Decides when this member draws requests away from a peer: while a majority answers this member, and that peer does
 * not, although NATS still has its subscriptions. `QueueWeight` carries it out.
 *
 * A peer counts as silent after half the time for reporting it as down, or as soon as it has missed its probes and a
 * majority has answered since. A member can be cut off between the answers to one heartbeat, and then misses some peers a
 * heartbeat before the others. So taking weight needs a majority that has answered a heartbeat later than keeping it does.
 * Weight without need costs subscriptions, and ends with the peer's answer.
 */

export class Weight {
  readonly #context: MemberContext;
  readonly #peers: KnownPeers;
  readonly #startedMs: number;
  /** When NATS last said of each peer that nobody is there. */
  readonly #goneMs = new Map<MemberId, number>();
  /** The peers that have missed their probes, each with the others that have answered since. */
  readonly #suspects = new Map<MemberId, Set<MemberId>>();

  constructor(context: MemberContext, peers: KnownPeers) {
    this.#context = context;
    this.#peers = peers;
    this.#startedMs = context.clock.now();
  }

  /** Records that a peer has missed its probes. The caller sends a heartbeat to all. */
  suspect(member: MemberId): void {
    this.#suspects.set(member, new Set());
  }

  /** Probes each peer that owes an answer to a heartbeat. A heartbeat goes to all, so NATS cannot report that one is gone. */
  onBeat(listening: Lifetime): void {
    const { transport, credentials, clock, settings } = this.#context;
    // Members that meet send heartbeats more often, and those answers are still on their way.
    const overdueMs = clock.now() - settings.heartbeatMs / 2;
    for (const member of this.#peers.staying()) {
      if ((this.#peers.get(member)?.askedMs ?? overdueMs) >= overdueMs) continue;
      const onNobody = () => this.noteGone(member);
      const probe = { type: 'probe', sender: credentials() } as const;
      listening.onEnd(askPeer(transport, this.#peers, member, probe, () => undefined, onNobody));
    }
    this.#review({ mayTake: true });
  }

  /** Records that NATS has no subscription of a peer. */
  noteGone(member: MemberId): void {
    this.#goneMs.set(member, this.#context.clock.now());
    this.#review({ mayTake: false });
  }

  /**
   * Records the answer of a peer. It gives the weight back at once, because a member that falls silent with it keeps a
   * full share of the requests. It takes none without a suspect: the answers of the other peers may be on their way.
   */
  noteAnswer(member: MemberId): void {
    this.#goneMs.delete(member);
    this.#suspects.delete(member);
    for (const witnesses of this.#suspects.values()) witnesses.add(member);
    this.#review({ mayTake: [...this.#suspects.keys()].some((suspect) => this.#isConfirmed(suspect)) });
  }

  #review({ mayTake }: { readonly mayTake: boolean }): void {
    const { clock, settings, store, rules, members, takeWeight } = this.#context;
    const withinMs = settings.peerSilentMs / 2;
    // Until the peers have had that time, the weight of the last epoch stays.
    if (clock.now() - this.#startedMs < withinMs) return;
    const answeringIn = (ms: number) => this.#peers.answering(ms).filter((member) => !this.#isConfirmed(member));
    const isMajority = (peers: readonly MemberId[]) => rules.mayTakeWrites(1 + peers.length, members);
    const answering = answeringIn(withinMs);
    const isMissingOne = this.#peers.staying().some((member) => !answering.includes(member) && !this.#isGone(member));
    const isWanted = store.identity.epoch !== NO_EPOCH && isMissingOne && isMajority(answering);
    if (!isWanted) takeWeight?.(false);
    else if (mayTake && isMajority(answeringIn(withinMs - settings.heartbeatMs))) takeWeight?.(true);
  }

  #isConfirmed(suspect: MemberId): boolean {
    const { rules, members } = this.#context;
    const witnesses = this.#suspects.get(suspect);
    return witnesses !== undefined && rules.mayTakeWrites(1 + witnesses.size, members);
  }

  /** A route of NATS can bring a peer back that is still silent, so the report counts only for a while. */
  #isGone(member: MemberId): boolean {
    const { clock, settings } = this.#context;
    return clock.now() - (this.#goneMs.get(member) ?? Number.NEGATIVE_INFINITY) < settings.peerSilentMs;
  }
}
