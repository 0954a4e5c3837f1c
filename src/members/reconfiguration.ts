import { setup } from 'xstate';
import { decodeChoice, encodeChoice } from '../contract/epoch.ts';
import { NotAdmittedError } from '../contract/errors.ts';
import { JOURNAL_END } from '../contract/journal.ts';
import { DISK_SILENT_MS } from '../contract/status.ts';
import type { Acceptor } from '../core/acceptor.ts';
import type { MemberContext } from '../core/context.ts';
import type { InCharge } from '../core/in-charge.ts';
import { Child } from '../core/life.ts';
import type { Proposer } from '../core/proposer.ts';
import type { QuorumReader } from '../core/reader.ts';
import type { Tasks } from '../core/tasks.ts';
import type { CatchUp } from '../follow/catch-up.ts';
import { followedBy, GoneError, heldAt, type Source } from '../follow/source.ts';
import type { Follows, PeerMessage, Respond } from '../ports.ts';
import type { MemberId } from '../protocol/ballot.ts';
import {
  type Choice,
  type Epoch,
  type JournalBefore,
  type MembershipChange,
  NO_EPOCH,
  type Replica,
  replicasAfter,
  UNKNOWN_STORE,
} from '../protocol/epochs.ts';
import { type Credentials, MEMBERS_MAX } from '../protocol/membership.ts';
import { type Decision, registerOfEpoch } from '../protocol/register.ts';
import { MissingHome } from './missing-home.ts';
import type { Peers } from './peers.ts';
import type { PrefixWatch } from './presence.ts';
import { describeRemoval } from './refusals.ts';
import { Carryover, type Sealed, StateTransfer, writeEpochRegister } from './state-transfer.ts';

/** The work behind a change of members. The machine decides the order. */
export interface ReconfigurationWork {
  /** How long a sealed member waits for others to end the epoch before it does so itself. */
  readonly patienceMs: number;
  /** Seals the members, and chooses those of the next epoch. `CHOSEN` follows. */
  choose(): void;
  /** Takes over what the next epoch begins with, and enters it. `FAILED` follows if its source is gone. */
  move(): void;
}

export type ReconfigurationEvent =
  /** This member's store is sealed. */
  | { type: 'SEALED' }
  /** An operator wants other members. */
  | { type: 'CHANGE' }
  /** The members of the next epoch are chosen, or others vote in a later one. */
  | { type: 'CHOSEN' }
  | { type: 'FAILED' };

/**
 * Moves a member from one epoch to the next: seal, choose, move. Any member may choose. If it dies, another one takes
 * over after a timeout. The register of the epoch decides on one outcome for all.
 */
export const reconfigurationMachine = setup({
  types: {
    context: {} as { readonly work: ReconfigurationWork },
    events: {} as ReconfigurationEvent,
    input: {} as { readonly work: ReconfigurationWork },
  },
  actions: {
    choose: ({ context }) => context.work.choose(),
    move: ({ context }) => context.work.move(),
  },
  delays: { patience: ({ context }) => context.work.patienceMs },
}).createMachine({
  id: 'reconfiguration',
  context: ({ input }) => input,
  initial: 'voting',
  states: {
    voting: {
      description: 'The member votes in its epoch.',
      on: { SEALED: 'sealed', CHANGE: 'choosing', CHOSEN: 'moving' },
    },
    sealed: {
      description: 'The store is sealed, so the member votes only on who the next members are.',
      on: { CHANGE: 'choosing', CHOSEN: 'moving' },
      after: { patience: 'choosing' },
    },
    choosing: {
      description: 'Collects seals from a majority, and gets the next members decided.',
      entry: 'choose',
      on: { CHOSEN: 'moving' },
    },
    moving: {
      description: 'Takes over what was decided before, and enters the next epoch.',
      entry: 'move',
      on: { FAILED: 'sealed' },
    },
  },
});

/** The parts of a member that a change of members needs. */
export interface ReconfigurationParts {
  readonly peers: Peers;
  readonly presence: PrefixWatch;
  readonly inCharge: InCharge;
  readonly acceptor: Acceptor;
  readonly proposer: Proposer;
  readonly tasks: Tasks;
  readonly reader: QuorumReader;
  readonly catchUp: CatchUp;
  readonly sourceOf: (replica: Replica) => Source;
}

/** A later epoch that names this store, and a member that votes in it. */
interface Later {
  readonly epoch: Epoch;
  readonly source: Replica;
}

/** The time that the slower members have to be among the sealed ones, once a majority is. */
const SEAL_GRACE_MS = 100;
/** How often a sealed member looks whether others vote in a later epoch. */
const LOOK_DELAY_MS = 100;

