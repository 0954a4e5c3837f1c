import { Window } from '../../common/timing/window.ts';

/*
 * Large pulls save round trips. The size doubles while a pull and the work on it take under a second, and halves
 * otherwise. A loop that shares its consumer also takes no more than it would finish in half a second, at the pace of its
 * last pull, and begins with one message. If the next messages take longer, `Feed` gives them to an idle loop.
 */

const MESSAGES_MIN = 16;
const MESSAGES_MAX = 256;
const ROUND_MS = 1_000;
const SHARED_WORK_MS = 500;

/** Chooses the number of messages that a loop asks for. */
export class PullSize {
  readonly #isShared: boolean;
  readonly #window = new Window({ min: MESSAGES_MIN, max: MESSAGES_MAX });
  #sharedSize = 1;
  #pulledMs = 0;
  /** The number of messages that the last pull has brought, and the time of the first. */
  #arrived = 0;
  #firstMs = 0;

  constructor(isShared: boolean) {
    this.#isShared = isShared;
  }

  noteMessage(): void {
    if (this.#arrived === 0) this.#firstMs = performance.now();
    this.#arrived += 1;
  }

  /** Forgets the pace, because the work that follows a pause may be of another kind. */
  noteIdle(): void {
    this.#sharedSize = 1;
  }

  /** Returns the size of a pull that begins now. */
  next(): number {
    const nowMs = performance.now();
    this.#window.note(this.#window.size, nowMs - this.#pulledMs, ROUND_MS);
    const workedMs = Math.max(1, nowMs - this.#firstMs);
    if (this.#arrived > 0) this.#sharedSize = Math.max(1, Math.floor((this.#arrived * SHARED_WORK_MS) / workedMs));
    this.#pulledMs = nowMs;
    this.#arrived = 0;
    return this.#isShared ? Math.min(this.#window.size, this.#sharedSize) : this.#window.size;
  }
}
