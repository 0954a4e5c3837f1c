import type { RegisterClient, WriteOptions } from '../../../../../src/client/index.ts';
import {
  AnswerTooLargeError,
  RefusedError,
  RetiredError,
  UnavailableError,
  UnknownOutcomeError,
} from '../../../../../src/common/contract/errors.ts';
import type { Dice } from '../../dice.ts';
import type { WriteCall } from '../../history/history.ts';
import { LIBRARY_ID, type Proposed, propose, seenIn } from './proposals.ts';
import type { Recorder } from './recorder.ts';
import type { Registers } from './registers.ts';
import { sleep, until } from './sleep.ts';

export type Library = Pick<RegisterClient, 'write' | 'find' | 'writeMany' | 'waitFor' | 'list'>;

export interface ApplicationOptions {
  readonly name: string;
  readonly library: Library;
  readonly dice: Dice;
  readonly registers: Registers;
  readonly recorder: Recorder;
}

/** One write of the application, which may take several calls. */
interface Write extends Proposed {
  readonly register: string;
  /** Undefined until the library has chosen the id, if the application leaves that to it. */
  opId: string | undefined;
}

const WAITS_MAX = 4;
/** The number of calls after which a write that is still unknown counts as stuck. */
const CALLS_MAX = 20;
/** Once faults have stopped, a wait for a decided register ends within this time. */
const WAIT_ENDS_WITHIN_MS = 30_000;

/** A program that uses the library as GUIDE.md shows, and records what it is told. */
export class Application {
  readonly #options: ApplicationOptions;
  readonly #unknown = new Set<Write>();
  /** The register of each wait in progress. */
  readonly #waits = new Map<AbortController, string>();
  #writes = 0;

  constructor(options: ApplicationOptions) {
    this.#options = options;
  }

