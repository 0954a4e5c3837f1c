import { randomUUID } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { Msg, NatsConnection, Subscription } from 'nats';
import { type Subjects, subjectsOf } from '../../common/contract/subjects.ts';
import { send } from '../../common/nats-libraries/sending.ts';
import { RecentNames } from '../../common/recent-names.ts';
import type { OnFailure } from '../../common/timing/timers.ts';
import type { MemberId } from '../../protocol/ballot.ts';
import { receiveOn } from './connection.ts';

/*
 * Finds out whether NATS gives one request to two members of a queue group. Before 2.10.26, a hub does so with a request
 * from a leaf node that crosses a gateway for another subscriber. A member knows neither the layout nor the versions of
 * the servers behind its own, so it tries.
 *
 * Before each heartbeat it sends a canary to a queue group of all members, which also subscribe to it outside the group.
 * Whoever gets it through the group publishes a receipt. Receipts of two members for one canary prove the fault. Canaries
 * carry that finding, so a member that restarts knows of it before it is welcomed.
 */

/** The finding expires after this many rounds in which all members were heard, and no canary was duplicated. */
const ROUNDS_OF_DOUBT = 30;
/** The number of latest canaries whose first receipt is remembered. */
const CANARIES_MAX = 256;
/** The id of the sending process, a serial number, and the rounds of doubt that the sender has left. */
const CANARY = /^([\w-]{1,64}) \d{1,16} (\d{1,2})$/;

export interface QueueCheckOptions {
  readonly connection: NatsConnection;
  readonly prefix?: string;
  readonly member: MemberId;
  /** Called when `hasDuplicates` becomes true. */
  readonly onDuplicates: () => void;
  readonly onFailure: OnFailure;
}

export class QueueCheck {
  readonly #options: QueueCheckOptions;
  readonly #subjects: Subjects;
  readonly #process = randomUUID();
  readonly #firstReceivers = new LRUCache<string, MemberId>({ max: CANARIES_MAX });
  readonly #metProcesses = new RecentNames();
  readonly #heardInRound = new Set<MemberId>();
  #others: readonly MemberId[] = [];
  #subscriptions: readonly Subscription[] = [];
  #canaries = 0;
  #roundsOfDoubt = 0;

  constructor(options: QueueCheckOptions) {
    this.#options = options;
    this.#subjects = subjectsOf(options.prefix);
  }

  /** Whether a request that this member receives may have reached another member too. */
  get hasDuplicates(): boolean {
    return this.#roundsOfDoubt > 0;
  }

  /** Sends a canary. Only a store with a vote may call it, because no other takes writes. */
  sendCanary(others: readonly MemberId[]): void {
    this.#others = others;
    if (others.every((member) => this.#heardInRound.has(member))) {
      this.#heardInRound.clear();
      this.#roundsOfDoubt = Math.max(0, this.#roundsOfDoubt - 1);
    }
    const { connection } = this.#options;
    if (others.length === 0 || connection.isClosed() || connection.isDraining()) return;
    this.#keepSubscribed();
    this.#publishCanary();
  }

  stop(): void {
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }

  /** A denied subscription is closed, and may be permitted later. */
  #keepSubscribed(): void {
    if (this.#subscriptions.length > 0 && !this.#subscriptions.some((one) => one.isClosed())) return;
    const { connection, onFailure } = this.#options;
    const { queueCheckOf, queue } = this.#subjects;
    this.stop();
    this.#subscriptions = [
      receiveOn(connection, queueCheckOf('probe', '*'), ({ data }) => this.#send('receipt', data), onFailure, queue),
      receiveOn(connection, queueCheckOf('*', '*'), (message) => this.#hear(message), onFailure),
    ];
  }

  #hear(message: Msg): void {
    const from = this.#subjects.senderIn(message.subject);
    const [canary, process = '', rounds] = CANARY.exec(message.string()) ?? [];
    if (canary === undefined) return;
    if (this.#subjects.kindIn(message.subject) === 'receipt') this.#onReceipt(from, canary);
    else if (this.#others.includes(from)) this.#onCanary(from, process, Number(rounds));
  }

  #onCanary(from: MemberId, process: string, roundsOfDoubt: number): void {
    this.#heardInRound.add(from);
    // One round less, or the members would keep each other in doubt for ever.
    this.#doubtFor(roundsOfDoubt - 1);
    if (this.#metProcesses.add(process)) this.#publishCanary();
  }

  #onReceipt(from: MemberId, canary: string): void {
    const first = this.#firstReceivers.get(canary);
    if (first === undefined) this.#firstReceivers.set(canary, from);
    else if (first !== from) this.#doubtFor(ROUNDS_OF_DOUBT);
  }

  #doubtFor(rounds: number): void {
    const wasKnown = this.hasDuplicates;
    this.#roundsOfDoubt = Math.max(this.#roundsOfDoubt, rounds);
    if (this.hasDuplicates && !wasKnown) this.#options.onDuplicates();
  }

  #publishCanary(): void {
    this.#canaries += 1;
    this.#send('probe', `${this.#process} ${this.#canaries} ${this.#roundsOfDoubt}`);
  }

  #send(kind: 'probe' | 'receipt', payload: Uint8Array | string): void {
    const { connection, member } = this.#options;
    // If this cannot be sent, neither can the heartbeat, whose failure is reported.
    send(connection, this.#subjects.queueCheckOf(kind, member), payload);
  }
}
