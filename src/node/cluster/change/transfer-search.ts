import { type PulledRegister, pulledBytes } from '../../../common/formats/journal.ts';
import { followedOf, type Held, type Replica } from '../../../protocol/epochs.ts';
import { isOfEpochs } from '../../../protocol/register.ts';
import { JournalFollower } from '../../follow/follower.ts';
import { answersAt, heldAt, type Source, since } from '../../follow/source.ts';
import type { MemberContext } from '../../roles/context.ts';
import type { Sealed } from './seals.ts';
import type { Step } from './step.ts';

/**
 * Compares the journals of sealed stores to find their transferred state: the registers whose decision not all of them know.
 * `EpochRegisters` brings it to the next members.
 */
export class TransferSearch {
  readonly registers: PulledRegister[] = [];
  /** A store that lacks more bytes of decisions than `roomOf` allows. If there is one, `registers` is incomplete. */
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
   * @returns false if the search was given up, which leaves `registers` incomplete.
   * @throws GoneError if a store does not answer.
   */
  async run(step: Step, isWanted: () => boolean): Promise<boolean> {
    const read = Promise.all(this.#stores.map(({ seal, source }) => this.#readJournal(seal, source)));
    const isRead = read.then(() => true);
    try {
      while (!(await Promise.race([isRead, step.pause()])) && this.laggard === undefined) {
        if (step.signal.aborted || !isWanted()) return false;
      }
      return true;
    } finally {
      this.#isOver = true;
    }
  }

  /** Returns a source that fails once the search is over, so that no further pages load a slow link. */
  #untilOver(source: Source): Source {
    return (pull) => (this.#isOver ? Promise.reject(new Error('The search is over.')) : source(pull));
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
    for await (const { registers } of new JournalFollower(source, { after: { commit, skip: 0 } }).pages()) {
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
    const uncharged = new Set(differing);
    const charge = (register: PulledRegister) => {
      if (register.decided && uncharged.delete(register.name)) this.#charge(register, marks);
    };
    const states = await Promise.all(this.#stores.map(({ source }) => this.#fetch(source, differing, charge)));
    if (this.laggard !== undefined) return;
    for (const name of differing)
      this.#add(
        name,
        states.map((one) => one.get(name)),
      );
  }

  /** Like `heldAt`, but stops once there is a laggard: the values of one page can be many times its room. */
  async #fetch(source: Source, names: readonly string[], onRegister: (register: PulledRegister) => void) {
    const held = new Map<string, Held>();
    for await (const answer of answersAt(source, names, (some) => (this.laggard === undefined ? some : []))) {
      for (const register of answer) {
        held.set(register.name, register);
        onRegister(register);
      }
    }
    return held;
  }

  /** Subtracts the size of a decision from the allowance of each store that has no vote for it. */
  #charge(register: PulledRegister, marks: readonly ReadonlyMap<string, Held>[]): void {
    const { rules, store } = this.#context;
    if (rules.isClosed(store.retired, register.name)) return;
    for (const lacking of this.#stores.filter((_, at) => !marks[at]?.has(register.name))) {
      lacking.room -= pulledBytes(register);
      if (lacking.room < 0) this.laggard ??= lacking.seal;
    }
  }

  #add(name: string, held: readonly Held[]): void {
    const { rules, store } = this.#context;
    // A store that has retired the name shows nothing of it, so the others may show a value that was never chosen.
    if (rules.isClosed(store.retired, name) || !rules.mustTransfer(held)) return;
    this.registers.push({ name, accepted: rules.transferred(held), decided: true });
    if (!held.some((one) => one?.decided)) this.#context.reach?.('collecting: vote carried over');
  }
}
