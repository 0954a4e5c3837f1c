import type { Received } from '../../../src/common/ports.ts';
import type { Reply, Request } from '../../../src/protocol/messages.ts';

/** The type of a message, or of a request or reply in it. */
type Kind = Received['type'] | Request['type'] | Reply['type'];
type OneOf<Item> = Item | readonly Item[];

/** Selects messages between members. A field that is missing matches every message. */
export interface Match {
  readonly from?: OneOf<string>;
  readonly to?: OneOf<string>;
  readonly kind?: OneOf<Kind>;
  /** Types of messages that do not match. Prefer this to a list of all other types, which a new one would escape. */
  readonly except?: readonly Received['type'][];
  /** A register that the message asks to vote on. */
  readonly register?: string;
  /** Asked for each message that matches otherwise. */
  readonly when?: () => boolean;
}

type Action = 'lose' | 'hold' | 'duplicate';

/** An order to lose, hold back or duplicate some messages. */
export interface Interception {
  /** The number of messages that it has matched. */
  readonly count: number;
  /** Ends the interception, and sends the messages that it held back. */
  end(): void;
}

interface Order {
  readonly action: Action;
  readonly match: Match;
  readonly held: (() => void)[];
  count: number;
}

/** Applies the orders of a scenario to messages as they are sent. The latest order that matches a message decides. */
export class Interceptor {
  #orders: readonly Order[] = [];

  add(action: Action, match: Match): Interception {
    const order: Order = { action, match, held: [], count: 0 };
    this.#orders = [order, ...this.#orders];
    return {
      get count() {
        return order.count;
      },
      end: () => this.#end(order),
    };
  }

  endAll(): void {
    for (const order of this.#orders) this.#end(order);
  }

  route(from: string, to: string, message: Received, send: () => void, drop: (why: string) => void): void {
    const order = this.#orders.find(({ match }) => matches(match, from, to, message));
    if (order === undefined) {
      send();
      return;
    }
    order.count += 1;
    if (order.action === 'lose') drop('lost');
    else if (order.action === 'hold') order.held.push(send);
    else for (const copy of [send, send]) copy();
  }

  #end(order: Order): void {
    this.#orders = this.#orders.filter((other) => other !== order);
    for (const send of order.held.splice(0)) send();
  }
}

function matches(match: Match, from: string, to: string, message: Received): boolean {
  const allows = (wanted: OneOf<string> | undefined, value: string) =>
    wanted === undefined || (typeof wanted === 'string' ? wanted === value : wanted.includes(value));
  if (!allows(match.from, from) || !allows(match.to, to) || match.except?.includes(message.type)) return false;
  if (match.register !== undefined && !registersOf(message).includes(match.register)) return false;
  return kindsOf(message).some((kind) => allows(match.kind, kind)) && (match.when?.() ?? true);
}

function kindsOf(message: Received): readonly Kind[] {
  if (message.type === 'requests') return [message.type, ...message.requests.map(({ type }) => type)];
  if (message.type === 'replies') return [message.type, ...message.replies.map(({ type }) => type)];
  return [message.type];
}

function registersOf(message: Received): readonly string[] {
  if (message.type === 'fast-accept') return message.fastAccept.writes.map(({ name }) => name);
  if (message.type === 'pass') return message.writes.map(({ name }) => name);
  return message.type === 'requests' ? message.requests.map(({ name }) => name) : [];
}
