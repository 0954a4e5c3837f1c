import {
  encodeEntries,
  entryBytes,
  type FrameEntry,
  type FrameResult,
  frameEntriesMax,
} from '../../common/contract/frame.ts';
import { isWithin } from '../../common/contract/names.ts';
import { attempt } from '../../common/timing/timers.ts';
import { untilAborted } from '../abort.ts';
import type { TryTime } from './attempt.ts';
import { type Answer, type Attempt, Call, CancelToken, inDoubt, notStarted, refusedWith } from './attempt.ts';
import { type Ending, MESSAGES_MIN, MessageWindow } from './message-window.ts';
import { Overload } from './overload.ts';
import { neededMajority, type Overtaking } from './overtaking.ts';
import { Refetches } from './refetches.ts';
import type { BatchAttempt, Requester, RequestOptions } from './requester.ts';

/** The longest time after which more messages may be sent, so that one slow register does not block the others. */
const PATIENCE_MS = 100;
/** The number of messages that may exceed the window after `PATIENCE_MS`. More would only slow the members down. */
const IMPATIENT_MAX = 6;
/** Callers that were answered together have called again once this many microtasks pass without a new call. */
const QUIET_MICROTASKS = 8;

/** The most calls in one message. The first answer waits for the last. */
const ENTRIES_MAX = 1_024;
const BYTES_MAX = 524_288;
/**
 * The least share of an attempt's time that a call needs to join a message: with less, it would shorten the time of
 * all others.
 */
const TRY_SHARE_MIN = 0.5;
/** The same limit when the message is sent. It is lower, so that an admitted call has time to wait for others. */
const SENDING_SHARE_MIN = 0.25;

/** Calls with this many unanswered attempts or more share their messages, which bounds those in flight. */
const DOUBTS_APART_MAX = 5;

/** The number of scopes that are remembered as not permitted. Beyond it, all are tried again. */
const DENIED_MAX = 1_000;

interface OutboxOptions {
  readonly requester: Requester;
  /** Sends one operation as a request of its own. */
  readonly sendAlone: (entry: FrameEntry, options: RequestOptions) => Promise<Attempt>;
  readonly tryTimeoutMs: number;
  /** Undefined if requests are repeated only after their time. */
  readonly overtaking?: Overtaking | undefined;
  /** Returns the subject for batches of a scope. */
  readonly subjectOf: (scope: string) => string;
  /** Returns the scope of a name. Calls of one scope travel together; calls without one travel alone. */
  readonly scopeOf: (name: string) => string | undefined;
}

/** The parts that all scopes of an outbox share. */
interface Shared {
  readonly refetches: Refetches;
  readonly window: MessageWindow;
  readonly overload: Overload;
  readonly sendAlone: (call: Call) => Promise<Attempt>;
}

/** Sends operations of one kind, together if there are several of one scope. */
export class Outbox {
  readonly #options: OutboxOptions;
  readonly #batchers = new Map<string, Batcher>();
  /** Scopes whose batches NATS does not permit. */
  readonly #denied = new Set<string>();
  readonly #shared: Shared = {
    // A large value is overtaken honestly, and its repeat would be costly.
    refetches: new Refetches((call) => this.#sendAlone(call, undefined)),
    window: new MessageWindow(),
    overload: new Overload(),
    sendAlone: (call) => this.#sendAlone(call, this.#options.overtaking),
  };
  /** See `Overload`. */
  readonly onTimeUp = this.#shared.overload.onTimeUp;

  constructor(options: OutboxOptions) {
    this.#options = options;
  }

  /** Tries an operation once. It never rejects. */
  attempt(entry: FrameEntry, time: TryTime, signal: AbortSignal | undefined): Promise<Attempt> {
    const scope = this.#scopeOf(entry.name, time.tryMs);
    const call = new Call(entry, time);
    if (this.#shared.overload.sheds(call, call.queuedMs)) call.settle(TOO_LATE);
    else if (scope !== undefined) this.#batcherOf(scope, call.doubts).add(call);
    else if (call.send()) call.settle(this.#shared.sendAlone(call));
    return signal === undefined ? call.attempt : untilAborted(signal, call.attempt, call);
  }

  async #sendAlone(call: Call, overtaking: Overtaking | undefined): Promise<Attempt> {
    const { overload } = this.#shared;
    const sentMs = performance.now();
    const result = await this.#options.sendAlone(call, {
      timeoutMs: tryMsUntil(overload.tryMs(call.tryMs), call.deadlineMs),
      cancelToken: call.cancelToken,
      firstUntilMs: call.doubts > 0 ? undefined : call.deadlineMs,
      tracker: overtaking?.trackerOf(call.name),
    });
    overload.note(result, sentMs, call.doubts > 0);
    return result;
  }

  /** Returns the scope of a call. Undefined if it travels alone. */
  #scopeOf(name: string, tryMs: number): string | undefined {
    // With little time left, it would shorten the time of all others in its message.
    if (tryMs < this.#options.tryTimeoutMs * TRY_SHARE_MIN) return undefined;
    const scope = this.#options.scopeOf(name);
    return scope === undefined || this.#denied.has(scope) || !isWithin(scope, name) ? undefined : scope;
  }

  /**
   * A message is answered when its last call is. So if the members need longer than an attempt, a retry that travelled
   * with younger calls would time out again, although its own outcome is known by then.
   */
  #batcherOf(scope: string, doubts: number): Batcher {
    const key = doubts === 0 ? scope : `${scope} ${Math.min(doubts, DOUBTS_APART_MAX)}`;
    const known = this.#batchers.get(key);
    if (known !== undefined) return known;
    const onIdle = () => this.#batchers.delete(key);
    const batcher = new Batcher(this.#options, this.#shared, scope, () => this.#deny(scope), onIdle);
    this.#batchers.set(key, batcher);
    return batcher;
  }

  #deny(scope: string): void {
    if (this.#denied.size >= DENIED_MAX) this.#denied.clear();
    this.#denied.add(scope);
  }
}