  /** Does one operation after the other, until it is told to stop. */
  async work(isOver: () => boolean, pauseMaxMs: number): Promise<void> {
    const { dice, registers } = this.#options;
    while (!isOver()) {
      await sleep(dice.between(0, pauseMaxMs));
      const kind = dice.next();
      if (kind < 0.25) await Promise.all(registers.pickMany(1 + dice.below(4)).map((name) => this.find(name)));
      else if (kind < 0.35) await this.#writeMany(registers.pickMany(8));
      else if (kind < 0.38) await this.list();
      else if (kind < 0.43 && this.#waits.size < WAITS_MAX) this.beginWait(registers.pick());
      else await this.#writeOne(dice.chance(0.5) ? registers.fresh() : registers.pick());
    }
  }

  async writeUntilKnown(register: string): Promise<void> {
    await this.#untilKnown(this.#newWrite(register));
  }

  /** Repeats each write whose outcome is still unknown. */
  async settle(): Promise<void> {
    await Promise.all([...this.#unknown].map((write) => this.#untilKnown(write)));
  }

  /** @param busyMs how long the application works on the first name. */
  async list(busyMs = 0): Promise<void> {
    const { name, library, recorder } = this.#options;
    const invokedAt = recorder.instant();
    const registers = new Set<string>();
    try {
      for await (const listed of library.list('>')) {
        if (registers.add(listed.name).size === 1) await sleep(busyMs);
      }
      recorder.listings.push({ client: name, invokedAt, returnedAt: recorder.instant(), registers });
    } catch (error) {
      this.#outcomeOfRead(error);
    }
  }

  beginWait(register: string): void {
    const { name, library, recorder } = this.#options;
    const controller = new AbortController();
    const call = recorder.beginRead(name, register);
    this.#waits.set(controller, register);
    void library
      .waitFor(register, { signal: controller.signal })
      .then(({ bytes }) => recorder.end(call, 'decided', seenIn(bytes)))
      .catch((error: unknown) => {
        if (RetiredError.is(error)) recorder.end(call, 'refused', undefined, true);
        else if (!controller.signal.aborted) this.#flagUnexpected(error);
      })
      .finally(() => this.#waits.delete(controller));
  }

  /** Checks that each wait for a register that is known to be decided or retired ends, and aborts the others. */
  async endWaits(): Promise<void> {
    const { name, recorder } = this.#options;
    const decided = new Set(
      recorder.calls.flatMap(({ register, seen, isRetired }) => (seen || isRetired ? [register] : [])),
    );
    const overdue = () => [...this.#waits.values()].filter((register) => decided.has(register));
    await until(() => overdue().length === 0, WAIT_ENDS_WITHIN_MS);
    for (const register of overdue()) recorder.flag('a wait ends once its register is decided', name, register);
    for (const controller of this.#waits.keys()) controller.abort();
  }

  async #writeOne(register: string): Promise<void> {
    const { dice } = this.#options;
    const write = this.#newWrite(register);
    const patience = () => (dice.chance(0.3) ? { timeoutMs: Math.round(dice.between(50, 1_500)) } : {});
    if (dice.chance(0.05)) {
      const controller = new AbortController();
      void sleep(dice.between(0, 20)).then(() => controller.abort());
      await this.#call(write, { signal: controller.signal });
      return;
    }
    // Two parts of a program may send the same write at the same time.
    const twin = write.opId !== undefined && dice.chance(0.1) ? this.#call(write, patience()) : undefined;
    let outcome = await this.#call(write, patience());
    while ((outcome === 'unknown' && dice.chance(0.7)) || (outcome === 'won' && dice.chance(0.1))) {
      outcome = await this.#call(write, patience());
    }
    await twin;
  }

  async #untilKnown(write: Write): Promise<void> {
    for (let calls = 0; calls < CALLS_MAX; calls += 1) if ((await this.#call(write)) !== 'unknown') return;
    const detail = `${write.proposal.opId} is still unknown`;
    this.#options.recorder.flag('once faults stop, every write and read settles', detail, write.register);
  }

  async #call(write: Write, options: WriteOptions = {}): Promise<WriteCall['outcome']> {
    const { name, library, recorder } = this.#options;
    const call = recorder.beginWrite(name, write.register, write.proposal);
    try {
      this.#onSettled(write, call, await library.write(write.register, write.text, { ...options, opId: write.opId }));
    } catch (error) {
      this.#onFailed(write, call, error, options.signal);
    }
    return call.outcome;
  }

  async #writeMany(names: readonly string[]): Promise<void> {
    const { name, library, recorder } = this.#options;
    const begun = names.map((register) => {
      const write = this.#newWrite(register);
      return { write, call: recorder.beginWrite(name, register, write.proposal) };
    });
    const entries = begun.map(({ write }) => ({ name: write.register, value: write.text, opId: write.opId }));
    for await (const result of library.writeMany(entries)) {
      const { write, call } = begun.shift() as (typeof begun)[number];
      if (result.outcome === 'failed') this.#onFailed(write, call, result.error);
      else this.#onSettled(write, call, result);
    }
    if (begun.length > 0) recorder.flag('writeMany has an outcome for each entry', `${begun.length} are missing`);
  }

  #onSettled(write: Write, call: WriteCall, { outcome, bytes, opId }: Awaited<ReturnType<Library['write']>>): void {
    write.opId = opId;
    this.#unknown.delete(write);
    this.#options.recorder.end(call, outcome, seenIn(bytes));
  }

  #onFailed(write: Write, call: WriteCall, error: unknown, signal?: AbortSignal): void {
    const { recorder } = this.#options;
    // This call took no effect. An earlier one with the same id may have, so it is not one of the `refusals`.
    if (RetiredError.is(error)) {
      this.#unknown.delete(write);
      recorder.end(call, 'refused', undefined, true);
      return;
    }
    // The reason of a signal, thrown as it is, says that nothing was sent.
    if (RefusedError.is(error) || (signal?.aborted && error === signal.reason)) {
      // The application believes it, and never sends the write again.
      this.#unknown.delete(write);
      recorder.refusals.push(recorder.end(call, 'refused', undefined));
      return;
    }
    recorder.end(call, 'unknown', undefined, RetiredError.is(Object(error).cause));
    if (UnknownOutcomeError.is(error)) write.opId = error.opId;
    else this.#flagUnexpected(error);
    this.#unknown.add(write);
  }

  async find(register: string): Promise<void> {
    const { name, library, recorder } = this.#options;
    const call = recorder.beginRead(name, register);
    await library.find(register).then(
      (found) => recorder.end(call, found === undefined ? 'empty' : 'decided', found && seenIn(found.bytes)),
      (error: unknown) => recorder.end(call, this.#outcomeOfRead(error), undefined, RetiredError.is(error)),
    );
  }

  #outcomeOfRead(error: unknown): 'refused' | 'unavailable' {
    if (RefusedError.is(error) || RetiredError.is(error)) return 'refused';
    if (!UnavailableError.is(error)) this.#flagUnexpected(error);
    return 'unavailable';
  }

  #flagUnexpected(error: unknown): void {
    // Documented for a NATS that carries less than a value, which torture sets up. The call counts as unanswered.
    if (AnswerTooLargeError.is(error)) return;
    this.#options.recorder.flag('the library throws only the errors that it documents', String(error));
  }

  #newWrite(register: string): Write {
    const { name, dice } = this.#options;
    this.#writes += 1;
    const opId = dice.chance(0.5) ? `${name}-${this.#writes}` : undefined;
    return { register, opId, ...propose(opId ?? `${LIBRARY_ID}${name}-${this.#writes}`, 1, dice.below(40)) };
  }
}
