import type { Decided, RegisterClient } from '../../index.ts';
import { assertOptions, assertText, refuse } from '../arguments.ts';
import { TIMER_MS_MAX } from '../in-progress.ts';
import { mayPass } from '../lead/persist.ts';
import { untilLeft } from '../until-left.ts';
import { warnOnce } from '../warnings.ts';
import { KnownNames } from './known-names.ts';
import { ListSchedule } from './list-schedule.ts';
import { News } from './news.ts';

export interface ListAndWatchOptions {
  /** Ends the loop, which throws its reason. */
  readonly signal?: AbortSignal | undefined;
  /** The pause between two lists while the stream of decisions delivers nothing. 30,000 ms by default. */
  readonly relistMs?: number | undefined;
}

/** A register, or the notice that all those from before the loop have been yielded. */
export type ListAndWatchItem<Value = unknown> =
  (Decided<Value> & { readonly type: 'decided' }) | { readonly type: 'caught-up' };

const RELIST_MS = 30_000;

/**
 * Yields the registers that match a pattern, then `caught-up`, and then the new ones, in no order. It misses none
 * unless it is retired first, yields no other twice, and waits through outages. It keeps their names in memory.
 *
 * It reads the stream of decisions if it may. Otherwise it lists the names again after a gap and every `relistMs`, so a
 * register whose announcement was lost comes late.
 *
 * It tries the stream once, and NATS logs it if that is denied. It holds at most about twice as many names as its last
 * list had, plus 1,000.
 * @param pattern as in `watch`.
 * @throws BadInputError for an invalid argument.
 * @throws RefusedError from the loop, if NATS does not permit it to list or watch, or the connection is closed.
 * @example
 * for await (const item of listAndWatch(registers, 'orders.>', { signal })) {
 *   if (item.type === 'caught-up') server.listen(8080);
 *   else orders.set(item.name, item.value);
 * }
 */
export function listAndWatch<Value>(
  registers: RegisterClient<never, Value>,
  pattern: string,
  options: ListAndWatchOptions = {},
): AsyncIterable<ListAndWatchItem<Value>> {
  if (typeof registers?.list !== 'function') {
    refuse('The argument registers', registers, 'from createRegisters or stele/testing');
  }
  assertText('The pattern', pattern);
  assertOptions(options);
  if ('aborted' in options) refuse('The argument options', options, 'an object such as { signal }');
  const { signal, relistMs = RELIST_MS } = options;
  if (!Number.isInteger(relistMs) || relistMs < 1 || relistMs > TIMER_MS_MAX) {
    refuse('The option relistMs', relistMs, `a whole number of milliseconds from 1 to ${TIMER_MS_MAX}`);
  }
  // A list checks its pattern at once, and sends nothing before its loop.
  registers.list(pattern);
  return {
    [Symbol.asyncIterator]: () => untilLeft(signal, (left) => new Loop(registers, pattern, relistMs, left).items()),
  };
}

class Loop<Value> {
  readonly #pattern: string;
  readonly #signal: AbortSignal;
  readonly #news: News<Value>;
  readonly #known: KnownNames<Value>;
  readonly #schedule: ListSchedule;
  #isCaughtUp = false;

  constructor(registers: RegisterClient<never, Value>, pattern: string, relistMs: number, signal: AbortSignal) {
    this.#pattern = pattern;
    this.#signal = signal;
    this.#news = new News(registers, pattern, signal);
    this.#known = new KnownNames(registers, pattern);
    this.#schedule = new ListSchedule(relistMs);
  }

  async *items(): AsyncGenerator<ListAndWatchItem<Value>, void> {
    for (;;) {
      if (this.#schedule.leftMs <= 0) yield* this.#list();
      const arrival = await this.#news.take(this.#schedule.leftMs);
      if (arrival === undefined) continue;
      if (arrival.type === 'ended') return;
      if (arrival.type !== 'decided') this.#schedule.note(arrival.type);
      else if (this.#known.add(arrival.name)) yield itemOf(arrival);
      if (this.#known.haveDoubled) this.#schedule.hasten();
    }
  }

  async *#list(): AsyncGenerator<ListAndWatchItem<Value>, void> {
    try {
      for await (const decided of this.#known.listNew(this.#signal)) yield itemOf(decided);
    } catch (error) {
      if (this.#signal.aborted || !mayPass(error)) throw error;
      // A wrong prefix looks like an outage.
      if (!this.#isCaughtUp) warnOnce(`listAndWatch cannot list ${this.#pattern}, and keeps trying. ${error.message}`);
      return this.#schedule.noteFailure();
    }
    this.#schedule.noteListed();
    if (!this.#isCaughtUp) yield { type: 'caught-up' };
    this.#isCaughtUp = true;
  }
}

function itemOf<Value>({ name, value, bytes, ballot, winner }: Decided<Value>): ListAndWatchItem<Value> {
  return { type: 'decided', name, value, bytes, ballot, winner };
}
