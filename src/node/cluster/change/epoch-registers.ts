import { DamagedBlockError } from '../../../common/contract/damaged-block.ts';
import {
  decodePulled,
  encodePulled,
  JOURNAL_START,
  type PulledRegister,
  pulledBytes,
} from '../../../common/formats/journal.ts';
import { Window } from '../../../common/timing/window.ts';
import type { Choice } from '../../../protocol/epochs.ts';
import type { Decide } from '../../../protocol/messages.ts';
import { type Accepted, type Decision, registerOfEpoch } from '../../../protocol/register.ts';
import type { Acceptor } from '../../roles/acceptor/acceptor.ts';
import type { MemberContext } from '../../roles/context.ts';
import { batchBytesMaxOf } from '../../roles/message-limits.ts';
import type { Tasks } from '../../roles/proposer/tasks.ts';
import type { QuorumReader } from '../../roles/reader/reader.ts';
import type { Step } from './step.ts';

export interface EpochRegistersParts {
  readonly acceptor: Acceptor;
  readonly tasks: Tasks;
  readonly reader: QuorumReader;
}

/** The size of a part of the transferred state. A link of 1 Mbit/s carries it within a phase. */
const PART_BYTES = 32_768;
/** A larger state transfer gets larger parts, because the choice of the epoch lists them all. */
const PARTS_USUAL_MAX = 256;

/** Parses the name of a state transfer's part: the session of its writer, and its number among that writer's parts. */
export function writerOfPart(name: string): { readonly session: string | undefined; readonly part: number } {
  const [session, part] = name.split('.').slice(-2);
  return { session, part: Number(part) };
}

/**
 * Writes and reads the registers that end an epoch: the choice of the next members, and the parts of the transferred state.
 * The coordinator gets the parts decided, and the next members save their contents.
 */
export class EpochRegisters {
  readonly #context: MemberContext;
  readonly #parts: EpochRegistersParts;
  #written = 0;

  constructor(context: MemberContext, parts: EpochRegistersParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** The number of parts of state transfers that this member has begun to write. */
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

  /** Writes the transferred state into an epoch. Returns the registers that hold it, or undefined if the step ends first. */
  async writeTransferredState(
    number: number,
    registers: readonly PulledRegister[],
    step: Step,
  ): Promise<readonly string[] | undefined> {
    const { settings, timeouts, transport, clock, rules } = this.#context;
    const bytes = registers.reduce((sum, register) => sum + pulledBytes(register), 0);
    const partBytes = Math.max(PART_BYTES, bytes / PARTS_USUAL_MAX);
    const parts = rules.transferParts(registers, Math.min(partBytes, batchBytesMaxOf(settings, transport) / 2));
    const names: string[] = [];
    // Parts that are sent all at once time out on a slow link, and their repetitions keep it full.
    const window = new Window();
    while (names.length < parts.length && !step.signal.aborted) {
      const startedMs = clock.now();
      const some = parts.slice(names.length, names.length + window.size);
      names.push(...(await Promise.all(some.map((part) => this.#writePart(number, part, step)))));
      window.note(some.length, clock.now() - startedMs, timeouts.phaseMs / 2);
    }
    return step.signal.aborted ? undefined : names;
  }

  /** Writes one part until it is decided or the step ends. Returns the name of its register. */
  async #writePart(number: number, registers: readonly PulledRegister[], step: Step): Promise<string> {
    const sender = this.#context.credentials();
    this.#written += 1;
    // No name is ever used for two parts, nor by two members.
    const name = `${registerOfEpoch(number)}.${sender.session}.${this.#written}`;
    const value = encodePulled({ type: 'pulled', sender, next: JOURNAL_START, registers });
    // Join the task again before the last write times out. A new task would begin a round beside the one in flight.
    while (!step.signal.aborted && (await Promise.race([this.write(name, value), step.pause()])) === undefined);
    this.#context.reach?.('choosing: part decided');
    return name;
  }

  /** Saves the transferred state that was chosen. Returns false if it cannot be read at present. */
  async saveTransferredState({ transferredState }: Choice): Promise<boolean> {
    const { reader } = this.#parts;
    for (const name of transferredState) {
      const part = await new Promise<Decision | undefined>((resolve) => {
        reader.read(name, (result) => resolve(result?.outcome === 'decided' ? result.decision : undefined));
      });
      if (part === undefined) return false;
      await this.#saveParts([part]);
    }
    return true;
  }

  /**
   * Saves the transferred state that was chosen, from this store's own votes on its parts. Only one value is ever proposed for
   * a part, so a vote has the value that was decided.
   * @returns false, with nothing saved, if the store lacks one of these votes, or cannot read it.
   */
  async saveHeldTransferredState({ transferredState }: Choice): Promise<boolean> {
    const held = await this.#context.store.loadForCopy(transferredState).catch((cause: unknown) => {
      if (!(cause instanceof DamagedBlockError)) throw cause;
    });
    const parts = transferredState.flatMap((name) => held?.get(name)?.accepted ?? []);
    if (parts.length < transferredState.length) return false;
    await this.#saveParts(parts);
    return true;
  }

  async #saveParts(parts: readonly Accepted[]): Promise<void> {
    const { settings, reach } = this.#context;
    const registers = parts.flatMap(({ proposal }) => decodePulled(proposal.value).registers);
    const decides = registers.flatMap(({ name, accepted }): Decide[] =>
      accepted === null ? [] : [{ type: 'decide', name, decision: accepted }],
    );
    while (decides.length > 0) await this.#parts.acceptor.take(decides.splice(0, settings.batchRegistersMax));
    reach?.('entering: part saved');
  }
}
