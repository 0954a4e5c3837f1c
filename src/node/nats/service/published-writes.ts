import type { Msg } from 'nats';
import { type MemberApi, type Refused, refused, type WriteResult } from '../../../common/contract/outcomes.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../../common/settings.ts';
import { after, attempt, type OnFailure } from '../../../common/timing/timers.ts';
import { outcomeOf, type Proposal } from '../../../protocol/register.ts';
import type { Handler, Intake } from './intake.ts';
import type { LostWrites } from './lost-writes.ts';

/*
 * A write without a reply subject has no client that retries it, so the member does. The messages wait in the order of
 * their arrival, and only a window of their writes is under way, which leaves room for the requests of other clients.
 */

/** The memory that the waiting messages may hold. */
const WAITING_BYTES_MAX = 134_217_728;
/** The objects around the bytes of a waiting message. */
const MESSAGE_OVERHEAD_BYTES = 512;
const WINDOW_WRITES = 1_024;
const WINDOW_BYTES = 2_097_152;
const RETRY_MS = 100;

const NO_ROOM = `More arrived than this member could write, and those that wait already take ${WAITING_BYTES_MAX / 2 ** 20} MiB. Send such bursts as requests or batches, and wait for the replies.`;
const STOPPED = refused(503, 'This member stopped before it had finished them. Send them again.');

export interface PublishedWritesOptions {
  readonly member: Pick<MemberApi, 'write'>;
  readonly settings: Partial<Pick<Settings, 'pendingOperationsMax' | 'pendingBytesMax'>>;
  readonly intake: Pick<Intake, 'schedule'>;
  readonly lost: LostWrites;
  readonly onFailure: OnFailure;
}

interface PublishedHandler extends Handler {
  /** Ends a message without parsing it, for another reason than overload. */
  readonly drop: (refusal: Refused) => void;
}

interface Waiting {
  readonly handler: PublishedHandler;
  readonly message: Msg;
  readonly bytes: number;
  next?: Waiting;
}

interface Write {
  readonly proposal: Proposal;
  readonly done: (result: WriteResult) => void;
}

/** Carries out the writes that nobody waits for: in order, and until each has an outcome. */
export class PublishedWrites {
  readonly #options: PublishedWritesOptions;
  readonly #room: { writes: number; bytes: number };
  #first: Waiting | undefined;
  #last: Waiting | undefined;
  #waitingBytes = 0;
  /** The writes under way, by register. Only the first is proposed, so a retry cannot lose to a later message. */
  readonly #underWay = new Map<string, Write[]>();
  #waitingCount = 0;
  /** The turns that the intake has yet to give. While the window has room, messages keep their order with requests. */
  #turns = 0;
  #isWaking = false;
  #isStopping = false;

  constructor(options: PublishedWritesOptions) {
    const { pendingOperationsMax, pendingBytesMax } = { ...DEFAULT_SETTINGS, ...options.settings };
    this.#options = options;
    this.#room = {
      writes: Math.min(WINDOW_WRITES, pendingOperationsMax / 2),
      bytes: Math.min(WINDOW_BYTES, pendingBytesMax / 2),
    };
  }

  /** Handles a message at once, or after those that wait. The handler must start its writes with `write`. */
  take(handler: PublishedHandler, message: Msg): void {
    if (this.#waitingBytes >= WAITING_BYTES_MAX) {
      this.#options.lost.addMessage(NO_ROOM);
      handler.refuse(message, performance.now());
      return;
    }
    // The payload is a view of everything that arrived with it, and keeps all that in memory.
    const { buffer } = message.data;
    const bytes = MESSAGE_OVERHEAD_BYTES + (buffer === this.#last?.message.data.buffer ? 0 : buffer.byteLength);
    const waiting = { handler, message, bytes };
    if (this.#last === undefined) this.#first = waiting;
    else this.#last.next = waiting;
    this.#last = waiting;
    this.#waitingBytes += bytes;
    this.#waitingCount += 1;
    this.#askForTurns();
  }

  /** Like `MemberApi.write`, but repeats the write until its outcome is final. */
  readonly write: MemberApi['write'] = (name, proposal, done) => {
    this.#room.writes -= 1;
    this.#room.bytes -= proposal.value.length;
    const earlier = this.#underWay.get(name);
    if (earlier !== undefined) return void earlier.push({ proposal, done });
    this.#underWay.set(name, [{ proposal, done }]);
    this.#attempt(name, proposal);
  };

  /** Goes on only until the member refuses to serve, and then drops the rest. */
  stop(): void {
    this.#isStopping = true;
  }

  /** Drops all writes. A member that has ended never answers those under way. */
  abandon(): void {
    this.stop();
    this.#dropWaiting();
    for (const name of [...this.#underWay.keys()]) this.#settle(name, STOPPED);
  }

  /** The number of further messages that may start. */
  get #startable(): number {
    return this.#room.bytes > 0 ? Math.min(this.#waitingCount, this.#room.writes) : 0;
  }

  #askForTurns(): void {
    const { intake, onFailure } = this.#options;
    while (this.#turns < this.#startable) {
      this.#turns += 1;
      intake.schedule(() => attempt(() => this.#onTurn(), onFailure), onFailure);
    }
  }

  #onTurn(): void {
    this.#turns -= 1;
    const waiting = this.#startable > 0 ? this.#shift() : undefined;
    this.#wake();
    waiting?.handler.handle(waiting.message, performance.now());
  }

  /** Asks for more turns once the member has ended its step, in which it may answer a whole batch. */
  #wake(): void {
    if (this.#waitingCount === 0 || this.#isWaking) return;
    this.#isWaking = true;
    void Promise.resolve().then(() => {
      this.#isWaking = false;
      attempt(() => this.#askForTurns(), this.#options.onFailure);
    });
  }

  #shift(): Waiting | undefined {
    const first = this.#first;
    if (first === undefined) return undefined;
    this.#first = first.next;
    if (this.#first === undefined) this.#last = undefined;
    this.#waitingBytes -= first.bytes;
    this.#waitingCount -= 1;
    return first;
  }

  #attempt(name: string, proposal: Proposal): void {
    const { member, onFailure } = this.#options;
    const onResult = (result: WriteResult) => {
      const code = result.outcome === 'refused' ? result.code : undefined;
      if (code === 503 && this.#isStopping) {
        this.#dropWaiting();
        this.#settle(name, STOPPED);
      } else if (result.outcome === 'unknown' || code === 429 || code === 503) {
        after(RETRY_MS, () => this.#attempt(name, proposal), onFailure);
      } else this.#settle(name, result);
    };
    try {
      member.write(name, proposal, onResult, true);
    } catch (error) {
      onFailure(error);
      this.#settle(name, { outcome: 'unknown' });
    }
  }

  #settle(name: string, result: WriteResult): void {
    const writes = this.#underWay.get(name) ?? [];
    this.#underWay.delete(name);
    for (const { proposal, done } of writes) {
      this.#room.writes += 1;
      this.#room.bytes += proposal.value.length;
      done('decision' in result ? { ...result, outcome: outcomeOf(proposal, result.decision) } : result);
    }
    this.#wake();
  }

  #dropWaiting(): void {
    for (let waiting = this.#shift(); waiting; waiting = this.#shift()) {
      this.#options.lost.addMessage(STOPPED.error);
      waiting.handler.drop(STOPPED);
    }
  }
}