/**
 * Gathers the calls of one scope into messages: those of one turn of the event loop, and those that arrive while others
 * are in flight. A call does not wait if nothing is in flight.
 *
 * Calls leave in the order in which their operations were begun. If a refused call went to the back of the queue, chance
 * would refuse some calls again and again, although the members have time for all.
 */
class Batcher {
  readonly #options: OutboxOptions;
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
  constructor(options: OutboxOptions, shared: Shared, scope: string, onDenied: () => void, onIdle: () => void) {
    this.#options = options;
    this.#shared = shared;
    this.#window = shared.window;
    this.#subject = options.subjectOf(scope);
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
      const patienceMs = Math.min(PATIENCE_MS, this.#options.overtaking?.suspectAfterMs ?? PATIENCE_MS);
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
    // All calls were taken back or have timed out.
    if (calls.length === 0) return;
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
    const { requester, tryTimeoutMs } = this.#options;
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
      if (call.deadlineMs < soonestMs || this.#shared.overload.sheds(call, nowMs)) call.settle(TOO_LATE);
      else if (call.send()) {
        calls.push(call);
        bytes += more;
      }
    }
    this.#waiting.splice(0, passed);
    return { calls, bytes };
  }

  /** Sends calls, and resolves once all are answered or overdue. Never rejects. */
  async #carry(calls: readonly Call[]): Promise<Ending> {
    const [only] = calls;
    if (only === undefined || calls.length > 1) return await this.#carryTogether(calls);
    const result = await this.#shared.sendAlone(only);
    only.settle(result);
    return result.type === 'answered' ? endingOf([result]) : 'failed';
  }

  async #carryTogether(calls: readonly Call[]): Promise<Ending> {
    const endsMs = calls.reduce(
      (soonestMs, { deadlineMs }) => Math.min(soonestMs, deadlineMs),
      Number.POSITIVE_INFINITY,
    );
    const { overload } = this.#shared;
    const timeoutMs = tryMsUntil(overload.tryMs(Math.max(...calls.map(({ tryMs }) => tryMs))), endsMs);
    const cancelToken = CancelToken.ofAny(calls.map((call) => call.cancelToken));
    const wasStarted = calls.some(({ doubts }) => doubts > 0);
    const sentMs = performance.now();
    const results = await this.#options.requester.attemptBatch(this.#subject, encodeEntries(calls), {
      timeoutMs,
      cancelToken,
      calls: calls.length,
      firstUntilMs: wasStarted ? undefined : endsMs,
      tracker: this.#options.overtaking?.trackerOf(calls[0]?.name ?? ''),
    });
    overload.note(results, sentMs, wasStarted);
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
    if (result === undefined) return inDoubt('The answer to a batch was shorter than the batch.', true);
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
      case 'refused':
        return refusedWith(code, textOf(body));
      default:
        return inDoubt(textOf(body), true);
    }
  }
}

function endingOf(results: readonly Pick<Answer | FrameResult, 'outcome'>[]): Ending {
  if (results.some(neededMajority)) return 'majority';
  return results.some(({ outcome }) => outcome === 'lost' || outcome === 'decided') ? 'known' : 'failed';
}

function tryMsUntil(tryMs: number, deadlineMs: number): number {
  return Math.max(1, Math.min(tryMs, deadlineMs - performance.now()));
}

const ignore = () => undefined;

const TOO_LATE = notStarted(429, 'This client had more requests in progress than it could send in time.', false);

function textOf(sentence: Uint8Array): string {
  return new TextDecoder().decode(sentence) || 'The service did not say why.';
}
