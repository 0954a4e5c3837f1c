/** The pause between two updates of the line. */
const UPDATE_MS = 200;
/** Returns to the start of the line and clears it. */
const CLEAR = '\r\u001b[K';

/** Shows the progress of a command on a terminal. Prints nothing anywhere else. */
export class Progress {
  readonly #isShown = process.stderr.isTTY === true;
  #startedMs = performance.now();
  #shownMs = 0;

  /**
   * Updates the line.
   * @param share the completed part of the work, from 0 to 1.
   */
  show(registers: number, share: number): void {
    this.#update((elapsedMs) => progressLine(registers, share, elapsedMs));
  }

  /**
   * Updates the line of a command with several steps.
   * @param share the completed part of the last steps. The time of the steps with a share of 0 is left out.
   */
  showStep(step: string, registers: number, share: number): void {
    if (share === 0) this.#startedMs = performance.now();
    this.#update((elapsedMs) => stepLine(step, registers, share, elapsedMs));
  }

  /** Removes the line. */
  end(): void {
    if (this.#isShown) process.stderr.write(CLEAR);
  }

  #update(lineAfter: (elapsedMs: number) => string): void {
    const now = performance.now();
    if (!this.#isShown || now - this.#shownMs < UPDATE_MS) return;
    this.#shownMs = now;
    // A line that wraps cannot be cleared. Its end has the numbers.
    const width = process.stderr.columns || Number.POSITIVE_INFINITY;
    process.stderr.write(`${CLEAR}${lineAfter(now - this.#startedMs).slice(1 - width)}`);
  }
}

/** Formats the progress of some registers after a time. */
export function progressLine(registers: number, share: number, elapsedMs: number): string {
  const rate = Math.round((1_000 * registers) / Math.max(1, elapsedMs));
  return `${registers.toLocaleString('en')} registers, ${rate.toLocaleString('en')} a second${timeLeft(share, elapsedMs)}`;
}

/** Formats the progress of a command with several steps. */
export function stepLine(step: string, registers: number, share: number, elapsedMs: number): string {
  return share === 0 ? step : `${step}: ${registers.toLocaleString('en')} registers${timeLeft(share, elapsedMs)}`;
}

function timeLeft(share: number, elapsedMs: number): string {
  if (!(share > 0)) return '';
  const seconds = Math.ceil((elapsedMs * (1 - share)) / share / 1_000);
  return `, ${seconds < 120 ? `${seconds} s` : `${Math.ceil(seconds / 60)} min`} left`;
}
