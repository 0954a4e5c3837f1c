/*
 * The carryover of an epoch: the registers whose decision not every counted store knows. The member that ends the epoch
 * decides them again, in registers of epochs, and the next members take them over from there.
 */

import type { Acceptor } from '../../core/acceptor/acceptor.ts';
import type { MemberContext } from '../../core/context.ts';
import { batchBytesMaxOf } from '../../core/message-limits.ts';
import type { Tasks } from '../../core/proposer/tasks.ts';
import type { QuorumReader } from '../../core/reader/reader.ts';
import { Follower } from '../../follow/follower.ts';
import { heldAt, type Source, since } from '../../follow/source.ts';
import { decodePulled, encodePulled, JOURNAL_START, type PulledRegister, pulledBytes } from '../../formats/journal.ts';
import { type Choice, followedOf, type Held, type Replica } from '../../protocol/epochs.ts';
import type { Decide } from '../../protocol/messages.ts';
import { type Decision, isOfEpochs, registerOfEpoch } from '../../protocol/register.ts';
import type { Sealed } from './seals.ts';
import type { Step } from './step.ts';

export interface CarryoverParts {
  readonly acceptor: Acceptor;
  readonly tasks: Tasks;
  readonly reader: QuorumReader;
  readonly sourceOf: (replica: Replica) => Source;
}

/** The size of a part of the carryover. A link of 1 Mbit/s carries it within a phase. */
const PART_BYTES = 32_768;
/** A larger carryover gets larger parts, because the choice of the epoch lists them all. */
const PARTS_USUAL_MAX = 256;

/** Compares the journals of sealed stores, to find their carryover. */
export class Comparison {
  readonly registers: PulledRegister[] = [];
  /** A store that lacks more decisions than it may. The comparison is incomplete then. */
  laggard: Sealed | undefined;
  readonly #context: Pick<MemberContext, 'rules' | 'store' | 'reach'>;
  readonly #stores: readonly { readonly seal: Sealed; readonly source: Source; room: number }[];
  readonly #seen = new Set<string>();
  #isOver = false;

  /** @param roomOf returns how many bytes of decisions a store may lack. */
  constructor(
    context: Pick<MemberContext, 'rules' | 'store' | 'reach'>,
    sealed: readonly Sealed[],
    sourceOf: (replica: Replica) => Source,
    roomOf: (seal: Sealed) => number,
  ) {
    this.#context = context;
    this.#stores = sealed.map((seal) => {
      const source = this.#untilOver(since(seal, sourceOf(seal), context.rules));
      return { seal, source, room: roomOf(seal) };
    });
  }

  /**
   * Compares until the journals end or a laggard is found.
   * @param isWanted is asked at intervals whether to go on.
   * @returns false if the comparison was given up. It is incomplete then.
   * @throws GoneError if a store does not answer.
   */
  async run(step: Step, isWanted: () => boolean): Promise<boolean> {
    const read = Promise.all(this.#stores.map(({ seal, source }) => this.#readJournal(seal, source)));
    const isRead = read.then(() => true);
    try {
      while (!(await Promise.race([isRead, step.pause()])) && this.laggard === undefined) {
        if (step.isOver || !isWanted()) return false;
      }
      return true;
    } finally {
      this.#isOver = true;
    }
  }

  /** Returns a source that fails once the comparison is over, so that no further pages load a slow link. */
  #untilOver(source: Source): Source {
    return (pull) => (this.#isOver ? Promise.reject(new Error('The comparison is over.')) : source(pull));
  }

  /** Examines the part of a journal that another store has not followed, and the registers that it left undecided. */
  async #readJournal(seal: Sealed, source: Source): Promise<void> {
    const others = this.#stores.flatMap((store) => (store.seal === seal ? [] : [store.seal]));
    // A lone member has nobody to differ from.
    if (others.length === 0) return;
    await this.#examine(
      others.flatMap(({ follows }) => follows.find((one) => one.storeId === seal.storeId)?.undecided ?? []),
    );
    const commit = Math.min(...others.map((other) => followedOf(other, seal)));
    for await (const { registers } of new Follower(source, { after: { commit, skip: 0 } }).pages()) {
      if (this.laggard !== undefined) return;
      await this.#examine(registers.map(({ name }) => name));
      this.#context.reach?.('collecting: page compared');
    }
  }

  async #examine(names: readonly string[]): Promise<void> {
    const fresh = [...new Set(names)].filter((name) => !isOfEpochs(name) && !this.#seen.has(name));
    for (const name of fresh) this.#seen.add(name);
    // Most registers are decided everywhere, and their values need not travel.
    const marks = await Promise.all(this.#stores.map(({ source }) => heldAt(source, fresh, false)));
    const differing = fresh.filter((name) => !marks.every((one) => one.get(name)?.decided));
    const states = await Promise.all(this.#stores.map(({ source }) => heldAt(source, differing)));
    for (const name of differing)
      this.#add(
        name,
        states.map((one) => one.get(name)),
      );
  }

  #add(name: string, held: readonly Held[]): void {
    const { rules, store } = this.#context;
    // A store that has retired the name shows nothing of it, so the others may show a value that was never chosen.
    if (rules.isClosed(store.retired, name) || !rules.mustCarryOver(held)) return;
    const register = { name, accepted: rules.carriedOver(held), decided: true };
    this.registers.push(register);
    if (!held.some((one) => one?.decided)) {
      this.#context.reach?.('collecting: vote carried over');
      return;
    }
    for (const lacking of this.#stores.filter((_, at) => held[at] === undefined)) {
      lacking.room -= pulledBytes(register);
      if (lacking.room < 0) this.laggard ??= lacking.seal;
    }
  }
}

