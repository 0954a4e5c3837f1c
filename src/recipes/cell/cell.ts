import { BadInputError, type CallOptions, type RegisterClient, RetiredError } from '../../index.ts';
import { assertCount, assertFunction, assertOptions, refuse } from '../arguments.ts';
import { mayPass } from '../lead/persist.ts';
import { repeated } from '../outages.ts';
import { untilLeft } from '../until-left.ts';
import { Chain, type Version } from './chain.ts';
import { Updater } from './updater.ts';

/** The value of a cell, and its version. */
export interface CellState<Value> {
  /** 0 before the first value. It only rises, also when the value is deleted. */
  readonly version: number;
  /** As `read` returns it. Undefined before the first value, and after `delete`. */
  readonly value: Value | undefined;
}

/** The options of the methods of a cell. Each request has the `timeoutMs` of the client. */
export type CellOptions = Pick<CallOptions, 'signal'>;

/** A version without bytes stands for no value. */
const DELETED = new Uint8Array(0);

/**
 * A value that changes. All calls are linearizable. Version n is the register `<name>.<n>`, so nothing else may use such
 * names. Keep the object: it remembers the latest version, which saves a search.
 *
 * A call that writes throws an UnknownOutcomeError if an outage, its signal or a trim keeps it from learning the outcome.
 * After any other error, it has changed nothing.
 * @example
 * const visits = new Cell<number>(registers, 'counters.visits');
 * console.log(await visits.update((count = 0) => count + 1));
 */
export class Cell<Value> {
  readonly #registers: RegisterClient;
  readonly #chain: Chain;
  readonly #updater: Updater;
  /** A name for the codec and the schema, before the version of a value is known. */
  readonly #anyName: string;

  /**
   * @param name a name of a register, with at most 238 characters.
   * @throws BadInputError
   */
  constructor(registers: RegisterClient, name: string) {
    this.#registers = registers;
    this.#chain = new Chain(registers, name);
    this.#updater = new Updater(registers, this.#chain);
    this.#anyName = this.#chain.nameOf(1);
    // A list sends nothing before its loop, but refuses a name that is ill-formed or outside the scope of `typed`.
    registers.list(this.#anyName);
  }

  /**
   * Returns the latest version, with a copy of its value.
   * @throws the errors of `Registers.read`.
   */
  async get(options: CellOptions = {}): Promise<CellState<Value>> {
    const latest = await this.#chain.latest(checked(options));
    return { version: latest.number, value: await this.#valueIn(latest) };
  }

  /**
   * Sets the value if `version` is the latest, and returns whether it did. The new version is `version + 1`.
   * @throws BadInputError if `write` would refuse the value, or if it has no bytes.
   */
  async compareAndSet(version: number, value: Value, options: CellOptions = {}): Promise<boolean> {
    assertCount('The version', version);
    const call = checked(options);
    return await this.#chain.append(version, await this.#bytesOf(value), call);
  }

  /** Deletes the value if `version` is the latest, and returns whether it did. */
  async compareAndDelete(version: number, options: CellOptions = {}): Promise<boolean> {
    assertCount('The version', version);
    return await this.#chain.append(version, DELETED, checked(options));
  }

  /** Sets the value, whatever it was. Concurrent calls of `set`, `delete` and `update` on one object share a version. */
  async set(value: Value, options: CellOptions = {}): Promise<void> {
    const { signal } = checked(options);
    const bytes = this.#bytesOf(value);
    // It joins the queue at once, so that calls take effect in their order.
    await Promise.all([bytes, this.#updater.update(() => bytes, signal)]);
  }

  /** Deletes the value, with a new version. Earlier versions keep theirs until `trim`. */
  async delete(options: CellOptions = {}): Promise<void> {
    await this.#updater.update(() => DELETED, checked(options).signal);
  }

  /**
   * Changes the value atomically, and returns the new one. `change` may run several times, so it must have no effects.
   * @param change gets a copy of the value, and returns the next. It can get values that are out of date.
   * If it throws for the current value, so does the call.
   * @throws BadInputError if `change` returns a promise, `undefined`, or another value that `compareAndSet` refuses.
   */
  async update(change: (value: Value | undefined) => Value, options: CellOptions = {}): Promise<Value> {
    assertFunction('The argument change', change);
    const step = async (current: Version) => this.#bytesOf(change(await this.#valueIn(current)));
    const bytes = await this.#updater.update(step, checked(options).signal);
    return (await this.#registers.decode(this.#anyName, bytes)) as Value;
  }

  /**
   * Yields the latest version, and again whenever there is a later one. It skips the versions that were replaced while
   * the loop was busy or cut off, and waits through outages.
   * @throws the reason of an aborted signal, and the errors of `get` that are not retryable, from the loop.
   */
  follow(options: CellOptions = {}): AsyncIterableIterator<CellState<Value>, void> {
    return untilLeft(checked(options).signal, (signal) => this.#follow({ signal }));
  }

  async *#follow(call: CellOptions): AsyncGenerator<CellState<Value>, void> {
    const persist = (find: () => Promise<Version>) =>
      repeated(find, (_, error) => mayPass(error) && !call.signal?.aborted);
    for (;;) {
      const latest = await persist(() => this.#chain.latest(call));
      yield { version: latest.number, value: await this.#valueIn(latest) };
      await persist(() => this.#chain.after(latest.number, call));
    }
  }

  /**
   * Erases the versions below one, and all names below those, for ever. It needs the right to retire.
   *
   * A cell takes one of the cluster's rules, however often it is trimmed.
   * @param before the latest version by default.
   * @throws BadInputError if `before` is past the latest version.
   * @throws the errors of `RegisterClient.retire`. Calling again is safe.
   */
  async trim(before?: number, options: CellOptions = {}): Promise<void> {
    if (before !== undefined) assertCount('The version to trim to', before);
    const call = checked(options);
    const { name } = this.#chain;
    const { number } = await this.#chain.latest(call);
    const mark = before ?? number;
    if (mark > number)
      throw new BadInputError(`The cell ${name} has version ${number}, so it was not trimmed to ${mark}.`);
    if (mark > 1) await this.#registers.retire(name, { ...call, before: mark });
  }

  #valueIn({ number, bytes }: Version): Promise<Value> | undefined {
    const name = this.#chain.nameOf(number);
    if (bytes === undefined) throw new RetiredError(name);
    return bytes.length === 0 ? undefined : (this.#registers.decode(name, bytes) as Promise<Value>);
  }

  async #bytesOf(value: Value): Promise<Uint8Array> {
    if (value === undefined) refuse('The new value', value, 'given. To remove a value, call delete');
    if (typeof Object(value).then === 'function') {
      // Nobody else will observe it, and its rejection must not end the process.
      Promise.resolve(value).catch(() => undefined);
      refuse('The new value', value, 'ready. For a change that has to wait, call get and then compareAndSet');
    }
    const bytes = await this.#registers.encodeExactly(this.#anyName, value, { mayConvert: true });
    if (bytes.length > 0) return bytes;
    throw new BadInputError('The new value has no bytes, which is how a cell stores a deletion. Nothing was sent.');
  }
}

/** Returns the options that a cell passes on. */
function checked(options: CellOptions): CellOptions {
  assertOptions(options);
  return { signal: options.signal };
}
