import { entryBytes, type FrameResult, frameEntriesMax } from '../../common/contract/frame.ts';
import { attempt } from '../../common/timing/timers.ts';
import { type Answer, type Attempt, type Call, notStarted } from './attempt.ts';
import type { CircuitBreaker } from './circuit-breaker.ts';
import { type Ending, MESSAGES_MIN, type MessageWindow } from './message-window.ts';
import type { Overload } from './overload.ts';
import { neededMajority, type Overtaking } from './overtaking.ts';
import type { Refetches } from './refetches.ts';
import { WAITED_TOO_LONG } from './refetches.ts';
import { failureOfEntry } from './reply-signs.ts';
import type { BatchAttempt, Requester } from './requester.ts';

/** The longest time after which more messages may be sent, so that one slow register does not block the others. */
const PATIENCE_MS = 100;
/** The number of messages that may exceed the window after `PATIENCE_MS`. More would only slow the members down. */
const IMPATIENT_MAX = 6;
/** Callers that were answered together have called again once this many microtasks pass without a new call. */
const QUIET_MICROTASKS = 8;

/** The most calls in one message. The first answer waits for the last. */
const ENTRIES_MAX = 1_024;
const BYTES_MAX = 524_288;
/** The least share of an attempt's time that a call needs when its message is sent. */
const SENDING_SHARE_MIN = 0.25;

/** The parts that all scopes of an outbox share. */
export interface Shared {
  readonly requester: Requester;
  readonly tryTimeoutMs: number;
  readonly refetches: Refetches;
  readonly window: MessageWindow;
  readonly overload: Overload;
  readonly breaker: CircuitBreaker;
  /** Undefined if requests are repeated only after their time. */
  readonly overtaking: Overtaking | undefined;
  readonly sendAlone: (call: Call) => Promise<Attempt>;
  readonly sendTogether: (subject: string, calls: Message) => Promise<BatchAttempt>;
}

/** The calls that travel in one request. */
export type Message = readonly [Call, ...Call[]];

/**
 * Gathers the calls of one scope into messages: those of one turn of the event loop, and those that arrive while others
 * are in flight. A call does not wait if nothing is in flight.
 *
 * Calls leave in the order in which their operations were begun. If a refused call went to the back of the queue, chance
 * would refuse some calls again and again, although the members have time for all.
 */
export class Batcher {
  readonly #shared: Shared;
  readonly #window: MessageWindow;
  readonly #subject: string;
  readonly #onDenied: () => void;
  readonly #onIdle: () => void;
  readonly #waiting: Call[] = [];
  #isInOrder = true;
  #underWay = 0;
  #sentMs = 0;
  #isAboutToSend = false;
  #pause: ReturnType<typeof setTimeout> | undefined;
  #patience: ReturnType<typeof setTimeout> | undefined;

  /**
   * Creates a batcher.
   * @param onDenied called if NATS does not permit the subject.
   * @param onIdle called when it has nothing left to do and can be discarded.
   */
  constructor(shared: Shared, subject: string, onDenied: () => void, onIdle: () => void) {
    this.#shared = shared;
    this.#window = shared.window;
    this.#subject = subject;
    this.#onDenied = onDenied;
    this.#onIdle = onIdle;
  }

