import { type NatsConnection, nuid } from 'nats';
import { NatsConnectionImpl, setTransportFactory } from 'nats/lib/nats-base-client/internal_mod.js';
import type { Dice } from '../../dice.ts';
import type { Timeline } from '../../timeline.ts';
import { VirtualProcess } from '../virtual-process.ts';
import type { Regions } from './regions.ts';
import { SimulatedJetStream } from './simulated-jetstream.ts';
import { Link, Socket } from './socket.ts';
import {
  deliveryOf,
  denialOf,
  greeting,
  matcherOf,
  noResponders,
  type Operation,
  PONG,
  type Published,
} from './wire.ts';

const LATE_MS_MAX = 400;

export interface Subscriber {
  readonly socket: Socket;
  readonly id: string;
  readonly queue: string | undefined;
}

interface Subscription extends Subscriber {
  readonly subject: string;
  readonly matcher: RegExp;
  /** The time from which other clients reach it, as if they used another server of a cluster. */
  readonly knownFromMs: number;
  readonly messages: { delivered: number; max: number };
}

export interface NatsOptions {
  readonly timeline: Timeline;
  readonly dice: Dice;
  readonly payloadBytesMax: number;
  /** The longest time that data takes in one direction, without faults. */
  readonly delayMaxMs: number;
  readonly count: (fault: string) => void;
  /** Undefined for one NATS cluster. */
  readonly regions?: Regions | undefined;
  /** Whether a queue group gives a message to a far subscriber besides the near one, as old hubs of leaf nodes do. */
  readonly duplicates?: boolean;
  /** Changes the subscribers of a message before queue groups are applied. For seeded bugs. */
  readonly route?: ((subject: string, subscribers: readonly Subscriber[]) => readonly Subscriber[]) | undefined;
}

/** Core NATS, spoken on the wire to the real package `nats`. It has JetStream only if asked. */
export class SimulatedNats {
  /** The share of SUB and UNSUB operations that are late. */
  lateShare = 0;
  /** Each returns whether a message between two processes is lost, as on a broken route between their servers. */
  readonly losses = new Set<(from: string, to: string, subject: string) => boolean>();
  /** Returns whether a process lacks the permission to publish on a subject. */
  denies: ((process: string, subject: string) => boolean) | undefined;
  /** Returns the delay of each copy of a message to one recipient; undefined for one copy in the usual time. */
  delaysOf: ((message: Published) => readonly number[] | undefined) | undefined;
  /** The ballot of each published decision, by register. */
  readonly announcements = new Map<string, string[]>();
  readonly #options: NatsOptions;
  /** The subscriptions of each open connection, by their ids. */
  readonly #clients = new Map<Socket, Map<string, Subscription>>();
  readonly #links = new Map<string, Link>();
  readonly #accepted = new WeakSet<Socket>();
  #downUntilMs = 0;
  #jetStream: SimulatedJetStream | undefined;

  constructor(options: NatsOptions) {
    this.#options = options;
    // Its first call draws random numbers, which must not come from the seed of a run.
    nuid.next();
    setTransportFactory({ factory: () => new Socket(this, VirtualProcess.current()) });
  }

  /** Connects the current process. The connection never gives up. */
  async connect(): Promise<NatsConnection> {
    const lasting = { maxReconnectAttempts: -1, ignoreAuthErrorAbort: true, waitOnFirstConnect: true };
    // The timeout is the one that the guide advises. A handshake that a restart interrupts lasts that long.
    return await NatsConnectionImpl.connect({ ...lasting, reconnectTimeWait: 200, timeout: 5_000 });
  }

