import type { FrameEntry } from '../../contract/frame.ts';

/** The result of one attempt. */
export type Attempt =
  | Answer
  /** The attempt started nothing. */
  | { readonly type: 'not-started'; readonly status: number; readonly failure: Failure }
  /** The attempt may have started the operation, and its outcome is unknown. */
  | { readonly type: 'in-doubt'; readonly failure: Failure }
  /** The caller aborted it. */
  | { readonly type: 'aborted'; readonly isSent: boolean };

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

/** By default an attempt ends before a member gives up and says why, so the client cannot know the cause. */
export const NO_ANSWER = 'There was no answer in time. "stele status" shows whether members are slow or down.';

export function inDoubt(reason: string, isTransient: boolean, cause?: unknown): Attempt {
  return { type: 'in-doubt', failure: { reason, isTransient, cause } };
}

export function notStarted(status: number, reason: string, isTransient: boolean, cause?: unknown): Attempt {
  return { type: 'not-started', status, failure: { reason, isTransient, cause } };
}

/** The statuses that are worth a retry. All others mean that the request itself is at fault. */
const TRANSIENT_STATUSES: ReadonlySet<number> = new Set([429, 503]);

/** Returns the attempt for a refusal by the service. */
export function refusedWith(status: number, reason: string): Attempt {
  return notStarted(status, reason, TRANSIENT_STATUSES.has(status));
}

/** An attempt of one operation, which may share a message with others. */
export class Call implements FrameEntry {
  readonly name: string;
  readonly opId: string;
  readonly value: Uint8Array;
  readonly deadlineMs: number;
  /** The time between sending it and giving it up. */
  readonly tryMs: number;
  /** Resolves with the result. Never rejects. */
  readonly attempt: Promise<Attempt>;
  settle!: (attempt: Attempt | Promise<Attempt>) => void;
  #isSent = false;
  #isAbandoned = false;

  constructor({ name, opId, value }: FrameEntry, deadlineMs: number, tryMs: number) {
    this.name = name;
    this.opId = opId;
    this.value = value;
    this.deadlineMs = deadlineMs;
    this.tryMs = tryMs;
    this.attempt = new Promise((resolve) => {
      this.settle = resolve;
    });
  }

  /** Whether its caller has stopped waiting. */
  get isAbandoned(): boolean {
    return this.#isAbandoned;
  }

  /**
   * Marks it as sent.
   * @returns false if it was abandoned, and must not be sent.
   */
  send(): boolean {
    this.#isSent = !this.#isAbandoned;
    return this.#isSent;
  }

  /**
   * Records that its caller has stopped waiting.
   * @returns whether it was already sent.
   */
  abandon(): boolean {
    this.#isAbandoned = true;
    return this.#isSent;
  }
}
