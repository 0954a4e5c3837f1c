import { attempt } from '../../common/timing/timers.ts';
import { type Attempt, type Call, type Failed, NO_ANSWER, notStarted } from './attempt.ts';
import { HeldCalls } from './held-calls.ts';
import { WAITED_TOO_LONG } from './refetches.ts';
import type { ReplySigns } from './reply-signs.ts';
import type { RoundTrip } from './round-trip.ts';
import { SlowStart } from './slow-start.ts';

/*
 * Closes the window while the members are silent: requests fail, and none has been answered for about the time of an
 * attempt. Then calls are held, and one leaves as a probe in each tick. So an outage leaves few writes in doubt, and no
 * flood waits for the members. Any answer ends the silence, and a `SlowStart` releases the calls.
 *
 * If the silence was only a slow answer, calls wait for that answer and a few ticks. Requests in flight stay open, so
 * their late answers count.
 */

const TICK_MS = 100;
/** At most one probe in this many ticks leaves early, so that the calls which are held get the others. */
const EARLY_TICKS = 3;
/**
 * A call that has outlasted the default timeout without an answer is stale. At most one probe in this many ticks repeats
 * such a call, because the copies pile up at a frozen member.
 */
const STALE_TICKS = 5;
const STALE_MS = 5_000;
/** Silence begins after the time of a reply and this share of an attempt's, so that one overdue request can show it. */
const SILENCE_SHARE = 0.75;
/** A failure is forgotten after this time and that of an attempt. It is longer than the pause before any retry. */
const MEMORY_MS = 1_000;
/** The slow start outlasts the last call that waited, since a loop replaces those that have run out of time. */
const LINGER_MS = 2 * TICK_MS;
const NEVER = Number.NEGATIVE_INFINITY;
/** A loop must not begin such a call again, because an earlier attempt may take effect. */
const STILL_UNANSWERED = notStarted(503, NO_ANSWER, true);

interface CircuitBreakerOptions {
  readonly tryTimeoutMs: number;
  /** Whether a call without an answer may have changed something. */
  readonly hasEffects: boolean;
  readonly roundTrip: RoundTrip;
  /** Sends a call at once, in a request of its own. */
  readonly probe: (call: Call) => void;
  /** Sends a call in the usual way, and returns false if it was refused instead. */
  readonly release: (call: Call) => boolean;
}

export class CircuitBreaker {
  readonly #options: CircuitBreakerOptions;
  readonly #tickMs: number;
  readonly #memoryMs: number;
  readonly #held = new HeldCalls();
  #answeredMs = NEVER;
  /** The failures since the last answer: when the first of them was sent, and the latest. */
  #failures: { readonly sinceMs: number; readonly untilMs: number; readonly last: Failed } | undefined;
  #silentUntilMs = NEVER;
  #slowStart = new SlowStart(NEVER);
  #slowUntilMs = NEVER;
  #probedMs = NEVER;
  #probedEarlyMs = NEVER;
  #probedStaleMs = NEVER;
  #timer: { readonly atMs: number; readonly handle: ReturnType<typeof setTimeout> } | undefined;

  constructor(options: CircuitBreakerOptions) {
    this.#options = options;
    this.#tickMs = Math.min(TICK_MS, options.tryTimeoutMs);
    this.#memoryMs = options.tryTimeoutMs + MEMORY_MS;
  }

  isSilent(nowMs: number): boolean {
    return nowMs < this.#silentUntilMs;
  }

  /** Returns whether a new call must go through `hold`. */
  isHolding(nowMs: number): boolean {
    return this.isSilent(nowMs) || this.#held.size > 0 || nowMs < this.#slowUntilMs;
  }

  /** Returns whether a request or call that began at some time has met a silence. Then it says little about new ones. */
  hasMetSilence(begunMs: number, nowMs: number): boolean {
    return this.isSilent(nowMs) || begunMs < this.#slowStart.sinceMs;
  }

  /** Sends a call once it may leave, or settles it when its time is up. */
  hold(call: Call): void {
    const nowMs = performance.now();
    const isFirst = this.#held.isFirst(call);
    if (isFirst && !this.isSilent(nowMs) && this.#slowStart.passes > 0) {
      this.#slowStart.passes -= 1;
      this.#options.release(call);
      return;
    }
    if (isFirst && this.#mayProbeEarly(call, nowMs)) {
      this.#probedEarlyMs = nowMs;
      this.#probe(call, nowMs);
      return;
    }
    this.#held.add(call);
    if (this.isSilent(nowMs)) this.#probeIfDue(nowMs);
    else this.#release(nowMs);
    this.#wakeBy(Math.min(nowMs + this.#tickMs, call.deadlineMs), nowMs);
  }

