import {
  type CallOptions,
  type RegisterClient,
  RetiredError,
  UnknownOutcomeError,
  type WaitOptions,
  type WriteOutcome,
} from '../../index.ts';
import { assertText, refuse } from '../arguments.ts';
import { repeated, TRIES_MAX } from '../outages.ts';
import { ignoreRetired, retirementIn } from '../retired.ts';
import { searchFrom, type Version } from './search.ts';

export type { Version };

/** Leaves room in the 255 bytes of a register's name for a dot and any version. */
export const NAME_LENGTH_MAX = 238;

export interface AppendOptions extends CallOptions {
  /** The most calls of `write` for an outcome that is unknown. 3 by default. */
  readonly triesMax?: number | undefined;
}

/**
 * The versions of one value, as bytes. Version n is the register `<name>.<n>`, and is written only once version n - 1
 * exists. Every method throws a RetiredError if the whole name is retired.
 */
export class Chain {
  readonly name: string;
  readonly #registers: RegisterClient;
  #known: Version = { number: 0, bytes: new Uint8Array(0) };

  /** @throws BadInputError */
  constructor(registers: RegisterClient, name: string) {
    assertClient(registers);
    assertText('The name', name);
    if (name.length > NAME_LENGTH_MAX) refuse('The length of the name', name.length, `at most ${NAME_LENGTH_MAX}`);
    this.name = name;
    this.#registers = registers.untyped();
  }

  /** The highest version that this object has seen. */
  get known(): Version {
    return this.#known;
  }

  nameOf(number: number): string {
    return `${this.name}.${number}`;
  }

  /**
   * Returns a version that was the latest at some moment of the call. That takes one read if it is the known one. It has
   * no bytes only if somebody has put a mark past it, which `trim` never does.
   */
  async latest(options?: CallOptions): Promise<Version> {
    for (let found = this.#known; ;) {
      const next = await this.#probe(found.number + 1, options);
      if (next === undefined) return this.#learn(found);
      // Most chains have grown by one version only. A search reads many empty ones, and each asks a majority.
      const further = await this.#probe(next.number + 1, options);
      const searched =
        further === undefined ? next : await searchFrom(further, (number) => this.#probe(number, options));
      if (searched === undefined) throw new RetiredError(this.name);
      if (searched.bytes !== undefined) return this.#learn(searched);
      // It may have been trimmed since its successor was found empty.
      found = searched;
    }
  }

  /**
   * Writes the version after one, and returns whether this call did so. False means that `number` was not the latest at
   * some moment of the call, and that the write will never take effect. After a lost write, `known` is the winner or later.
   * @throws UnknownOutcomeError if the write could not be settled. Any other error means that nothing was written.
   */
  async append(number: number, bytes: Uint8Array, options?: AppendOptions): Promise<boolean> {
    if (number > this.#known.number) await this.#catchUp(number, options);
    if (number !== this.#known.number) return false;
    const name = this.nameOf(number + 1);
    let written: WriteOutcome;
    try {
      written = await this.#registers.write(name, bytes, options);
    } catch (error) {
      if (RetiredError.is(error)) return await this.latest(options).then(() => false);
      if (!UnknownOutcomeError.is(error)) throw error;
      written = await this.#settle(name, bytes, error, options);
    }
    this.#learn({ number: number + 1, bytes: written.bytes });
    return written.outcome === 'won';
  }

  /**
   * Waits until there is a version after one, also through outages, and returns the highest that is known then.
   * @throws the errors of `waitFor`.
   */
  async after(number: number, options?: WaitOptions): Promise<Version> {
    if (this.#known.number > number) return this.#known;
    const decided = await this.#registers.waitFor(this.nameOf(number + 1), options).catch(ignoreRetired);
    if (decided !== undefined) this.#learn({ number: number + 1, bytes: decided.bytes });
    else await this.latest({ signal: options?.signal });
    return this.#known;
  }

  /** Learns of a version that the caller names, if it exists. */
  async #catchUp(number: number, options?: CallOptions): Promise<void> {
    const version = await this.#probe(number, options);
    if (version === undefined) return;
    if (version.bytes === undefined) await this.latest(options);
    else this.#learn(version);
  }

  /** Repeats a write under its operation id. Whatever ends that, the first try may still have won. */
  async #settle(name: string, bytes: Uint8Array, doubt: UnknownOutcomeError, options: AppendOptions = {}) {
    const { signal, timeoutMs, triesMax = TRIES_MAX } = options;
    const write = () => this.#registers.write(name, bytes, { signal, timeoutMs, opId: doubt.opId });
    try {
      if (!doubt.isRetryable || signal?.aborted || triesMax <= 1) throw doubt;
      return await repeated(write, (tries) => tries + 1 < triesMax && !signal?.aborted);
    } catch (error) {
      const retired = retirementIn(error);
      const why = retired ? 'it was retired before the answer came' : 'no answer came, and it may still take effect';
      const cause = retired ?? (signal?.aborted ? signal.reason : error);
      throw new UnknownOutcomeError('', `The outcome of the write of ${name} is unknown: ${why}.`, cause, !retired);
    }
  }

  async #probe(number: number, options?: CallOptions): Promise<Version | undefined> {
    try {
      const bytes = await this.#registers.readBytes(this.nameOf(number), options);
      return bytes && { number, bytes };
    } catch (error) {
      return { number, bytes: ignoreRetired(error) };
    }
  }

  #learn(version: Version): Version {
    if (version.number > this.#known.number) this.#known = version;
    return version;
  }
}

/** @throws BadInputError unless the argument has the methods of a client. */
export function assertClient(registers: RegisterClient): void {
  if (typeof registers?.untyped !== 'function') refuse('The argument registers', registers, 'a RegisterClient');
}