/** Reads from the name of a part of a carryover who wrote it, and how many parts that member had begun by then. */
export function writerOfPart(name: string): { readonly session: string | undefined; readonly part: number } {
  const [session, part] = name.split('.').slice(-2);
  return { session, part: Number(part) };
}

/** Writes and reads the registers that end an epoch. */
export class EpochRegisters {
  readonly #context: MemberContext;
  readonly #parts: CarryoverParts;
  #written = 0;

  constructor(context: MemberContext, parts: CarryoverParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** The number of parts of carryovers that this member has begun to write. */
  get written(): number {
    return this.#written;
  }

  /** Proposes a value. Returns the decision, which may be another member's, or undefined after a timeout. */
  write(name: string, value: Uint8Array): Promise<Decision | undefined> {
    const proposal = { opId: this.#context.credentials().session, value };
    return new Promise((resolve) => {
      this.#parts.tasks.write(name, proposal, (result) =>
        resolve(result.type === 'decided' ? result.decision : undefined),
      );
    });
  }

  /** Writes the carryover into an epoch. Returns the registers that hold it, or undefined if the step ends first. */
  async writeCarryover(
    number: number,
    registers: readonly PulledRegister[],
    step: Step,
  ): Promise<readonly string[] | undefined> {
    const { settings, transport, clock, rules } = this.#context;
    const bytes = registers.reduce((sum, register) => sum + pulledBytes(register), 0);
    const partBytes = Math.max(PART_BYTES, bytes / PARTS_USUAL_MAX);
    const parts = rules.carryoverParts(registers, Math.min(partBytes, batchBytesMaxOf(settings, transport) / 2));
    const names: string[] = [];
    // Parts that are sent all at once time out on a slow link, and their repetitions keep it full. So the number in
    // flight starts at one, and doubles while they are quick.
    for (let count = 1; names.length < parts.length && !step.isOver; ) {
      const startedMs = clock.now();
      const some = parts.slice(names.length, names.length + count);
      names.push(...(await Promise.all(some.map((part) => this.#writePart(number, part, step)))));
      count = clock.now() - startedMs < settings.phaseTimeoutMs / 2 ? 2 * count : Math.ceil(count / 2);
    }
    return step.isOver ? undefined : names;
  }

  /** Writes one part until it is decided or the step ends. Returns the name of its register. */
  async #writePart(number: number, registers: readonly PulledRegister[], step: Step): Promise<string> {
    const sender = this.#context.credentials();
    this.#written += 1;
    // No name is ever used for two parts, nor by two members.
    const name = `${registerOfEpoch(number)}.${sender.session}.${this.#written}`;
    const value = encodePulled({ type: 'pulled', sender, next: JOURNAL_START, registers });
    while (!step.isOver && (await this.write(name, value)) === undefined);
    this.#context.reach?.('choosing: part decided');
    return name;
  }

  /** Saves the carryover that was chosen. Returns false if it cannot be read at present. */
  async takeCarryover({ carryover }: Choice): Promise<boolean> {
    const { reader, acceptor } = this.#parts;
    for (const name of carryover) {
      const part = await new Promise<Decision | undefined>((resolve) => {
        reader.read(name, (result) => resolve(result?.outcome === 'decided' ? result.decision : undefined));
      });
      if (part === undefined) return false;
      const decides = decodePulled(part.proposal.value).registers.flatMap(({ name: register, accepted }): Decide[] =>
        accepted === null ? [] : [{ type: 'decide', name: register, decision: accepted }],
      );
      await acceptor.take(decides);
      this.#context.reach?.('entering: part saved');
    }
    return true;
  }
}
