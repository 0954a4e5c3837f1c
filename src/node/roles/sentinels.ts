import { OpenRequests } from '../../common/timing/open-requests.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import type { Query } from '../../protocol/messages.ts';
import { registerOfEpoch } from '../../protocol/register.ts';

/*
 * Tells a lost answer from a late one, which no timeout can.
 *
 * A phase that meets silence sends a sentinel: a tiny query that waits in the same queues as the phase's own request, on the
 * links and at the acceptors. A member answers in order. So once it has answered the sentinel, nothing more will come from it
 * for the phase. Repeating the request itself would add its values to the very queue that delays it.
 *
 * If messages are reordered after all, a phase may end just before its votes arrive, and is begun again.
 */

/** Nobody writes this register, and sealed acceptors answer for it too. */
const SENTINEL: Query = { type: 'query', name: registerOfEpoch(NO_EPOCH) };
/** The most sentinels whose answers are awaited. By default that is nearly a minute of them. */
const OPEN_MAX = 256;

/** Asks all acceptors, and returns a function that stops listening. */
type Ask = (sentinel: Query, onAnswer: (from: MemberId) => void) => () => void;

/** The sentinels of a member, numbered from 1. All of its phases share them. */
export class Sentinels {
  readonly #ask: Ask;
  readonly #open = new OpenRequests(OPEN_MAX);
  /** The latest sentinel that each member has answered. */
  readonly #answered = new Map<MemberId, number>();
  #sent = 0;

  constructor(ask: Ask) {
    this.#ask = ask;
  }

  /** The number of the latest sentinel. */
  get sent(): number {
    return this.#sent;
  }

  send(): void {
    this.#sent += 1;
    const number = this.#sent;
    this.#open.add(
      this.#ask(SENTINEL, (from) => this.#answered.set(from, Math.max(number, this.#answered.get(from) ?? 0))),
    );
  }

  /** Returns the members that have answered a later sentinel than the one with this number. */
  answeredAfter(number: number): MemberId[] {
    return [...this.#answered].flatMap(([member, latest]) => (latest > number ? member : []));
  }
}
