import { DamagedBlockError } from '../../../common/contract/damaged-block.ts';
import { DISK_SILENT_MS } from '../../../common/contract/status.ts';
import { decodeChoice } from '../../../common/formats/epoch.ts';
import type { PeerMessage, Respond } from '../../../common/ports.ts';
import type { Lifetime } from '../../../common/timing/lifetime.ts';
import type { MemberId } from '../../../protocol/ballot.ts';
import {
  type Choice,
  type Epoch,
  type MembershipChange,
  NO_EPOCH,
  type Replica,
  replicasAfter,
  UNKNOWN_STORE,
} from '../../../protocol/epochs.ts';
import { type Credentials, MEMBERS_MAX } from '../../../protocol/membership.ts';
import { type Decision, registerOfEpoch } from '../../../protocol/register.ts';
import type { CatchUp } from '../../follow/catch-up.ts';
import type { Link } from '../../follow/link.ts';
import { isSetback, type Source } from '../../follow/source.ts';
import type { Acceptor } from '../../roles/acceptor/acceptor.ts';
import { Child } from '../../roles/child.ts';
import type { MemberContext } from '../../roles/context.ts';
import type { Proposer } from '../../roles/proposer/proposer.ts';
import type { Tasks } from '../../roles/proposer/tasks.ts';
import type { QuorumReader } from '../../roles/reader/reader.ts';
import type { Leadership } from '../leadership/leadership.ts';
import type { Peers } from '../peers.ts';
import type { PrefixWatch } from '../presence.ts';
import { Coordinator } from './coordinator.ts';
import { type Donor, Donors, OvertakenError } from './donors.ts';
import { enterEpoch } from './entering.ts';
import { EpochRegisters } from './epoch-registers.ts';
import { OtherEpochs } from './other-epochs.ts';
import {
  type Destination,
  type ReconfigurationEvent,
  type ReconfigurationWork,
  reconfigurationMachine,
} from './reconfiguration-machine.ts';
import { StateTransfer } from './state-transfer.ts';
import { RETRY_DELAY_MS, type Step } from './step.ts';
import { WaitLog } from './wait-log.ts';

/** The parts of a member that a change of members needs. */
export interface ReconfigurationParts {
  readonly peers: Peers;
  readonly presence: PrefixWatch;
  readonly leadership: Leadership;
  readonly acceptor: Acceptor;
  readonly proposer: Proposer;
  readonly tasks: Tasks;
  readonly reader: QuorumReader;
  readonly catchUp: CatchUp;
  readonly sourceOf: (replica: Replica) => Source;
  readonly linkTo: (member: MemberId) => Link;
}

/**
 * Takes this member from one epoch to the next: see `protocol/epochs.ts`. An operator may want other members, another
 * member may seal this one's store to choose them, or others may have gone on without it.
 */
export class Reconfiguration implements ReconfigurationWork {
  readonly child: Child<ReconfigurationEvent>;
  readonly patienceMs: number;
  readonly #context: MemberContext;
  readonly #parts: ReconfigurationParts;
  /** Ends when the store begins to enter another epoch, or with the member. */
  readonly #lifetime: Lifetime;
  readonly #waitLog: WaitLog;
  readonly #registers: EpochRegisters;
  readonly #coordinator: Coordinator;
  readonly #donors: Donors;
  readonly #otherEpochs: OtherEpochs;
  #choice: Choice | undefined;
  #transfer: StateTransfer | undefined;
  /** Whether the copy has yet to look for the transferred state in this store. */
  #mayHoldTransferredState = false;

