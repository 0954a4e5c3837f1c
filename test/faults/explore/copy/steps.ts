import { NO_EPOCH } from '../../../../src/protocol/epochs.ts';
import type { Request } from '../../../../src/protocol/messages.ts';
import { majority } from '../../../../src/protocol/quorum.ts';
import {
  type Chosen,
  type Disk,
  emptyDisk,
  epochOf,
  type ModelConfig,
  proposalOn,
  REGISTER,
  type Rules,
  replicaOf,
  voteOf,
} from './config.ts';
import { Host } from './host.ts';
import type { Parts, State } from './parts.ts';
import { type Copy, collect, follow, replay, saveTransferredState } from './procedures.ts';

export type Step = readonly [next: State, story: string];

/** Two donors that take turns could make a store adopt and drop a vote without end. */
const COMMITS_MAX = 4;

/** Everything that can happen next in one state. */
export class Steps {
  readonly #spec: ModelConfig;
  readonly #rules: Rules;
  readonly #parts: Parts;
  readonly #state: State;
  readonly #all: Step[] = [];

  constructor(spec: ModelConfig, rules: Rules, parts: Parts, state: State) {
    this.#spec = spec;
    this.#rules = rules;
    this.#parts = parts;
    this.#state = state;
  }

  async all(): Promise<readonly Step[]> {
    const { disks, copies } = this.#state;
    for (const [at, disk] of disks.entries()) {
      const copy = copies[at];
      if (copy) await this.#continueCopy(disk, copy);
      else {
        await this.#vote(disk);
        await this.#follow(disk);
        await this.#saveTransferredState(disk);
        await this.#beginCopies(disk);
      }
    }
    await this.#endEpoch();
    return this.#all;
  }