  add(call: Call): void {
    if (call.begunMs < (this.#waiting.at(-1)?.begunMs ?? call.begunMs)) this.#isInOrder = false;
    this.#waiting.push(call);
    this.#goOn();
  }

  #goOn(): void {
    if (this.#isAboutToSend) return;
    if (this.#waiting.length === 0) {
      if (this.#underWay === 0) this.#onIdle();
      return;
    }
    const restMs = this.#restMs();
    // If a timer fails, the calls leave after a message that is in flight.
    if (restMs <= 0) void this.#sendAfterTurn();
    else if (restMs < PATIENCE_MS) this.#pause ??= setTimeout(attempt, Math.ceil(restMs), this.#endPause, ignore);
    else if (this.#underWay < this.#window.size + IMPATIENT_MAX) {
      // If all messages in flight are lost, only a further one can show that.
      const patienceMs = Math.min(PATIENCE_MS, this.#shared.overtaking?.suspectAfterMs ?? PATIENCE_MS);
      this.#patience ??= setTimeout(attempt, patienceMs, this.#sendAnother, ignore);
    }
  }

  /** Returns the time until the window admits the next message; infinite while it is full. */
  #restMs(): number {
    if (this.#underWay < MESSAGES_MIN) return 0;
    if (!this.#window.hasRoom(this.#underWay, this.#waiting.length)) return Number.POSITIVE_INFINITY;
    return this.#sentMs + this.#window.pauseMs - performance.now();
  }

  async #sendAfterTurn(): Promise<void> {
    this.#isAboutToSend = true;
    let seen = 0;
    for (let quiet = 0; quiet < QUIET_MICROTASKS; quiet += 1) {
      if (this.#waiting.length !== seen) quiet = 0;
      seen = this.#waiting.length;
      await undefined;
    }
    this.#isAboutToSend = false;
    while (this.#waiting.length > 0 && this.#restMs() <= 0) this.#send();
    this.#goOn();
  }

  readonly #sendAnother = (): void => {
    this.#send();
    this.#goOn();
  };

  readonly #endPause = (): void => {
    this.#pause = undefined;
    this.#goOn();
  };

  #send(): void {
    clearTimeout(this.#pause);
    this.#pause = undefined;
    clearTimeout(this.#patience);
    this.#patience = undefined;
    const { calls, bytes } = this.#take();
    // All calls were taken back, are held, or have timed out.
    if (!isMessage(calls)) return;
    this.#underWay += 1;
    this.#sentMs = performance.now();
    const end = this.#window.begin(calls.length, bytes);
    void this.#carry(calls).then((ending) => {
      end(ending);
      this.#underWay -= 1;
      this.#goOn();
    });
  }

  /** Removes the calls for one message from the front of the queue. */
  #take(): { readonly calls: readonly Call[]; readonly bytes: number } {
    const { requester, tryTimeoutMs, breaker, overload } = this.#shared;
    const { payloadBytesMax } = requester;
    const entriesMax = Math.min(ENTRIES_MAX, frameEntriesMax(payloadBytesMax));
    const nowMs = performance.now();
    const soonestMs = nowMs + tryTimeoutMs * SENDING_SHARE_MIN;
    const calls: Call[] = [];
    const bytesMax = Math.min(BYTES_MAX, payloadBytesMax);
    let bytes = 0;
    let passed = 0;
    if (!this.#isInOrder) this.#waiting.sort((a, b) => a.begunMs - b.begunMs);
    this.#isInOrder = true;
    for (const call of this.#waiting) {
      const more = entryBytes(call);
      if (calls.length > 0 && (bytes + more > bytesMax || calls.length >= entriesMax)) break;
      passed += 1;
      if (call.isAbandoned) continue;
      if (breaker.isSilent(nowMs)) breaker.hold(call);
      else if (call.deadlineMs < soonestMs || overload.sheds(call, nowMs)) call.settle(this.#refusalOf(call, nowMs));
      else if (call.send()) {
        calls.push(call);
        bytes += more;
      }
    }
    this.#waiting.splice(0, passed);
    return { calls, bytes };
  }

  /** A call that has lost its time to a slow start says nothing about the load, so a loop may begin it again. */
  #refusalOf({ doubts }: Call, nowMs: number): Attempt {
    return doubts === 0 && this.#shared.breaker.isHolding(nowMs) ? WAITED_TOO_LONG : TOO_LATE;
  }

  /** Sends calls, and resolves once all are answered or overdue. Never rejects. */
  async #carry(calls: Message): Promise<Ending> {
    const [only] = calls;
    if (calls.length > 1) return await this.#carryTogether(calls);
    const result = await this.#shared.sendAlone(only);
    only.settle(result);
    return result.type === 'answered' ? endingOf([result]) : 'failed';
  }

  async #carryTogether(calls: Message): Promise<Ending> {
    const results = await this.#shared.sendTogether(this.#subject, calls);
    for (const [index, call] of calls.entries()) call.settle(this.#partOf(results, call, index));
    return 'type' in results ? 'failed' : endingOf(results);
  }

  /** Returns the result of one call in a message. */
  #partOf(results: BatchAttempt, call: Call, index: number): Attempt | Promise<Attempt> {
    if (call.isAbandoned) return { type: 'aborted', isSent: true };
    if (!('type' in results)) return this.#attemptOf(call, results[index]);
    if (results.type === 'in-doubt') {
      const { late, ...doubt } = results;
      return late === undefined ? doubt : { ...doubt, late: late.then((all) => this.#partOf(all, call, index)) };
    }
    const status = results.type === 'not-started' ? results.status : undefined;
    if (status === 403) this.#onDenied();
    // A tracing agent may add headers to a message that was full.
    return status === 403 || status === 413 ? this.#shared.sendAlone(call) : results;
  }

  #attemptOf(call: Call, result: FrameResult | undefined): Attempt | Promise<Attempt> {
    if (result === undefined) return failureOfEntry(result);
    const { outcome, code, ballot, body } = result;
    const winner = result.winner || call.opId;
    switch (outcome) {
      case 'lost':
      case 'decided':
        // The reply had no room for the value.
        if (code === 413) return this.#shared.refetches.fetch(call);
        return { type: 'answered', outcome, ballot, winner, bytes: body, tooLarge: undefined };
      case 'won':
      case 'empty':
        return { type: 'answered', outcome, ballot, winner, bytes: body, tooLarge: undefined };
      default:
        return failureOfEntry(result);
    }
  }
}

function endingOf(results: readonly Pick<Answer | FrameResult, 'outcome'>[]): Ending {
  if (results.some(neededMajority)) return 'majority';
  return results.some(({ outcome }) => outcome === 'lost' || outcome === 'decided') ? 'known' : 'failed';
}

function isMessage(calls: readonly Call[]): calls is Message {
  return calls.length > 0;
}

const ignore = () => undefined;

export const TOO_LATE = notStarted(429, 'This client had more requests in progress than it could send in time.', false);