/**
 * Takes this member from one epoch to the next: see `protocol/epochs.ts`. An operator may want other members, another
 * member may seal this one's store to choose them, or others may have gone on without it.
 */
export class Reconfiguration implements ReconfigurationWork {
  readonly child: Child<ReconfigurationEvent>;
  readonly patienceMs: number;
  readonly #context: MemberContext;
  readonly #parts: ReconfigurationParts;
  readonly #carryover: Carryover;
  readonly #transfer: StateTransfer;
  readonly #missingHome: MissingHome;
  /** The members that are wanted; the present ones unless there is a change. */
  #wanted: readonly Replica[] | undefined;
  #choice: Choice | undefined;
  #later: Later | undefined;
  /** The stores that vote in a later epoch, as peers tell. This store may have met some of them never. */
  readonly #successors = new Set<string>();
  /** The members that vote in an epoch without this one. */
  readonly #gone = new Set<MemberId>();
  /** The latest epoch whose members a learner has met. */
  #met: number;
  #isMeeting = false;
  #isStopped = false;
  #timer: unknown;

  /** @param before the same part of this member in the epoch before. */
  constructor(context: MemberContext, parts: ReconfigurationParts, before?: Reconfiguration) {
    this.#met = before === undefined ? NO_EPOCH : before.#met;
    this.#context = context;
    this.#parts = parts;
    parts.peers.onMoved = (epoch, by) => this.#onMoved(epoch, by);
    this.#carryover = new Carryover(context, parts);
    this.#transfer = new StateTransfer(context, parts.acceptor, parts.sourceOf);
    this.#missingHome = new MissingHome(context, parts, () => this.#takePlaceOfHome());
    this.patienceMs = context.rules.patienceMs(context.random());
    this.child = new Child('reconfiguration', reconfigurationMachine, { work: this });
  }

  start(): void {
    const { isSealed } = this.#context.store;
    if (isSealed && !this.#isLearner) this.child.send({ type: 'SEALED' });
    this.#look();
  }

  get #isLearner(): boolean {
    return this.#context.store.identity.epoch === NO_EPOCH;
  }

  stop(): void {
    this.#isStopped = true;
    this.#carryover.stop();
    this.#transfer.stop();
    this.#missingHome.stop();
    this.#context.clock.clearTimeout(this.#timer);
  }

