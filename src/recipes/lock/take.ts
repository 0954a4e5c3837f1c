import { UnavailableError, UnknownOutcomeError } from '../../index.ts';
import { endOf } from '../ends.ts';
import { mayPass, persist } from '../lead/persist.ts';
import { never, race } from '../lead/tasks.ts';
import { retirementIn } from '../retired.ts';
import { warnOnce } from '../warnings.ts';
import type { Line } from './line.ts';
import { lockIn, type Settings } from './options.ts';
import type { Queue } from './queue.ts';
import { ensureScope } from './scope.ts';
import { Ticket } from './ticket.ts';
import { Wait } from './wait.ts';

/** Far more tickets than others can take in one round trip of a caller. */
const LEAP_MAX = 65_536;
/** Leaves room for a write that was in doubt, and a move. */
const SLOW_RENEWALS_MAX = 3;

/** One call's way to the lock. */
export class Taking {
  readonly #line: Line;
  readonly #settings: Settings;
  /** The tickets of this call that may not have ended. The last is the present one. */
  readonly #tickets: Ticket[] = [];

  constructor(line: Line, settings: Settings) {
    this.#line = line;
    this.#settings = settings;
  }

  /** Returns a ticket that has the lock, with at least half of its lease. If it throws, it has left the queue. */
  async ticket(): Promise<Ticket> {
    try {
      if (!this.#line.isChecked) await this.#checkScope();
      for (;;) {
        const queue = this.#line.queue();
        const ticket = await this.#takeIn(queue).catch((error: unknown) => leaveIfRetired(queue, error));
        if (ticket !== undefined) return ticket;
      }
    } catch (error) {
      await Promise.all(this.#tickets.map((ticket) => ticket.end()));
      throw this.#explained(error);
    }
  }

  async #checkScope(): Promise<void> {
    const { signal, scope } = this.#settings;
    const check = () =>
      ensureScope(this.#line.lines.client, this.#settings).catch((error: unknown) => {
        // A wrong prefix looks like an outage.
        const isRetried = mayPass(error) && performance.now() < this.#settings.untilMs;
        if (isRetried) warnOnce(`withLock cannot reach the scope ${scope}, and keeps trying.`);
        throw error;
      });
    await this.#persist(() => (signal === undefined ? check() : race(signal, check, never)));
    this.#line.isChecked = true;
  }

  /** Returns undefined if the call must take another ticket. */
  async #takeIn(queue: Queue): Promise<Ticket | undefined> {
    const ticket = await this.#draw(queue);
    if (ticket === undefined) return undefined;
    // Those behind an earlier ticket follow only now, so they keep their order in a new period.
    while (this.#tickets.length > 1) await this.#tickets.shift()?.end();
    if (ticket.ahead > queue.ended && !(await this.#wait(queue, ticket))) return undefined;
    ticket.ahead = 0;
    const { signal, leaseMs, untilMs } = this.#settings;
    for (let tries = 0; ticket.queue.isPast || performance.now() - ticket.sinceMs > leaseMs / 2; tries += 1) {
      if (tries >= SLOW_RENEWALS_MAX && performance.now() >= untilMs) {
        throw new UnavailableError(`${lockIn(this.#settings)} needs a longer leaseMs: a write takes half of it.`);
      }
      if (!(await this.#persist(() => ticket.renew({ signal })))) return undefined;
    }
    return ticket;
  }

  /**
   * Takes a ticket. After a first loss, the caller searches for the last one. But a slow caller would lose every race
   * for the next number to a fast one. So after that it leaps ever further ahead, and the other runs into its ticket.
   */
  async #draw(queue: Queue): Promise<Ticket | undefined> {
    const { signal, leaseMs, untilMs } = this.#settings;
    for (let losses = 0; ; losses += 1) {
      // A caller that cannot wait stays out of the queue, where it would only hinder others.
      const mustLook = queue.last > queue.ended && performance.now() >= untilMs;
      if (mustLook && !(await this.#look(queue))) return undefined;
      const leap = Math.floor(Math.random() * Math.min(LEAP_MAX, 2 ** (losses - 1)));
      const number = queue.last + 1 + leap;
      const ticket = new Ticket(queue, number, this.#line.lines.newId(), leaseMs);
      this.#tickets.push(ticket);
      const isOurs = await this.#persist(() => ticket.renew({ signal }));
      queue.last = Math.max(queue.last, number);
      if (isOurs) return ticket;
      this.#tickets.pop();
      if (losses > 0) continue;
      const end = () => endOf(queue.registers, (taken) => queue.nameOf(taken), number + 1, { signal });
      queue.last = Math.max(queue.last, (await this.#persist(end)) - 1);
    }
  }

  /** Waits for the turn of a ticket. Returns false if it has ended, or the lock has moved. */
  #wait(queue: Queue, ticket: Ticket): Promise<boolean> {
    const untilFirst = (signal: AbortSignal) => new Wait(queue, this.#settings, signal).untilFirst(ticket);
    return race(
      this.#settings.signal,
      (stop) => persist(() => race(stop, untilFirst), stop, this.#settings.untilMs),
      (stop) => ticket.keepAlive(stop).then(() => false),
    );
  }

  /** Checks that all known tickets have ended. Returns false if the lock has moved. */
  async #look(queue: Queue): Promise<boolean> {
    const { last } = queue;
    const untilFirst = (signal: AbortSignal) => new Wait(queue, this.#settings, signal).untilFirst({ ahead: last });
    if (!(await race(this.#settings.signal, untilFirst))) return false;
    queue.ended = Math.max(queue.ended, last);
    return true;
  }

  #persist<Result>(call: () => Promise<Result>): Promise<Result> {
    return persist(call, this.#settings.signal, this.#settings.untilMs);
  }

  /** Replaces an error that asks for a write to be settled, which is the business of the ticket. */
  #explained(error: unknown): unknown {
    const { signal } = this.#settings;
    if (signal?.aborted) return signal.reason;
    if (!UnknownOutcomeError.is(error)) return error;
    const sentence = `${lockIn(this.#settings)} could not be taken, because a write got no answer. The work did not run, and calling again is safe.`;
    return retirementIn(error) ?? new UnavailableError(sentence, error);
  }
}

/** Lets callers skip a period that is past and retired. Rethrows any other error. */
function leaveIfRetired(queue: Queue, error: unknown): undefined {
  if (retirementIn(error) === undefined || !queue.isPast) throw error;
  queue.leave();
}
