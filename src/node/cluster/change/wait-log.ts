import { runbookOf } from '../../../common/contract/runbook.ts';
import type { MemberContext } from '../../roles/context.ts';

/** A change that takes this long is logged, and again at the interval. */
const REPORT_AFTER_MS = 1_000;
const REPORT_INTERVAL_MS = 10_000;

/** Logs what a long change of members waits for. */
export class WaitLog {
  readonly #context: Pick<MemberContext, 'clock' | 'emit'>;
  /** Undefined while the member takes no step of a change. */
  #what: string | undefined;
  /** The time of the next report. Undefined before the first step. */
  #reportMs: number | undefined;

  constructor(context: Pick<MemberContext, 'clock' | 'emit'>) {
    this.#context = context;
  }

  /** Records what the change waits for, in words that follow "This member". */
  waitsFor(what: string): void {
    this.#what = what;
    this.#reportMs ??= this.#context.clock.now() + REPORT_AFTER_MS;
  }

  clear(): void {
    this.#what = undefined;
  }

  reportIfLate(): void {
    const nowMs = this.#context.clock.now();
    if (this.#what === undefined || this.#reportMs === undefined || nowMs < this.#reportMs) return;
    this.#reportMs = nowMs + REPORT_INTERVAL_MS;
    this.report(`The members are changing. This member ${this.#what}, and does not vote until then.`);
  }

  report(what: string): void {
    this.#context.emit({ type: 'trouble', what, runbook: runbookOf('slow-change') });
  }
}
