import { decodePulled, encodePulled, JOURNAL_START, type PulledRegister } from '../contract/journal.ts';
import type { Acceptor } from '../core/acceptor.ts';
import type { MemberContext } from '../core/context.ts';
import { batchBytesMaxOf } from '../core/messenger.ts';
import type { QuorumReader } from '../core/reader.ts';
import type { Tasks } from '../core/tasks.ts';
import { Follower, type FollowerOptions } from '../follow/follower.ts';
import { followedBy, heldAt, type Source } from '../follow/source.ts';
import type { Follows } from '../ports.ts';
import { type Adopt, type Choice, type Held, type JournalBefore, NO_EPOCH, type Replica } from '../protocol/epochs.ts';
import type { Decide } from '../protocol/messages.ts';
import { type Decision, isOfEpochs, type Proposal, registerOfEpoch } from '../protocol/register.ts';

/** A member that has sealed its store, and how far it had followed the others. */
export interface Sealed extends JournalBefore {
  readonly follows: readonly Follows[];
}

/**
 * The carryover of an epoch: the registers whose decision not every sealed store knows. The member that ends the epoch
 * decides them again, in registers of epochs, and the next members take them over from there.
 */
export class Carryover {
  readonly #context: MemberContext;
  readonly #acceptor: Acceptor;
  readonly #tasks: Tasks;
  readonly #reader: QuorumReader;
  readonly #sourceOf: (replica: Replica) => Source;
  /** The parts of carryovers that this member has written. */
  #parts = 0;
  #isStopped = false;

  constructor(
    context: MemberContext,
    parts: { acceptor: Acceptor; tasks: Tasks; reader: QuorumReader; sourceOf: (replica: Replica) => Source },
  ) {
    this.#context = context;
    this.#acceptor = parts.acceptor;
    this.#tasks = parts.tasks;
    this.#reader = parts.reader;
    this.#sourceOf = parts.sourceOf;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Writes the carryover of the sealed stores. Returns the registers that hold it, for the choice of the epoch. */
  async leave(number: number, sealed: readonly Sealed[]): Promise<readonly string[]> {
    return await this.#write(number, await this.#find(sealed));
  }

  /** Takes over the carryover that was chosen. Returns false if it cannot be read at present. */
  async takeOver({ carryover }: Choice): Promise<boolean> {
    for (const name of carryover) {
      const part = await new Promise<Decision | undefined>((resolve) => {
        this.#reader.read(name, (result) => resolve(result?.outcome === 'decided' ? result.decision : undefined));
      });
      if (part === undefined) return false;
      const decides = decodePulled(part.proposal.value).registers.flatMap(({ name: register, accepted }): Decide[] =>
        accepted === null ? [] : [{ type: 'decide', name: register, decision: accepted }],
      );
      await this.#acceptor.take(decides);
    }
    return true;
  }

  /** Finds the registers whose decision not every sealed store knows, and what they are decided with. */
  async #find(sealed: readonly Sealed[]): Promise<readonly PulledRegister[]> {
    const { rules } = this.#context;
    const names = new Set<string>();
    const sources = sealed.map(this.#sourceOf);
    const look = async (source: Source, at: number) => {
      const others = sealed.filter((_, other) => other !== at);
      const follows = others.map((other) => other.follows.find((one) => one.storeId === sealed[at]?.storeId));
      for (const name of follows.flatMap((one) => one?.open ?? [])) names.add(name);
      // A lone member has nobody to differ from.
      if (others.length === 0) return;
      const from = Math.min(...follows.map((one) => one?.commit ?? 0));
      for await (const { registers } of new Follower(source, { after: { commit: from, skip: 0 } }).pages()) {
        for (const { name } of registers) names.add(name);
      }
    };
    await Promise.all(sources.map(look));
    const open = [...names].filter((name) => !isOfEpochs(name));
    const states = await Promise.all(sources.map((source) => heldAt(source, open)));
    return open.flatMap((name): PulledRegister[] => {
      const held = states.map((one) => one.get(name));
      return rules.mustCarryOver(held) ? [{ name, accepted: rules.carriedOver(held), decided: true }] : [];
    });
  }

  /** Writes a carryover into registers, and returns their names. */
  async #write(number: number, registers: readonly PulledRegister[]): Promise<readonly string[]> {
    const { settings, transport, credentials, rules } = this.#context;
    const parts = rules.carryoverParts(registers, batchBytesMaxOf(settings, transport) / 2);
    return await Promise.all(
      parts.map(async (part) => {
        this.#parts += 1;
        // No name is ever used for two parts, nor by two members.
        const name = `${registerOfEpoch(number)}.${credentials().session}.${this.#parts}`;
        const value = encodePulled({ type: 'pulled', sender: credentials(), next: JOURNAL_START, registers: part });
        while (!this.#isStopped && !(await writeEpochRegister(this.#context, this.#tasks, name, value)));
        return name;
      }),
    );
  }
}

/** Gets a register of epochs decided, with this value or with another one that was first. Returns whether it is. */
export function writeEpochRegister(
  { credentials }: MemberContext,
  tasks: Tasks,
  name: string,
  value: Uint8Array,
): Promise<boolean> {
  const proposal: Proposal = { opId: credentials().session, value };
  return new Promise((resolve) => {
    tasks.write(name, proposal, ({ type }) => resolve(type === 'decided'));
  });
}

/** Brings this store to where a member of a later epoch is, before it votes there itself. */
export class StateTransfer {
  readonly #context: MemberContext;
  readonly #acceptor: Acceptor;
  readonly #sourceOf: (replica: Replica) => Source;
  /** The followers, by the store that wrote the journal and the one that this store takes over from. */
  readonly #followers = new Map<string, Follower>();
  #isStopped = false;

