import type { FrameEntry } from '../../common/contract/frame.ts';

/** The result of one attempt. */
export type Attempt = Answer | Unanswered<Answer>;

/** The result of a request that has brought no `Reply`. */
export type Unanswered<Reply> =
  /** The attempt started nothing. */
  | { readonly type: 'not-started'; readonly status: number; readonly failure: Failure }
  /** The attempt may have started the operation, and its outcome is unknown. */
  | {
      readonly type: 'in-doubt';
      readonly failure: Failure;
      /** The outcome in the reply, if a member has sent one. */
      readonly outcome?: string;
      /** The final result, if the attempt is only overdue. Never rejects. */
      readonly late?: Promise<Reply | Unanswered<Reply>>;
    }
  /** The caller aborted it. */
  | { readonly type: 'aborted'; readonly isSent: boolean };

/** The result of a request that has failed, without the wait for a late reply. */
export type Failed = Exclude<Unanswered<never>, { readonly type: 'aborted' }>;

/** The answer that settles an operation. */
export interface Answer {
  readonly type: 'answered';
  readonly outcome: Outcome;
  readonly ballot: string;
  /** The id of the operation that the value belongs to. */
  readonly winner: string;
  /** The value of the register, as a view of the reply. Empty if the register is, or if NATS cannot carry the value. */
  readonly bytes: Uint8Array;
  /** A sentence that says why NATS cannot carry the value. Undefined if it can. */
  readonly tooLarge: string | undefined;
}

export type Outcome = 'won' | 'lost' | 'decided' | 'empty' | 'listed' | 'retired';

export interface Failure {
  /** A sentence. */
  readonly reason: string;
  /** Whether another attempt may succeed. */
  readonly isTransient: boolean;
  readonly cause?: unknown;
}

export const NO_ANSWER = 'There was no answer in time. "stele status" shows whether members are slow or down.';

export function inDoubt(reason: string, isTransient: boolean, cause?: unknown): Failed {
  return { type: 'in-doubt', failure: { reason, isTransient, cause } };
}

export function notStarted(status: number, reason: string, isTransient: boolean, cause?: unknown): Failed {
  return { type: 'not-started', status, failure: { reason, isTransient, cause } };
}

/** The statuses that are worth a retry. All others mean that the request itself is at fault. */
const TRANSIENT_STATUSES: ReadonlySet<number> = new Set([429, 503]);

/** Returns the attempt for a refusal by the service. */
export function refusedWith(status: number, reason: string): Failed {
  return notStarted(status, reason, TRANSIENT_STATUSES.has(status));
}

/** Tells a request for how long its reply is wanted. It is much cheaper than an `AbortSignal`. */
export class CancelToken {
  /** The end of the operation, by `performance.now()`. */
  readonly deadlineMs: number;
  hasEnded = false;
  /** Set by whatever waits for the reply. */
  onEnd: (() => void) | undefined;

  constructor(deadlineMs: number) {
    this.deadlineMs = deadlineMs;
  }

  /** Returns a token that lasts for as long as any of these does. */
  static ofAny(all: readonly CancelToken[]): CancelToken {
    const shared = new CancelToken(Math.max(...all.map(({ deadlineMs }) => deadlineMs)));
    let left = all.length;
    const onEnd = () => {
      left -= 1;
      if (left === 0) shared.end();
    };
    for (const one of all) one.onEnd = onEnd;
    return shared;
  }

  end(): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.onEnd?.();
  }
}

/** The time limits of an attempt. */
export interface TryTime {
  /** The time after which it is overdue, once it is sent. */
  readonly tryMs: number;
  /** Lasts until the operation ends. An attempt may wait in the client, and then for its reply, as long as this allows. */
  readonly cancelToken: CancelToken;
  /** When the operation was begun. By default, with this attempt. */
  readonly begunMs?: number;
  /** Whether the operation has had an attempt before. */
  readonly isRetry?: boolean;
  /** The earlier attempts that may have started the operation. */
  readonly doubts?: number;
  /** The whole time of a write that only overload has kept from starting. Such a write may be refused early. */
  readonly unstartedTimeoutMs?: number | undefined;
}

/** An attempt of one operation, which may share a message with others. */
export class Call implements FrameEntry {
  readonly name: string;
  readonly opId: string;
  readonly value: Uint8Array;
  /** Undefined if it always travels alone. */
  readonly scope: string | undefined;
  readonly cancelToken: CancelToken;
  /** The time after which it is overdue, once it is sent. */
  readonly tryMs: number;
  readonly queuedMs = performance.now();
  /** See `TryTime` for these four. */
  readonly begunMs: number;
  readonly isRetry: boolean;
  readonly doubts: number;
  readonly unstartedTimeoutMs: number | undefined;
  /** Resolves with the result. Never rejects. */
  readonly attempt: Promise<Attempt>;
  settle!: (attempt: Attempt | Promise<Attempt>) => void;
  #isSent = false;

  constructor(
    { name, opId, value }: FrameEntry,
    { cancelToken, tryMs, begunMs, isRetry = false, doubts = 0, unstartedTimeoutMs }: TryTime,
    scope?: string,
  ) {
    this.name = name;
    this.opId = opId;
    this.value = value;
    this.scope = scope;
    this.cancelToken = cancelToken;
    this.tryMs = tryMs;
    this.begunMs = begunMs ?? this.queuedMs;
    this.isRetry = isRetry;
    this.doubts = doubts;
    this.unstartedTimeoutMs = unstartedTimeoutMs;
    this.attempt = new Promise((resolve) => {
      this.settle = resolve;
    });
  }

  /** Calls with the same first token reach the same group, whatever their scopes. */
  get token(): string | undefined {
    return firstToken(this.name);
  }

  get deadlineMs(): number {
    return this.cancelToken.deadlineMs;
  }

  /** Whether its caller has stopped waiting. */
  get isAbandoned(): boolean {
    return this.cancelToken.hasEnded;
  }

  /**
   * Marks it as sent.
   * @returns false if it was abandoned, and must not be sent.
   */
  send(): boolean {
    this.#isSent = !this.isAbandoned;
    return this.#isSent;
  }

  /**
   * Records that its caller has stopped waiting.
   * @returns whether it was already sent.
   */
  abandon(): boolean {
    this.cancelToken.end();
    return this.#isSent;
  }
}

/** Returns the first token of a name. Undefined if it is the only one, because no other name could share that scope. */
export function firstToken(name: string): string | undefined {
  const dot = name.indexOf('.');
  return dot === -1 ? undefined : name.slice(0, dot);
}
