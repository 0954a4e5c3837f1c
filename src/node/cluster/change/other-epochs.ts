import { NotAdmittedError } from '../../../common/contract/errors.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import { type Epoch, NO_EPOCH, type Replica, UNKNOWN_STORE } from '../../../protocol/epochs.ts';
import type { MemberContext } from '../../roles/context.ts';
import type { Peers } from '../peers.ts';
import { describeRemoval } from '../refusals.ts';

/** Follows the later epochs that give this store no vote. They remove a voter, and give a learner other members. */
export class OtherEpochs {
  readonly #context: MemberContext;
  readonly #peers: Pick<Peers, 'hasMet' | 'isEnrolled'>;
  /** Voters of later epochs as reported by peers, including stores that this one has never met. */
  readonly #successors = new Set<string>();
  /** The members that vote in an epoch without this one. */
  readonly #gone = new Set<MemberId>();
  /** For a learner, the latest epoch whose members it has compared with those that it knows. */
  #met: number;

  /** @param before the `OtherEpochs` of this process in the previous epoch. */
  constructor(context: MemberContext, peers: Pick<Peers, 'hasMet' | 'isEnrolled'>, before?: OtherEpochs) {
    this.#context = context;
    this.#peers = peers;
    this.#met = before === undefined ? NO_EPOCH : before.#met;
  }

  /**
   * Handles the news that a member votes in a later epoch without this store. Stops a removed voter once it is not needed.
   * @returns whether this is a learner that has to meet the members of the epoch.
   */
  hear(epoch: Epoch, by: Replica): boolean {
    const { self, rules, store, fail } = this.#context;
    const { epoch: number, members } = store.identity;
    // Another cluster may be on this prefix.
    if (store.enrolled && !this.#peers.hasMet(by.storeId) && !this.#successors.has(by.storeId)) return false;
    for (const { storeId } of epoch.replicas) this.#successors.add(storeId);
    if (number === NO_EPOCH) return this.#isNew(epoch);
    this.#gone.add(by.member);
    if (rules.isOver({ epoch: number, members: members.length }, epoch, this.#gone.size) || !store.enrolled) {
      fail(new NotAdmittedError('removed', describeRemoval(self, store.identity, epoch)));
    }
    return false;
  }

  /** Returns whether an epoch is the latest that a learner knows, and has members that it has not met. */
  #isNew({ number, replicas }: Epoch): boolean {
    const { self, store } = this.#context;
    if (number <= this.#met || replicas.some(({ storeId }) => storeId === UNKNOWN_STORE)) return false;
    this.#met = number;
    const { members } = store.identity;
    const isKnown = ({ member, storeId }: Replica) => member === self || this.#peers.isEnrolled(storeId);
    const isSame = replicas.length === members.length && replicas.every(({ member }, at) => member === members[at]);
    return !isSame || !replicas.every(isKnown);
  }
}