  /** See `Member.change`. */
  change(number: number, change: MembershipChange): string | null {
    const { self, life } = this.#context;
    const { epoch } = this.#parts.peers;
    const nothing = 'Nothing was changed.';
    if (life.state !== 'serving') {
      return `Member ${self} is ${life.state}, and cannot change the members. ${nothing} Ask another one, or wait until it serves.`;
    }
    if (this.#parts.acceptor.savingMs >= DISK_SILENT_MS) {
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
    this.#wanted = replicas;
    this.child.send({ type: 'CHANGE' });
    return null;
  }

  /** @returns whether this member is about to be the home. */
  #takePlaceOfHome(): boolean {
    const { self, store } = this.#context;
    if (this.#wanted !== undefined || store.isSealed) return false;
    return this.change(store.identity.epoch, { remove: [], add: [], home: self }) === null;
  }

  /** Seals this member's store for the member that chooses the next epoch. */
  onSeal({ epoch }: Extract<PeerMessage, { type: 'seal' }>, respond: Respond): void {
    const { store, credentials, fail } = this.#context;
    const { acceptor, catchUp } = this.#parts;
    if (epoch !== store.identity.epoch + 1) return;
    acceptor.seal().then(() => {
      if (this.#isStopped) return;
      this.child.send({ type: 'SEALED' });
      respond({ type: 'sealed', sender: credentials(), follows: catchUp.follows });
    }, fail);
  }

  /** Learns who the members of the next epoch are. */
  onDecided(name: string, { proposal }: Decision): void {
    if (name !== registerOfEpoch(this.#context.store.identity.epoch + 1) || this.#choice !== undefined) return;
    this.#choice = decodeChoice(proposal.value);
    this.child.send({ type: 'CHOSEN' });
  }

  /** Hears of a member that votes in a later epoch. */
  #onMoved(epoch: Epoch, { member, storeId: by }: Credentials): void {
    const { self, rules, store, isObserver, fail } = this.#context;
    const { epoch: number, storeId, members } = store.identity;
    if (this.#isMeeting || epoch.number <= number || epoch.number < (this.#later?.epoch.number ?? 0)) return;
    // An observer never votes, even if an epoch names it.
    if (!isObserver && rules.mayEnter({ epoch: number, storeId }, epoch)) {
      this.#hearOfLater({ epoch, source: { member, storeId: by } });
      this.child.send({ type: 'CHOSEN' });
      return;
    }
    // Another cluster may be on this prefix.
    if (store.enrolled && !this.#parts.peers.hasMet(by) && !this.#successors.has(by)) return;
    for (const replica of epoch.replicas) this.#successors.add(replica.storeId);
    if (this.#isLearner) {
      if (this.#isNew(epoch)) this.#meet(epoch);
      return;
    }
    this.#gone.add(member);
    const own = { epoch: number, members: members.length };
    if (rules.isOver(own, epoch, this.#gone.size) || !store.enrolled) {
      fail(new NotAdmittedError('removed', describeRemoval(self, store.identity, epoch)));
    }
  }

  /** Keeps the member to copy from whose journal this store has followed furthest. */
  #hearOfLater(later: Later): void {
    const known = this.#later;
    const isKnown = known?.epoch.number === later.epoch.number;
    const { store } = this.#context;
    if (!isKnown || followedBy(store, later.source) >= followedBy(store, known.source)) this.#later = later;
  }

  choose(): void {
    this.#repeat(async () => {
      const epoch = this.#parts.peers.epoch;
      if (this.#choice !== undefined) return true;
      // Others do not count the votes of this member before they accept it.
      if (this.#context.life.state !== 'serving') return false;
      const wanted = this.#wanted ?? epoch.replicas;
      const learnt = await this.#journalsOfLearners(epoch, wanted);
      const sealed = await this.#seal(epoch, wanted);
      const seals = sealed.map(({ storeId }) => storeId);
      // This member may have stopped before a majority answered.
      if (!this.#context.rules.hasEnded(epoch, seals)) return false;
      const carryover = await this.#carryover.leave(epoch.number + 1, sealed);
      // Without enough of them among the new members, the present ones go on.
      const replicas = this.#context.rules.hasContinuing(epoch, wanted, seals) ? wanted : epoch.replicas;
      if (replicas.some(({ storeId }) => storeId === UNKNOWN_STORE)) return false;
      const isNamed = ({ storeId }: Replica) => replicas.some((replica) => replica.storeId === storeId);
      const journals = [...sealed, ...learnt]
        .filter(isNamed)
        .map(({ member, storeId, commit }) => ({ member, storeId, commit }));
      const value = encodeChoice({ number: epoch.number + 1, replicas, seals, carryover, journals });
      return await writeEpochRegister(this.#context, this.#parts.tasks, registerOfEpoch(epoch.number + 1), value);
    });
  }

  move(): void {
    this.#repeat(async () => {
      const { store, rules } = this.#context;
      const { storeId, epoch: number } = store.identity;
      const epoch = this.#later?.epoch ?? this.#choice;
      if (epoch === undefined || !rules.mayEnter({ epoch: number, storeId }, epoch)) return false;
      let choice = this.#choice;
      if (this.#later !== undefined) {
        choice = await this.#choiceAt(this.#later);
        await this.#transfer.takeOverFrom(this.#later.source);
      } else if (!choice?.seals.includes(storeId) || !(await this.#carryover.takeOver(choice))) return false;
      if (choice !== undefined) this.#passOver(choice);
      if (!this.#isStopped) await this.#enter(epoch);
      return true;
    });
  }

  async #enter(epoch: Epoch): Promise<void> {
    // From here on it would propose in an epoch whose home may be another member.
    const { proposer, peers, presence, acceptor, inCharge, tasks, reader } = this.#parts;
    proposer.stop();
    // They would introduce it with the number of this epoch and the members of the next one, as nobody else in either.
    peers.stop();
    presence.stop(true);
    acceptor.leave();
    await this.#context.store.enter(epoch);
    this.#context.life.send({ type: 'MOVED' });
    // The machines have ended, so nobody hears of this: clients go on to send their writes here.
    inCharge.stop();
    tasks.handBack();
    reader.handBack();
  }

  /** Returns whether a learner has not met all members of an epoch, which is not over as far as it knows. */
  #isNew({ number, replicas }: Epoch): boolean {
    const { self, store } = this.#context;
    if (number <= this.#met || replicas.some(({ storeId }) => storeId === UNKNOWN_STORE)) return false;
    this.#met = number;
    const { members } = store.identity;
    const isKnown = ({ member, storeId }: Replica) => member === self || this.#parts.peers.isEnrolled(storeId);
    const isSame = replicas.length === members.length && replicas.every(({ member }, at) => member === members[at]);
    return !isSame || !replicas.every(isKnown);
  }

  /** Makes a learner follow the members of another epoch. It continues without a vote. */
  #meet({ replicas }: Epoch): void {
    this.#isMeeting = true;
    this.#enter({ number: NO_EPOCH, replicas }).catch(this.#context.fail);
  }

  /** Does something again and again, with pauses, until it succeeds or this member stops. */
  #repeat(attempt: () => Promise<boolean>): void {
    const { clock, fail } = this.#context;
    if (this.#isStopped) return;
    void attempt()
      .catch((cause: unknown) => {
        if (cause instanceof GoneError || this.#isStopped) return false;
        fail(cause);
        return true;
      })
      .then((isDone) => isDone || clock.setTimeout(() => this.#repeat(attempt), LOOK_DELAY_MS));
  }

  /** Asks the wanted learners where their journals end. Those that do not answer are left out. */
  async #journalsOfLearners(epoch: Epoch, wanted: readonly Replica[]): Promise<readonly JournalBefore[]> {
    const learners = wanted.filter(({ storeId }) => !epoch.replicas.some((replica) => replica.storeId === storeId));
    const asked = learners.map(async (replica): Promise<JournalBefore[]> => {
      const pull = { type: 'pull', after: JOURNAL_END, withProposals: false } as const;
      const page = await this.#parts
        .sourceOf(replica)(pull)
        .catch(() => undefined);
      return page?.end === undefined ? [] : [{ ...replica, commit: page.end.commit }];
    });
    return (await Promise.all(asked)).flat();
  }

  /** Seals this member's store and asks the others to. Resolves once a majority has, with enough wanted members. */
  async #seal(epoch: Epoch, wanted: readonly Replica[]): Promise<readonly Sealed[]> {
    const { transport, clock, rules, settings, credentials } = this.#context;
    const { acceptor, catchUp, peers } = this.#parts;
    await acceptor.seal();
    const sealed = new Map<MemberId, Sealed>();
    const note = ({ member, storeId, commits }: Credentials, follows: readonly Follows[]) =>
      sealed.set(member, { member, storeId, commit: commits, follows });
    note(credentials(), catchUp.follows);
    const hasEnded = () => {
      const seals = Array.from(sealed.values(), ({ storeId }) => storeId);
      return rules.hasEnded(epoch, seals) && rules.hasContinuing(epoch, wanted, seals);
    };
    while (!this.#isStopped && sealed.size < epoch.replicas.length) {
      await new Promise<void>((resolve) => {
        const end = () => {
          clock.clearTimeout(timer);
          stop();
          resolve();
        };
        let timer = clock.setTimeout(end, settings.phaseTimeoutMs);
        const message: PeerMessage = { type: 'seal', sender: credentials(), epoch: epoch.number + 1 };
        const stop = transport.ask(message, (answer) => {
          if (answer.type !== 'sealed' || !peers.trusts(answer.sender)) return;
          note(answer.sender, answer.follows);
          if (!hasEnded()) return;
          clock.clearTimeout(timer);
          timer = clock.setTimeout(end, sealed.size === epoch.replicas.length ? 0 : SEAL_GRACE_MS);
        });
      });
      if (hasEnded()) break;
    }
    return [...sealed.values()];
  }

  /** Asks a member of a later epoch how that was chosen. Returns undefined if it does not know for certain. */
  async #choiceAt({ epoch, source }: Later): Promise<Choice | undefined> {
    const name = registerOfEpoch(epoch.number);
    const held = (await heldAt(this.#parts.sourceOf(source), [name])).get(name);
    return held?.decided && held.accepted !== null ? decodeChoice(held.accepted.proposal.value) : undefined;
  }

  /** Skips the parts of the other journals from before the epoch, because this store holds all of that. */
  #passOver(choice: Choice): void {
    const { self, store, rules } = this.#context;
    this.#parts.catchUp.stop();
    for (const { member, storeId, commit } of rules.heldJournals(choice, self)) {
      if (commit > followedBy(store, { member, storeId })) store.noteFollowed(member, { storeId, commit });
    }
  }

  /** Repeats the hello sooner while this store is sealed: a member of a later epoch answers with that epoch. */
  #look(): void {
    const { clock, store, settings } = this.#context;
    if (store.isSealed) this.#parts.peers.beat();
    this.#missingHome.look();
    this.#timer = clock.setTimeout(
      () => this.#look(),
      store.isSealed && !this.#isLearner ? LOOK_DELAY_MS : settings.heartbeatMs,
    );
  }
}
