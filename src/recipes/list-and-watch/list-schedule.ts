/*
 * Why no register is missed: a list has all that were decided before it began, and another list is always due. The only
 * exception is a list that began after the stream had delivered a decision, because the stream has all later ones. The
 * watch and its gaps only make registers come sooner.
 */

/** Gaps come in bursts, and failures last, so neither causes a list at once. */
const PAUSE_MS = 1_000;

/** The time of the next list. The first one is due at once. */
export class ListSchedule {
  readonly #relistMs: number;
  #dueMs = 0;
  #hasStream = false;

  constructor(relistMs: number) {
    this.#relistMs = relistMs;
  }

  get leftMs(): number {
    return this.#dueMs - performance.now();
  }

  noteListed(): void {
    this.#dueMs = this.#hasStream ? Number.POSITIVE_INFINITY : performance.now() + this.#relistMs;
  }

  noteFailure(): void {
    this.#dueMs = performance.now() + PAUSE_MS;
  }

  note(event: 'gap' | 'stream-began' | 'stream-ended'): void {
    if (event === 'gap' && this.#hasStream) return;
    this.#hasStream = event === 'stream-began';
    this.hasten();
  }

  hasten(): void {
    this.#dueMs = Math.min(this.#dueMs, performance.now() + PAUSE_MS);
  }
}
