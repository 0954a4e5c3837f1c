import type { Answered } from '../../../common/contract/outcomes.ts';
import { after, type OnFailure } from '../../../common/timing/timers.ts';

/** The time for which losses are gathered in one line of the log. */
const GATHER_MS = 1_000;

interface Loss {
  count: number;
  readonly unit: 'write' | 'write request';
  /** The reason of the first. */
  readonly reason: string;
}

/** Reports the writes that fail with nobody to tell, because they have no reply subject. */
export class LostWrites {
  readonly #report: OnFailure;
  /** By the code of the refusal, or by the reason for whole messages. */
  readonly #losses = new Map<number | string | undefined, Loss>();
  #total = 0;
  #cancelReport: (() => void) | undefined;

  /** @param report receives an error whose message has the count and the reason. */
  constructor(report: OnFailure) {
    this.#report = report;
  }

  /** Counts the failures among the outcomes of a message. */
  addResults(results: readonly Answered[]): void {
    for (const result of results) {
      const { outcome, code } = result;
      if (outcome !== 'won' && outcome !== 'lost') this.#add(code, 'write', () => reasonOf(result));
    }
  }

  /** Counts a message that was not parsed. */
  addMessage(reason: string): void {
    this.#add(reason, 'write request', () => reason);
  }

  flush(): void {
    this.#cancelReport?.();
    this.#cancelReport = undefined;
    for (const { count, unit, reason } of this.#losses.values()) {
      // The total also keeps a log from taking the line for a repetition.
      this.#total += count;
      const what = `${count} ${unit}${count > 1 ? 's' : ''} without a reply subject (${this.#total} so far)`;
      this.#report(new Error(`Dropped ${what}. ${count > 1 && unit === 'write' ? 'The first: ' : ''}${reason}`));
    }
    this.#losses.clear();
  }

  #add(key: number | string | undefined, unit: Loss['unit'], reason: () => string): void {
    const loss = this.#losses.get(key) ?? { count: 0, unit, reason: reason() };
    loss.count += 1;
    this.#losses.set(key, loss);
    this.#cancelReport ??= after(GATHER_MS, () => this.flush(), this.#report);
  }
}

/** The result of a frame's entry has its sentence as a body. */
function reasonOf({
  outcome,
  error,
  body,
}: Answered & { readonly error?: string; readonly body?: Uint8Array }): string {
  return error ?? (body === undefined ? `The outcome is ${outcome}.` : new TextDecoder().decode(body));
}