  constructor(context: MemberContext, acceptor: Acceptor, sourceOf: (replica: Replica) => Source) {
    this.#context = context;
    this.#acceptor = acceptor;
    this.#sourceOf = sourceOf;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Takes over everything that a member of the later epoch holds, in place of what this store accepted before. After a
   * failure, the next attempt continues at the same position.
   * @throws GoneError if the member does not answer.
   */
  async takeOverFrom(replica: Replica): Promise<void> {
    await this.#acceptor.seal();
    const { store } = this.#context;
    // A learner has accepted nothing.
    if (store.identity.epoch !== NO_EPOCH) {
      for await (const { registers } of this.#followerOf(store.identity, replica).pages()) {
        if (this.#isStopped) return;
        const undecided = registers.flatMap(({ name, decided }) => (decided ? [] : [name]));
        await this.#adopt(undecided, await heldAt(this.#sourceOf(replica), undecided));
      }
    }
    // This store holds what it followed.
    const theirs = this.#followerOf(replica, replica, {
      after: { commit: followedBy(store, replica), skip: 0 },
      withProposals: true,
    });
    for await (const { registers } of theirs.pages()) {
      if (this.#isStopped) return;
      const held = new Map(registers.map((register) => [register.name, register]));
      await this.#adopt([...held.keys()], held);
    }
  }

  #followerOf(journal: Replica, from: Replica, options?: FollowerOptions): Follower {
    const key = `${journal.storeId} ${from.storeId}`;
    const follower = this.#followers.get(key) ?? new Follower(this.#sourceOf(journal), options);
    this.#followers.set(key, follower);
    return follower;
  }

  async #adopt(names: readonly string[], held: ReadonlyMap<string, Held>): Promise<void> {
    const own = await this.#context.store.load(names);
    const undecided = names.filter((name) => !own.get(name)?.decided && !isOfEpochs(name));
    if (undecided.length === 0) return;
    await this.#acceptor.take(undecided.map((name): Adopt => ({ type: 'adopt', name, held: held.get(name) })));
  }
}