  async #vote(disk: Disk): Promise<void> {
    const { member, epoch, isSealed, isMarked, saved } = disk;
    const { winner } = this.#state.truth;
    const isMarking = this.#spec.marking?.includes(member) === true;
    if (!isSealed && (winner ?? epoch) === epoch && this.#spec.acceptors[epoch]?.includes(member)) {
      const accepted = await this.#take(disk, { type: 'accept', name: REGISTER, ...voteOf(epoch) });
      this.#add(accepted, `accepts the proposal of epoch ${epoch}`);
    }
    if (isMarked) this.#add({ ...disk, isMarked: false }, 'crashes, and loses its mark');
    if (!isMarking || winner !== epoch || saved.decided) return;
    if (proposalOn(disk) === winner) this.#add({ ...disk, isMarked: true }, 'marks its vote as decided');
    else {
      const told = await this.#take(disk, { type: 'decide', name: REGISTER, decision: voteOf(winner) });
      this.#add(told, 'is told the decision');
    }
  }

  #take(disk: Disk, request: Request): Promise<Disk> {
    return this.#parts.once(request.type, [disk], async () => {
      const host = await Host.on(disk, this.#rules);
      await host.take([request]);
      return host.disk;
    });
  }

  /** A voter follows the members of its epoch, and a learner any member. */
  async #follow(disk: Disk): Promise<void> {
    for (const peer of this.#state.disks) {
      if (!this.#spec.follows.includes(disk.member + peer.member) || peer.epoch === NO_EPOCH) continue;
      if (disk.epoch !== NO_EPOCH && disk.epoch !== peer.epoch) continue;
      const followed = await this.#parts.once('follow', [disk, peer], () => follow(disk, peer, this.#rules));
      this.#add(followed, `follows the journal of ${peer.member}`);
    }
  }

  async #saveTransferredState(disk: Disk): Promise<void> {
    const choice = this.#state.truth.choices[disk.epoch];
    if (!choice?.seals.includes(replicaOf(disk.member).storeId) || !this.#mayEnter(disk, choice)) return;
    const writes = await this.#writesOfTakeOver(disk, choice);
    for (const one of this.#isInterrupted(disk) ? writes : writes.slice(-1)) {
      this.#add(one, `takes the carryover of epoch ${choice.number}, ${progressOf(one, choice)}`);
    }
  }

  /** A donor may have gone on since it reported its epoch. */
  async #beginCopies(disk: Disk): Promise<void> {
    for (const donor of this.#state.disks) {
      for (const choice of this.#state.truth.choices.slice(0, Math.max(0, donor.epoch))) {
        if (!this.#mayEnter(disk, choice) || !this.#spec.epochs[choice.number]?.includes(donor.member)) continue;
        const begun = await this.#parts.once('begin', [disk, donor, choice], async (): Promise<Copy> => {
          const looksForVotes = this.#rules.looksForVotes(disk);
          return { start: disk, donor: donor.member, commit: donor.commits, choice, looksForVotes, pages: [] };
        });
        await this.#advance(disk, begun);
      }
    }
  }

  /** A copy that stops stands for a kill, and for a change of the donor: either begins again from the disk. */
  async #continueCopy(disk: Disk, copy: Copy): Promise<void> {
    this.#add(disk, `stops its copy from ${copy.donor}`);
    await this.#answer(disk, copy, this.#diskOf(copy.donor));
    if (this.#spec.hasOldCopies) await this.#answer(disk, copy, emptyDisk(this.#spec, copy.donor), 'an old copy of ');
  }

  async #answer(disk: Disk, copy: Copy, donor: Disk, who = ''): Promise<void> {
    const further = await this.#parts.once('answer', [copy, donor], async (): Promise<Copy> => {
      const { pull } = await this.#replay(copy);
      const { journal } = await Host.on(donor, this.#rules);
      return { ...copy, pages: pull === undefined ? copy.pages : [...copy.pages, await journal(pull)] };
    });
    await this.#advance(disk, further, who);
  }

  /** Runs a copy up to its next pull. */
  async #advance(disk: Disk, copy: Copy, who = ''): Promise<void> {
    const { writes, pull } = await this.#replay(copy);
    const last = writes.at(-1) ?? disk;
    const story = `copies from ${who}${copy.donor} for epoch ${copy.choice.number}`;
    if (this.#isInterrupted(disk)) {
      for (const one of writes.slice(0, -1)) this.#add(one, `${story}, ${progressOf(one, copy.choice)}`);
    } else if (pull !== undefined) return await this.#answer(last, copy, this.#diskOf(copy.donor));
    if (pull === undefined) this.#add(last, `${story}, ${progressOf(last, copy.choice)}`);
    else this.#add(last, `${story}, and asks for ${pull.names ? 'the register' : 'a page'}`, copy);
  }

  #replay(copy: Copy) {
    return this.#parts.once('replay', [copy], () => replay(copy, this.#rules));
  }

  /** Any set of stores that is enough seals itself, and the next epoch is chosen with its transferred state. */
  async #endEpoch(): Promise<void> {
    const { disks, truth } = this.#state;
    const { hasEnded, hasContinuing } = this.#rules;
    const [epoch, next] = [epochOf(this.#spec, truth.choices.length), epochOf(this.#spec, truth.choices.length + 1)];
    if (next.replicas.length === 0) return;
    const voters = disks.filter((disk) => disk.epoch === epoch.number);
    for (let mask = 1; mask < 2 ** voters.length; mask += 1) {
      const some = voters.filter((_, at) => (mask >> at) & 1);
      const seals = some.map(({ member }) => replicaOf(member).storeId);
      if (!hasEnded(epoch, seals) || !hasContinuing(epoch, next.replicas, seals)) continue;
      if (voters.some((disk) => this.#isSteady(disk) && !some.includes(disk))) continue;
      await this.#choose(some, some);
      for (const old of this.#spec.hasOldCopies ? some : []) {
        await this.#choose(some, some.with(some.indexOf(old), emptyDisk(this.#spec, old.member)));
      }
    }
  }

  async #choose(sealed: readonly Disk[], answering: readonly Disk[]): Promise<void> {
    const { disks, copies, truth } = this.#state;
    const found = await this.#parts.once('collect', [...sealed, ...answering], () =>
      collect(sealed, answering, this.#rules),
    );
    if (found === undefined) return;
    const epoch = epochOf(this.#spec, truth.choices.length + 1);
    // As a coordinator of 0.2.1 does, it lists the journals of learners too.
    const learners = disks.filter((disk) => disk.epoch === NO_EPOCH && this.#mayEnter(disk, epoch));
    const journals = [...sealed, ...learners].map(({ member, commits }) => ({ ...replicaOf(member), commit: commits }));
    const seals = sealed.map(({ member }) => replicaOf(member).storeId);
    const { carried } = found;
    const choice = { ...epoch, seals, transferredState: [], journals, carried };
    const winner = truth.winner ?? (carried === null ? null : Number(carried.proposal.opId));
    const next = await Promise.all(disks.map((disk) => (sealed.includes(disk) ? this.#seal(disk, choice) : disk)));
    const story = `${sealed.map(({ member }) => member)} end epoch ${epoch.number - 1}, and carry ${carried ? 'the register' : 'nothing'} over`;
    const byOldCopy = sealed === answering ? '' : ', after pages of an old copy';
    this.#all.push([
      { disks: next, copies, truth: { choices: [...truth.choices, choice], winner } },
      story + byOldCopy,
    ]);
  }

  async #seal(disk: Disk, choice: Chosen): Promise<Disk> {
    const sealed = { ...disk, isSealed: true };
    return this.#isSteady(disk) ? ((await this.#writesOfTakeOver(sealed, choice)).at(-1) ?? sealed) : sealed;
  }

  #writesOfTakeOver(disk: Disk, choice: Chosen): Promise<readonly Disk[]> {
    return this.#parts.once('save the carryover', [disk, choice], () =>
      saveTransferredState(disk, choice, this.#rules),
    );
  }

  #add(disk: Disk, story: string, copy: Copy | null = null): void {
    if (disk.commits > COMMITS_MAX) return;
    const at = this.#state.disks.findIndex(({ member }) => member === disk.member);
    const disks = this.#state.disks.with(at, disk);
    const { epoch } = disk;
    const votes = disks.filter((one) => one.epoch === epoch && proposalOn(one) === epoch).length;
    const { truth } = this.#state;
    const isChosen = truth.winner === null && votes >= majority(epochOf(this.#spec, epoch).replicas.length);
    const next = {
      disks,
      copies: this.#state.copies.with(at, copy),
      truth: isChosen ? { ...truth, winner: epoch } : truth,
    };
    this.#all.push([next, `${disk.member} ${story}`]);
  }

  #mayEnter({ member, epoch }: Disk, later: Pick<Chosen, 'number' | 'replicas'>): boolean {
    return this.#rules.mayEnter({ epoch, ...replicaOf(member) }, later);
  }

  #isInterrupted({ member }: Disk): boolean {
    return this.#spec.interrupted.includes(member);
  }

  #isSteady({ member }: Disk): boolean {
    return this.#spec.steady?.includes(member) === true;
  }

  #diskOf(member: string): Disk {
    return this.#state.disks.find((disk) => disk.member === member) as Disk;
  }
}

function progressOf({ epoch }: Disk, { number }: Chosen): string {
  return epoch === number ? 'and enters it' : 'and stops before it enters';
}
