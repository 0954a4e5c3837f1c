import { encodeEntries, type FrameEntry } from '../../common/contract/frame.ts';
import { isWithin } from '../../common/contract/names.ts';
import { untilAborted } from '../abort.ts';
import { type Attempt, Call, CancelToken, type TryTime } from './attempt.ts';
import { Batcher, type Message, type Shared, TOO_LATE } from './batcher.ts';
import { CircuitBreaker } from './circuit-breaker.ts';
import { MessageWindow } from './message-window.ts';
import { Overload } from './overload.ts';
import { Overtaking } from './overtaking.ts';
import { Refetches } from './refetches.ts';
import { outageIn, signsOf } from './reply-signs.ts';
import type { BatchAttempt, Requester, RequestOptions } from './requester.ts';
import { RoundTrip } from './round-trip.ts';

/**
 * The least share of an attempt's time that a call needs to join a message: with less, it would shorten the time of
 * all others.
 */
const TRY_SHARE_MIN = 0.5;
/** Calls with this many unanswered attempts or more share their messages, which bounds those in flight. */
const DOUBTS_APART_MAX = 5;

/** The number of scopes that are remembered as not permitted. Beyond it, all are tried again. */
const DENIED_MAX = 1_000;

interface OutboxOptions {
  readonly requester: Requester;
  /** Sends one operation as a request of its own. */
  readonly sendAlone: (entry: FrameEntry, options: RequestOptions) => Promise<Attempt>;
  readonly tryTimeoutMs: number;
  /** Whether a request may be repeated before that time. False if the caller has chosen it. */
  readonly mayRepeatSooner: boolean;
  /** Whether the operations are writes. */
  readonly hasEffects: boolean;
  /** Returns the subject for batches of a scope. */
  readonly subjectOf: (scope: string) => string;
  /** Returns the scope of a name. Calls of one scope travel together; calls without one travel alone. */
  readonly scopeOf: (name: string) => string | undefined;
}

/** A message that was sent. */
interface Sent {
  readonly token: string | undefined;
  readonly sentMs: number;
  /** Whether an earlier attempt may have started one of its calls. */
  readonly isRepeat: boolean;
}

/** Sends operations of one kind, together if there are several of one scope. */
export class Outbox {
  readonly #options: OutboxOptions;
  readonly #batchers = new Map<string, Batcher>();
  /** Scopes whose batches NATS does not permit. */
  readonly #denied = new Set<string>();
  readonly #roundTrip = new RoundTrip();
  readonly #shared: Shared;