  /** Creates the stream of decisions, unless it exists. */
  createStream(): SimulatedJetStream {
    const { timeline, dice } = this.#options;
    this.#jetStream ??= new SimulatedJetStream(new VirtualProcess('jetstream', timeline, dice), {
      listensTo: (subject) => this.#subscribersOf(subject).length > 0,
      sendTo: (subject, message) => {
        for (const one of this.#subscribersOf(subject)) this.#send('jetstream', message, one);
      },
    });
    return this.#jetStream;
  }

  get sockets(): Socket[] {
    return [...this.#clients.keys()];
  }

  linkOf(process: string): Link {
    const link = this.#links.get(process) ?? new Link();
    this.#links.set(process, link);
    return link;
  }

  subscriptionsOf(process: string): Pick<Subscription, 'subject' | 'queue'>[] {
    return [...this.#clients].flatMap(([socket, own]) => (socket.process.name === process ? [...own.values()] : []));
  }

  /** Closes all connections, and accepts none for a while. */
  restart(downMs: number): void {
    this.#downUntilMs = this.#options.timeline.nowMs + downMs;
    for (const socket of this.sockets) this.drop(socket);
  }

  accept(socket: Socket): void {
    if (this.#options.timeline.nowMs < this.#downUntilMs) throw new Error('The simulated NATS is down.');
    this.#accepted.add(socket);
    this.#clients.set(socket, new Map());
    socket.deliver(greeting(this.#options.payloadBytesMax, this.#options.regions?.of(socket.process.name)));
  }

  hasAccepted(socket: Socket): boolean {
    return this.#accepted.has(socket);
  }

  /** Closes a connection. What its client has sent and the server has not read is lost. */
  drop(socket: Socket): void {
    if (this.#clients.delete(socket)) socket.reset();
  }

  get delayMaxMs(): number {
    return this.#options.delayMaxMs;
  }

  delayMs(): number {
    return this.#options.dice.between(0.05, this.#options.delayMaxMs);
  }

  /** Draws by how much a change of a subscription is late; mostly 0. */
  lateMs(fault: string): number {
    const { dice, count } = this.#options;
    if (!dice.chance(this.lateShare)) return 0;
    count(fault);
    return dice.between(0, LATE_MS_MAX);
  }

  /** The mean of `lateMs`. Messages wait behind a late operation on their connection. */
  get meanLateMs(): number {
    return (this.lateShare * LATE_MS_MAX) / 2;
  }

  handle(socket: Socket, operation: Operation): void {
    const own = this.#clients.get(socket);
    if (own === undefined) return;
    if (operation.type === 'PING') socket.deliver(PONG);
    else if (operation.type === 'PUB') this.#publish(socket, operation);
    else if (operation.type === 'SUB') {
      const { id, queue, subject } = operation;
      const knownFromMs = this.#options.timeline.nowMs + this.lateMs('subscription unknown to others');
      const messages = { delivered: 0, max: Number.POSITIVE_INFINITY };
      own.set(id, { socket, id, queue, subject, matcher: matcherOf(subject), knownFromMs, messages });
    } else {
      const messages = own.get(operation.id)?.messages;
      if (messages !== undefined && messages.delivered < operation.afterMessages)
        messages.max = operation.afterMessages;
      else own.delete(operation.id);
    }
  }

  #publish(sender: Socket, message: Published): void {
    const { route = (_, subscribers) => subscribers } = this.#options;
    const { subject, reply } = message;
    const from = sender.process.name;
    if (this.denies?.(from, subject)) {
      sender.deliver(denialOf(subject));
      return;
    }
    this.#noteAnnouncement(message);
    const subscribers = route(subject, this.#subscribersOf(subject, sender));
    const queues = new Set(subscribers.map(({ queue }) => queue));
    const recipients = [...queues].flatMap((queue) => {
      const group = subscribers.filter((subscriber) => subscriber.queue === queue);
      return queue === undefined ? group : this.#chooseAmong(group, from);
    });
    for (const recipient of recipients) this.#send(from, message, recipient);
    const isForJetStream = this.#jetStream?.receive(message) ?? false;
    if (recipients.length > 0 || isForJetStream || reply === undefined) return;
    const inbox = this.#subscribersOf(reply, sender).find(({ socket, queue }) => socket === sender && !queue);
    if (inbox !== undefined) this.#deliver(noResponders(reply), inbox);
  }

  #noteAnnouncement({ subject, bytes, headerBytes }: Published): void {
    const [, name] = /^register\.decided\.(.+)/.exec(subject) ?? [];
    if (name === undefined) return;
    const [, ballot = ''] =
      /Register-Ballot: (.*)/.exec(new TextDecoder().decode(bytes.subarray(0, headerBytes))) ?? [];
    this.announcements.set(name, [...(this.announcements.get(name) ?? []), ballot]);
  }

  /** Returns the subscribers of a queue group that get a message. */
  #chooseAmong(group: readonly Subscriber[], from: string): Subscriber[] {
    const { dice, regions, duplicates, count } = this.#options;
    const near = group.filter(({ socket }) => regions?.of(socket.process.name) === regions?.of(from));
    const far = group.filter((one) => !near.includes(one));
    if (near.length === 0) return [dice.pick(far)];
    if (!duplicates || far.length === 0) return [dice.pick(near)];
    if (from.startsWith('c')) count('request given to two members');
    return [dice.pick(near), dice.pick(far)];
  }

  #send(from: string, message: Published, recipient: Subscriber): void {
    const carry = () => this.#carry(from, message, recipient);
    const delaysMs = this.delaysOf?.(message);
    if (delaysMs === undefined) carry();
    else for (const delayMs of delaysMs) this.#options.timeline.plan(delayMs, carry);
  }

  #carry(from: string, message: Published, recipient: Subscriber): void {
    const { regions } = this.#options;
    const to = recipient.socket.process.name;
    if ([...this.losses].some((loses) => loses(from, to, message.subject))) return;
    if (regions === undefined) this.#deliver(message, recipient);
    else regions.carry(from, to, () => this.#arrive(message, recipient));
  }

  /** Delivers a message from another region. Its server picks the subscription of a queue group only then. */
  #arrive(message: Published, { socket, id, queue }: Subscriber): void {
    const present = [...(this.#clients.get(socket)?.values() ?? [])].find(
      (one) => one.id === id || (queue !== undefined && one.queue === queue && one.matcher.test(message.subject)),
    );
    if (present !== undefined) this.#deliver(message, present);
  }

  /** @param sender undefined for the server itself, which knows every subscription at once. */
  #subscribersOf(subject: string, sender?: Socket): Subscriber[] {
    const { nowMs } = this.#options.timeline;
    const found: Subscriber[] = [];
    for (const [socket, subscriptions] of this.#clients) {
      for (const one of subscriptions.values()) {
        if (one.matcher.test(subject) && (socket === (sender ?? socket) || one.knownFromMs <= nowMs)) found.push(one);
      }
    }
    return found;
  }

  #deliver(message: Published, { socket, id }: Subscriber): void {
    socket.deliver(deliveryOf(message, id));
    const own = this.#clients.get(socket);
    const messages = own?.get(id)?.messages;
    if (messages === undefined) return;
    messages.delivered += 1;
    if (messages.delivered >= messages.max) own?.delete(id);
  }
}
