import { type Attempt, type Call, notStarted } from './attempt.ts';
import { ByteWindow, UNKNOWN_VALUE_BYTES } from './window.ts';

/** The time that a call needs to fetch its value: this, and a multiple of the time of the last fetch. */
const FETCH_MIN_MS = 250;
const FETCH_FACTOR = 1.5;

const QUEUED = new Error('The call waited behind others, which were answered.');
/** The result of a call whose time ran out in a queue that moves. */
export const WAITED_TOO_LONG = notStarted(
  429,
  'This client had more calls or large values in progress than it could finish in time.',
  false,
  QUEUED,
);

/** Returns whether an operation failed only because it waited behind others, which were answered. */
export function missedItsTurn(error: unknown): boolean {
  return Object(error).cause === QUEUED;
}

/** Repeats an operation for as long as it misses its turn. */
export async function untilItsTurn<Result>(operation: () => Promise<Result>): Promise<Result> {
  for (;;) {
    try {
      return await operation();
    } catch (error) {
      if (!missedItsTurn(error)) throw error;
    }
  }
}

/** Fetches the values that had no room in the reply to a batch: each alone, and not all at once. */
export class Refetches {
  readonly #sendAlone: (call: Call) => Promise<Attempt>;
  readonly #window = new ByteWindow();
  readonly #waiting: { readonly call: Call; readonly settle: (attempt: Attempt) => void }[] = [];
  #tookMs = 0;

  constructor(sendAlone: (call: Call) => Promise<Attempt>) {
    this.#sendAlone = sendAlone;
  }

  /** Sends a call again once there is room. Never rejects. */
  fetch(call: Call): Promise<Attempt> {
    if (this.#window.hasRoom) return this.#send(call);
    return new Promise((settle) => this.#waiting.push({ call, settle }));
  }

  async #send(call: Call): Promise<Attempt> {
    const startedMs = performance.now();
    this.#window.add(UNKNOWN_VALUE_BYTES);
    const attempt = await this.#sendAlone(call);
    this.#tookMs = performance.now() - startedMs;
    this.#window.remove(UNKNOWN_VALUE_BYTES, this.#tookMs);
    this.#sendWaiting();
    return attempt;
  }

  #sendWaiting(): void {
    while (this.#window.hasRoom) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      const { call, settle } = next;
      const nowMs = performance.now();
      // A call that has hardly waited would fare no better when it is begun again.
      const neededMs = FETCH_MIN_MS + Math.min(FETCH_FACTOR * this.#tookMs, nowMs - call.queuedMs);
      if (call.isAbandoned || call.deadlineMs - nowMs < neededMs) settle(WAITED_TOO_LONG);
      else void this.#send(call).then(settle);
    }
  }
}
