import type { Cancel, Lifetime } from '../../../common/timing/lifetime.ts';
import type { Ballot, MemberId } from '../../../protocol/ballot.ts';
import type { FastAccept, Write } from '../../../protocol/messages.ts';
import type { MemberContext } from '../context.ts';
import type { Messenger } from '../messenger.ts';

/** The most earlier fast accepts that one message reports as chosen. */
const CHOSEN_PER_MESSAGE_MAX = 256;

/** The fast accepts of this member at one ballot: round 0 at the home, or a floor that it has raised. */
export class FastAcceptSeries {
  readonly ballot: Ballot;
  /**
   * The members that formed the last quorum with this one, and so are asked to answer at once. The others may save
   * a fast accept together with the next one, which usually saves them a commit and an answer. If one of these members is
   * silent, the others answer after `lingerMs` and replace it.
   */
  lastQuorum: readonly MemberId[] = [];
  readonly #newsDelayMs: number;
  readonly #lifetime: Lifetime;
  readonly #messenger: Pick<Messenger, 'sendChosenNotice'>;
  /** Fast accepts whose writes were all chosen. The next fast accept reports them to the other members. */
  readonly #chosen: number[] = [];
  #cancelNotice: Cancel | undefined;
  #lastNumber = 0;

  constructor(
    { lifetime, settings }: Pick<MemberContext, 'lifetime' | 'settings'>,
    messenger: Pick<Messenger, 'sendChosenNotice'>,
    ballot: Ballot,
  ) {
    this.#newsDelayMs = settings.newsDelayMs;
    this.#lifetime = lifetime.child();
    this.#messenger = messenger;
    this.ballot = ballot;
  }

  /** Builds the next fast accept. One without writes only reports others as chosen, and takes no number. */
  next(writes: readonly Write[]): FastAccept {
    const chosen = this.#chosen.splice(0, CHOSEN_PER_MESSAGE_MAX);
    if (writes.length > 0) this.#lastNumber += 1;
    return { ballot: this.ballot, number: this.#lastNumber, writes, chosen };
  }

  /** Records that all writes of a fast accept were chosen. */
  onChosen(number: number): void {
    if (this.#chosen.length === 0) {
      this.#cancelNotice?.();
      this.#cancelNotice = this.#lifetime.after(this.#newsDelayMs, () => this.#sendChosenNotice());
    }
    this.#chosen.push(number);
  }

  /** Sends no more notices. The other members find those decisions when they compare journals. */
  stop(): void {
    this.#lifetime.end();
  }

  /** Reports fast accepts as chosen in a message of its own, because no later fast accept carried them. */
  #sendChosenNotice(): void {
    while (this.#chosen.length > 0) this.#messenger.sendChosenNotice(this.next([]));
  }
}
