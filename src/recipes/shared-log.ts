import { BadInputError, type CallOptions, type Registers, RetiredError } from '../index.ts';
import { assertCount, assertOptions, assertText, refuse } from './arguments.ts';
import { classOfBytes } from './bytes.ts';
import { snapshotOf } from './doubles.ts';
import { foreignValue } from './foreign-value.ts';
import { Appender } from './log-appender.ts';
import { Cells } from './log-cells.ts';

/** An entry of a shared log and its permanent position. */
export interface LogEntry<Entry> {
  readonly position: number;
  readonly entry: Entry;
}

/**
 * A log that many processes append to and read in the same order. Each position is a register, `<name>.<position>`.
 *
 * If a process dies during an append, the next user of the log closes the holes that it left.
 *
 * Appends are not exactly once: after an error some entries may be in the log, and a retry may duplicate them, so give
 * each an id. With concurrent appends, the entries of one call may be separated and reordered.
 *
 * An entry that is a `Buffer` comes back as one. Other classes of bytes are refused.
 * @example
 * const log = new SharedLog<string>(registers, 'ledger');
 * await log.append(['alice pays bob 5']);
 * for await (const { position, entry } of log.read()) console.log(position, entry);
 */
export class SharedLog<Entry> {
  readonly #registers: Registers;
  readonly #cells: Cells;
  readonly #appender: Appender;

  constructor(registers: Registers, name: string) {
    assertText('The name of the log', name);
    this.#registers = registers;
    this.#cells = new Cells(registers, name);
    this.#appender = new Appender(this.#cells);
  }

  /**
   * Appends entries after those of all earlier calls, and returns their positions. A retry after an error can duplicate
   * them.
   *
   * Concurrent calls share their writes. Readers get the stored form, in which a `Date` is text.
   * @throws BadInputError if `write` would refuse an entry. Nothing is appended then.
   * @throws UnknownOutcomeError if an outage ends the call, and some of its entries may be in the log.
   */
  async append(entries: readonly Entry[]): Promise<number[]> {
    if (!Array.isArray(entries)) refuse('The argument entries', entries, 'an array, also for a single entry');
    const name = this.#cells.nameOf(0);
    const contents = Array.from(entries, async (entry) => ({
      value: await snapshotOf(this.#registers, name, [entry]),
      isBuffer: classOfBytes(entry) === 'Buffer',
    }));
    return await this.#appender.append(await Promise.all(contents));
  }

  /**
   * Erases the entries below a position, for ever. All others keep their positions. It needs the right to retire.
   * @throws BadInputError if the position is past the end of the log.
   * @throws the errors of `RegisterClient.retire`. Calling again is safe.
   */
  async trim(before: number, options: CallOptions = {}): Promise<void> {
    assertCount('The position to trim to', before);
    assertOptions(options);
    await this.#cells.trim(before, { signal: options.signal, timeoutMs: options.timeoutMs });
  }

  /**
   * Reads from a position to the end that the log has when the loop begins. A position always has the same entry.
   * @param from 0 stands for the first position that is not trimmed.
   * @throws RetiredError from the loop, if it would miss an entry because that is trimmed.
   * @throws ValueError from the loop, at a position that no log has written. Read on from the next one.
   */
  read(from = 0, options: CallOptions = {}): AsyncGenerator<LogEntry<Entry>, void> {
    assertCount('The position to read from', from);
    assertOptions(options);
    const state = { hasEnded: false };
    const entries = this.#read(from, { signal: options.signal, timeoutMs: options.timeoutMs }, state);
    const iterate = () => {
      if (state.hasEnded) throw new BadInputError('Another loop has used these entries. Call read for each loop.');
      return entries;
    };
    return Object.assign(entries, { [Symbol.asyncIterator]: iterate });
  }

  async *#read(
    from: number,
    options: CallOptions,
    state: { hasEnded: boolean },
  ): AsyncGenerator<LogEntry<Entry>, void> {
    try {
      const end = await this.#cells.closeHoles(options);
      const first = from === 0 ? await this.#cells.first(options) : from;
      for await (const { position, content } of this.#cells.settled(first, end, options)) {
        const name = this.#cells.nameOf(position);
        if (content === undefined) throw new RetiredError(name);
        if (!Array.isArray(content)) {
          const bytes = (await this.#registers.readBytes(name, options)) ?? new Uint8Array();
          throw foreignValue({ name, bytes }, 'a list of entries of a log');
        }
        for (const entry of content as Entry[]) yield { position, entry };
      }
      options.signal?.throwIfAborted();
    } finally {
      state.hasEnded = true;
    }
  }
}