  /** @param before the `Reconfiguration` of this process in the previous epoch. */
  constructor(context: MemberContext, parts: ReconfigurationParts, before?: Reconfiguration) {
    this.#context = context;
    this.#parts = parts;
    this.#lifetime = context.lifetime.child();
    const waitLog = new WaitLog(context);
    this.#waitLog = waitLog;
    this.#registers = new EpochRegisters(context, parts);
    this.#coordinator = new Coordinator(context, { ...parts, registers: this.#registers, waitLog });
    this.#donors = new Donors(context, parts.linkTo);
    this.#otherEpochs = new OtherEpochs(context, parts.peers, before === undefined ? undefined : before.#otherEpochs);
    this.patienceMs = context.rules.patienceMs(context.random());
    const input = { member: context, waitLog, coordinator: this.#coordinator, work: this };
    this.child = new Child('reconfiguration', reconfigurationMachine, input);
  }

  get isVoter(): boolean {
    return this.#context.store.identity.epoch !== NO_EPOCH;
  }

  get isChosen(): boolean {
    return this.#choice !== undefined;
  }

  start(): void {
    if (this.#context.store.isSealed && this.isVoter) this.child.send({ type: 'SEALED' });
    this.#look();
  }

  /** See `Member.change`. */
  change(number: number, change: MembershipChange): string | null {
    const { self, life } = this.#context;
    const { epoch } = this.#parts.peers;
    const nothing = 'Nothing was changed.';
    if (life.state !== 'serving') {
      return `Member ${self} is ${life.state}, and cannot change the members. ${nothing} Ask another one, or wait until it serves.`;
    }
    if (this.#context.disk.waitingMs >= DISK_SILENT_MS) {
      return `The disk of ${self} does not answer, so it cannot change the members. ${nothing} Ask another one.`;
    }
    if (number !== epoch.number) {
      return `The members have changed since: this is epoch ${epoch.number}. ${nothing} Look at the new ones, and try again.`;
    }
    const replicas = replicasAfter(epoch, change);
    if (replicas.length < 1 || replicas.length > MEMBERS_MAX) {
      return `A cluster has 1 to ${MEMBERS_MAX} members, and this would leave ${replicas.length}. ${nothing}`;
    }
    const unknown = replicas.find(({ storeId }) => storeId === UNKNOWN_STORE);
    if (unknown !== undefined) {
      return `Member ${self} does not know yet which store ${unknown.member} votes with. ${nothing} Start ${unknown.member}, or replace it.`;
    }
    this.#coordinator.wanted = replicas;
    this.child.send({ type: 'CHANGE' });
    return null;
  }

  /** Seals this member's store for the member that chooses the next epoch. */
  onSeal({ epoch }: Extract<PeerMessage, { type: 'seal' }>, respond: Respond): void {
    const { store, credentials, fail } = this.#context;
    const { acceptor, catchUp } = this.#parts;
    if (epoch !== store.identity.epoch + 1) return;
    // A repeated request may mean that the coordinator waits for this member to catch up.
    if (store.isSealed) catchUp.wake();
    acceptor.seal().then(() => {
      if (this.#lifetime.hasEnded) return;
      this.child.send({ type: 'SEALED' });
      respond({ type: 'sealed', sender: credentials(), follows: catchUp.follows });
    }, fail);
  }

  /** Learns who the members of the next epoch are, or how far another member is with choosing them. */
  onDecided(name: string, { proposal }: Decision): void {
    if (this.#coordinator.isOvertakenBy(name)) this.child.send({ type: 'OVERTAKEN' });
    if (name !== registerOfEpoch(this.#context.store.identity.epoch + 1) || this.isChosen) return;
    this.#choice = decodeChoice(proposal.value);
    this.child.send({ type: 'CHOSEN' });
  }

  /** Handles the news that a member votes in a later epoch. */
  onMoved(epoch: Epoch, { member, storeId, commits }: Credentials): void {
    const { rules, store, isObserver } = this.#context;
    if (this.#lifetime.hasEnded) return;
    if (epoch.number <= store.identity.epoch || epoch.number < (this.#donors.best?.epoch.number ?? 0)) return;
    // An observer never votes, even if an epoch names it.
    if (!isObserver && rules.mayEnter(store.identity, epoch)) {
      this.#donors.hear({ member, storeId, commit: commits, epoch });
      if (this.#donors.best !== undefined) this.child.send({ type: 'LATER_EPOCH' });
    } else if (this.#otherEpochs.hear(epoch, { member, storeId })) {
      this.child.send({ type: 'OTHER_MEMBERS', epoch: { number: NO_EPOCH, replicas: epoch.replicas } });
    }
  }

  async choose(step: Step): Promise<void> {
    const name = registerOfEpoch(this.#context.store.identity.epoch + 1);
    const decision = await this.#coordinator.choose(step);
    if (decision === undefined) return;
    this.#context.reach?.('choosing: chosen');
    this.onDecided(name, decision);
  }

  async saveTransferredState(step: Step): Promise<Destination | undefined> {
    const choice = this.#choice;
    step.waitsFor(`waits for a member of epoch ${choice?.number}`);
    if (!this.#mayEnterByItself(choice)) return undefined;
    step.waitsFor(`waits for a majority to tell it what epoch ${choice.number} begins with`);
    for (; !step.signal.aborted; await step.pause()) {
      if (await this.#registers.saveTransferredState(choice)) return { epoch: choice, choice };
    }
    return undefined;
  }

  async copy(step: Step): Promise<Destination | undefined> {
    step.waitsFor('waits for its disk');
    const { store, life } = this.#context;
    // A store that was not let in may be an old copy of the one whose seal counted.
    this.#mayHoldTransferredState = store.isSealed && life.state === 'serving';
    this.#setCopying(true);
    await this.#parts.acceptor.seal();
    for (let donor = this.#donors.best; donor !== undefined && !step.signal.aborted; donor = this.#donors.best) {
      const destination = await this.#copyPage(donor, step);
      if (destination !== undefined) return destination;
    }
    // Only the end of this member cancels a copy, and its parts must stay stopped.
    if (step.signal.aborted) return undefined;
    this.#context.reach?.('copying: no donor left');
    this.#setCopying(false);
    this.#waitLog.clear();
    return undefined;
  }

  enter(destination: Destination): void {
    this.#enter(destination).catch(this.#context.fail);
  }

  #mayEnterByItself(choice: Choice | undefined): choice is Choice {
    const { store, rules } = this.#context;
    if (choice?.number !== store.identity.epoch + 1) return false;
    return choice.seals.includes(store.identity.storeId) && rules.mayEnter(store.identity, choice);
  }

  /** Spares a store whose seal counted the copy, if it has voted on the whole transferred state. The only donor may be slow. */
  async #saveHeldTransferredState(transfer: StateTransfer): Promise<Destination | undefined> {
    const choice = await transfer.choice();
    this.#mayHoldTransferredState = false;
    if (!this.#mayEnterByItself(choice) || !(await this.#registers.saveHeldTransferredState(choice))) return undefined;
    return { epoch: choice, choice };
  }

  /** A member that copies can decide nothing, so it leaves the clients' requests to the members of the later epoch. */
  #setCopying(isCopying: boolean): void {
    const { catchUp, reader, leadership } = this.#parts;
    catchUp.pause(isCopying);
    reader.setLeftBehind(isCopying);
    leadership.setLeftBehind(isCopying);
  }

  /** Copies one page from a donor, or drops a donor at which the copy fails. Returns undefined until the copy is complete. */
  async #copyPage(donor: Donor, step: Step): Promise<Destination | undefined> {
    const { member, epoch } = donor;
    if (!this.#transfer?.isFrom(donor)) {
      const source = this.#donors.whileFast(donor, this.#parts.sourceOf(donor));
      this.#transfer = new StateTransfer(this.#context, this.#parts.acceptor, donor, source);
    }
    const transfer = this.#transfer;
    step.waitsFor(`copies from ${member} to enter epoch ${epoch.number} (commits left: ${transfer.commitsLeft})`);
    try {
      if (this.#mayHoldTransferredState) return await this.#saveHeldTransferredState(transfer);
      if (!(await transfer.step())) return undefined;
      this.#context.reach?.('copying: complete');
      return { epoch, choice: await transfer.choice() };
    } catch (cause) {
      if (cause instanceof OvertakenError) return undefined;
      if (!isSetback(cause)) throw cause;
      this.#context.reach?.('copying: donor lost');
      const why =
        cause instanceof DamagedBlockError
          ? 'a damaged block of its own store is in the way. It tries the other members of that epoch.'
          : `${member} does not answer. It continues with any member of that epoch that does.`;
      const what = `This member was copying from ${member} to enter epoch ${epoch.number}, and ${why}`;
      if (this.#donors.drop(donor) && !step.signal.aborted) this.#waitLog.report(what);
      return undefined;
    }
  }

  async #enter({ epoch, choice }: Destination): Promise<void> {
    const { proposer, peers, presence, acceptor, catchUp, leadership, tasks, reader } = this.#parts;
    this.#lifetime.end();
    // Stop proposing: round 0 of the next epoch may belong to another member.
    proposer.stop();
    // Stop heartbeats first: they would pair the old epoch number with the new member list.
    peers.stop();
    presence.stop(true);
    acceptor.stopVoting();
    catchUp.stop();
    await enterEpoch(this.#context, epoch, choice);
    this.#context.life.send({ type: 'MOVED' });
    // This emits no event, since the machines have ended. So the service keeps its write subscription.
    leadership.stop();
    tasks.handBack();
    reader.handBack();
  }

  /** Repeats the heartbeat sooner while this store is sealed: a member of a later epoch answers with that epoch. */
  #look(): void {
    const { store, settings } = this.#context;
    if (store.isSealed) this.#parts.peers.beat();
    this.#waitLog.reportIfLate();
    const delayMs = store.isSealed && this.isVoter ? RETRY_DELAY_MS : settings.heartbeatMs;
    this.#lifetime.after(delayMs, () => this.#look());
  }
}
