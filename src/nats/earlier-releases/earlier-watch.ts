import type { Msg } from 'nats';
import type { Presence } from '../../ports.ts';
import { EARLIER_UNKNOWN, EarlierMembers, type EarlierMembersOptions } from './earlier-members.ts';

/** The transport that the watch listens through. */
interface Listening {
  /** Returns whether messages can be sent at present. */
  isUp(): boolean;
  /** Subscribes until the transport is closed. Does nothing for a subject that it has subscribed to before. */
  receiveOn(subject: string, receive: (message: Msg) => void): void;
  /** Reports a message that was dropped. The reason is undefined if it was reported before. */
  drop(subject: string, reason: string | undefined): void;
}

/** Looks for members of earlier releases for as long as a member runs. They cannot announce themselves to it. */
export class EarlierWatch {
  readonly #options: Omit<EarlierMembersOptions, 'onFound'>;
  readonly #transport: Listening;
  readonly #members: EarlierMembers;
  /** The listener of the latest `look`. */
  #onFound: ((presence: Presence) => void) | undefined;
  #hasReported = false;

  constructor(options: Omit<EarlierMembersOptions, 'onFound'>, transport: Listening) {
    this.#options = options;
    this.#transport = transport;
    this.#members = new EarlierMembers({ ...options, onFound: (presence) => this.#onFound?.(presence) });
  }

  /** Starts to listen for the hellos of earlier releases to this member. */
  start(): void {
    const { subjects, member } = this.#options;
    for (const subject of subjects.earlierHellosTo(member)) this.#listenForHellos(subject);
  }

  /** Asks who serves on the prefix, unless that was asked recently. */
  look(onFound: (presence: Presence) => void): void {
    this.#onFound = onFound;
    this.#ask(false);
  }

  /** Returns whether NATS may deny this subscription. Earlier releases did not need the permission. */
  isOptional(subject: string): boolean {
    return subject === this.#members.inbox || subject === this.#options.subjects.firstHellos;
  }

  #listenForHellos(subject: string): void {
    this.#transport.receiveOn(subject, () => {
      if (!this.#members.isDenied) return this.#ask(true);
      this.#transport.drop(subject, this.#hasReported ? undefined : EARLIER_UNKNOWN);
      this.#hasReported = true;
    });
  }

  #ask(isHeard: boolean): void {
    if (!this.#transport.isUp()) return;
    this.#transport.receiveOn(this.#members.inbox, ({ data }) => {
      // A member that may not ask would learn nothing from the hellos of another cluster, and may not receive them
      // either. So it subscribes to them only after an answer.
      this.#listenForHellos(this.#options.subjects.firstHellos);
      this.#members.hear(data);
    });
    this.#members.ask(isHeard);
  }
}