  constructor(options: OutboxOptions) {
    const { requester, mayRepeatSooner, tryTimeoutMs, hasEffects } = options;
    const overtaking = mayRepeatSooner && !requester.losesNothing ? new Overtaking() : undefined;
    const sendAlone = (call: Call) => this.#sendAlone(call, overtaking);
    this.#options = options;
    this.#shared = {
      requester,
      tryTimeoutMs,
      // A large value is overtaken honestly, and its repeat would be costly.
      refetches: new Refetches((call) => this.#sendAlone(call, undefined)),
      window: new MessageWindow(),
      overload: new Overload(this.#roundTrip),
      breaker: new CircuitBreaker({
        tryTimeoutMs,
        hasEffects,
        roundTrip: this.#roundTrip,
        probe: (call) => call.send() && call.settle(sendAlone(call)),
        release: (call) => this.#dispatch(call, performance.now()),
      }),
      overtaking,
      sendAlone,
      sendTogether: (subject, calls) => this.#sendTogether(subject, calls),
    };
  }

  /** Tries an operation once. It never rejects. */
  attempt(entry: FrameEntry, time: TryTime, signal: AbortSignal | undefined): Promise<Attempt> {
    const call = new Call(entry, time, this.#scopeOf(entry.name));
    if (this.#shared.breaker.isHolding(call.queuedMs)) this.#shared.breaker.hold(call);
    else this.#dispatch(call, call.queuedMs);
    return signal === undefined ? call.attempt : untilAborted(signal, call.attempt, call);
  }

  /** Records that a write with this timeout has run out of time. If it has met a silence, that is no sign of overload. */
  readonly onTimeUp = (timeoutMs: number): void => {
    const nowMs = performance.now();
    if (!this.#shared.breaker.hasMetSilence(nowMs - timeoutMs, nowMs)) this.#shared.overload.noteTimeUp(timeoutMs);
  };

  /** Sends a call, alone or with others. Returns false if it is refused instead. */
  #dispatch(call: Call, nowMs: number): boolean {
    const isShed = this.#shared.overload.sheds(call, nowMs);
    // With little time left, it would shorten the time of all others in its message.
    const mayJoin = call.tryMs >= this.#options.tryTimeoutMs * TRY_SHARE_MIN;
    if (isShed) call.settle(TOO_LATE);
    else if (call.scope !== undefined && mayJoin) this.#batcherOf(call.scope, call.doubts).add(call);
    else if (call.send()) call.settle(this.#shared.sendAlone(call));
    return !isShed;
  }

  async #sendAlone(call: Call, overtaking: Overtaking | undefined): Promise<Attempt> {
    const sentMs = performance.now();
    const isRepeat = call.doubts > 0;
    const result = await this.#options.sendAlone(call, {
      timeoutMs: this.#tryMsOf(call.tryMs, call.deadlineMs, isRepeat, sentMs),
      cancelToken: call.cancelToken,
      isRepeat,
      tracker: overtaking?.trackerOf(call.name),
    });
    this.#learn(result, { token: call.token, sentMs, isRepeat });
    return result;
  }

  async #sendTogether(subject: string, calls: Message): Promise<BatchAttempt> {
    const [first] = calls;
    const sentMs = performance.now();
    const isRepeat = calls.some(({ doubts }) => doubts > 0);
    const usualMs = Math.max(...calls.map(({ tryMs }) => tryMs));
    const results = await this.#options.requester.attemptBatch(subject, encodeEntries(calls), {
      timeoutMs: this.#tryMsOf(usualMs, Math.min(...calls.map(({ deadlineMs }) => deadlineMs)), isRepeat, sentMs),
      cancelToken: CancelToken.ofAny(calls.map((call) => call.cancelToken)),
      calls: calls.length,
      isRepeat,
      tracker: this.#shared.overtaking?.trackerOf(first.name),
    });
    this.#learn(results, { token: first.token, sentMs, isRepeat });
    return results;
  }

  /** Returns the time after which a message is overdue. */
  #tryMsOf(usualMs: number, deadlineMs: number, isRepeat: boolean, nowMs: number): number {
    const leftMs = deadlineMs - nowMs;
    let tryMs = usualMs;
    if (this.#shared.overload.isRefusing(nowMs)) tryMs = this.#roundTrip.patientTryMs(usualMs);
    else if (this.#options.mayRepeatSooner && !isRepeat) tryMs = this.#roundTrip.firstTryMs(usualMs, leftMs);
    return Math.max(1, Math.min(tryMs, leftMs));
  }

  /** Learns from the result of a message. Of a late one only an answer counts, because its failure is old news. */
  #learn(result: Attempt | BatchAttempt, sent: Sent, isLate = false): void {
    const { breaker, overload } = this.#shared;
    const { token, sentMs, isRepeat } = sent;
    if ('late' in result) void result.late?.then((late) => this.#learn(late, sent, true));
    const signs = signsOf(result, this.#options.hasEffects);
    const { answered, isWon, isRead, isRefused } = signs;
    if (answered === 0) {
      const failed = isLate || this.#options.requester.losesNothing ? undefined : outageIn(result);
      if (failed !== undefined) breaker.noteFailure(failed, token, sentMs);
      return;
    }
    const nowMs = performance.now();
    const isNew = !isRepeat && !breaker.hasMetSilence(sentMs, nowMs);
    if (isWon || isRead || isRefused) this.#roundTrip.note(nowMs - sentMs, isNew && (isWon || isRead));
    if (isWon && isNew) overload.noteWin(nowMs - sentMs);
    if (isRefused) overload.noteRefusal(nowMs);
    breaker.noteAnswer(signs, token, sentMs, nowMs);
  }

  /** Returns the scope of a call. Undefined if it always travels alone. */
  #scopeOf(name: string): string | undefined {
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
    const batcher = new Batcher(this.#shared, this.#options.subjectOf(scope), () => this.#deny(scope), onIdle);
    this.#batchers.set(key, batcher);
    return batcher;
  }

  #deny(scope: string): void {
    if (this.#denied.size >= DENIED_MAX) this.#denied.clear();
    this.#denied.add(scope);
  }
}