  /** Records that a request is overdue, or that no member could serve it. */
  noteFailure(last: Failed, token: string | undefined, sentMs: number): void {
    this.#held.noteFailure(token);
    const { tryTimeoutMs, roundTrip } = this.#options;
    const nowMs = performance.now();
    const earlier = nowMs < (this.#failures?.untilMs ?? NEVER) ? this.#failures : undefined;
    const sinceMs = earlier?.sinceMs ?? Math.max(sentMs, this.#answeredMs);
    const untilMs = nowMs + this.#memoryMs;
    this.#failures = { sinceMs, untilMs, last };
    if (nowMs - sinceMs >= SILENCE_SHARE * tryTimeoutMs + roundTrip.timeoutMs) this.#silentUntilMs = untilMs;
  }

  /** Records that a request was answered for some of its calls, also late. */
  noteAnswer(signs: ReplySigns, token: string | undefined, sentMs: number, nowMs: number): void {
    if (this.isSilent(nowMs)) {
      this.#slowStart = new SlowStart(nowMs);
      this.#slowUntilMs = nowMs + LINGER_MS;
    }
    this.#held.noteAnswer(token);
    this.#answeredMs = nowMs;
    this.#failures = undefined;
    this.#silentUntilMs = NEVER;
    if (!this.isHolding(nowMs)) return;
    const isQuick = this.#slowStart.noteAnswer(signs, sentMs, nowMs);
    this.#release(nowMs, isQuick ? token : undefined);
  }

  /** @param served a first token that goes first, because it was answered. */
  #release(nowMs: number, served?: string): void {
    const start = this.#slowStart;
    while (start.credit >= 1) {
      const call = (served === undefined ? undefined : this.#held.takeOf(served)) ?? this.#held.takeOldestInTurn();
      if (call === undefined) return;
      if (call.isAbandoned || start.isTooLate(call, nowMs)) call.settle(this.#resultOfUnsent(call, nowMs));
      else if (this.#options.release(call)) start.credit -= 1;
    }
    if (this.#held.size > 0) this.#slowUntilMs = nowMs + LINGER_MS;
  }

  /** A call whose group may be healthy, and that has no time to wait for its turn, takes the probe of the next tick. */
  #mayProbeEarly({ tryMs, token }: Call, nowMs: number): boolean {
    const isDue = this.isSilent(nowMs) && nowMs >= this.#probedEarlyMs + EARLY_TICKS * this.#tickMs;
    return isDue && tryMs < this.#options.tryTimeoutMs && !this.#held.hasFailed(token);
  }

  #probeIfDue(nowMs: number): void {
    if (nowMs < this.#probedMs + this.#tickMs) return;
    const isStale = ({ doubts, begunMs }: Call) => doubts > 0 && nowMs - begunMs > STALE_MS;
    const mayBeStale = nowMs >= this.#probedStaleMs + STALE_TICKS * this.#tickMs;
    const call = this.#held.takeProbe((held) => mayBeStale || !isStale(held));
    if (call === undefined) return;
    if (isStale(call)) this.#probedStaleMs = nowMs;
    this.#probe(call, nowMs);
  }

  #probe(call: Call, nowMs: number): void {
    this.#probedMs = Math.max(nowMs, this.#probedMs + this.#tickMs);
    this.#silentUntilMs = nowMs + this.#memoryMs;
    this.#options.probe(call);
  }

  readonly #tick = (): void => {
    const nowMs = performance.now();
    this.#timer = undefined;
    const isOver = (call: Call) => call.isAbandoned || call.deadlineMs <= nowMs + this.#tickMs;
    for (const call of this.#held.takeAll(isOver)) call.settle(this.#resultOfUnsent(call, nowMs));
    if (this.isSilent(nowMs)) this.#probeIfDue(nowMs);
    else {
      this.#slowStart.noteTick();
      this.#release(nowMs);
    }
    this.#wakeBy(nowMs + this.#tickMs, nowMs);
  };

  #wakeBy(latestMs: number, nowMs: number): void {
    const probeMs = this.#probedMs + this.#tickMs;
    const atMs = probeMs > nowMs ? Math.min(probeMs, latestMs) : latestMs;
    if (this.#held.size === 0 || (this.#timer !== undefined && this.#timer.atMs <= atMs)) return;
    clearTimeout(this.#timer?.handle);
    this.#timer = { atMs, handle: setTimeout(attempt, Math.ceil(atMs - nowMs), this.#tick, () => undefined) };
  }

  #resultOfUnsent({ isRetry, doubts }: Call, nowMs: number): Attempt {
    const last = this.isSilent(nowMs) ? this.#failures?.last : undefined;
    if (last === undefined) return doubts === 0 ? WAITED_TOO_LONG : STILL_UNANSWERED;
    // A read fails like those that were sent.
    if (last.type === 'not-started' || !this.#options.hasEffects) return last;
    const { reason, cause } = last.failure;
    const why = isRetry ? reason : `It was not sent, because earlier writes have failed. ${reason}`;
    return notStarted(503, why, true, cause);
  }
}
