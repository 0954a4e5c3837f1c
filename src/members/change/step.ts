import { runbookOf } from '../../contract/runbook.ts';
import type { MemberContext } from '../../core/context.ts';
import { GoneError } from '../../follow/source.ts';
import { RETRY_DELAY_MS, type ReconfigurationEvent } from './reconfiguration-machine.ts';

/** One step of a change of members. */
export interface Step {
  /** Whether the machine has gone on without it, or the member has stopped. */
  readonly isOver: boolean;
  /** Says what the step waits for, in words that follow "This member". It is logged if the change takes long. */
  waitsFor(what: string): void;
  /** Resolves after the pause between two attempts. */
  pause(): Promise<void>;
}

/** A change that takes this long is logged, and again at the interval. */
const REPORT_AFTER_MS = 1_000;
const REPORT_INTERVAL_MS = 10_000;

/** Runs one step of a change of members at a time, and logs what a long change waits for. */
export class Steps {
  readonly #context: Pick<MemberContext, 'clock' | 'emit' | 'fail'>;
  readonly #send: (event: ReconfigurationEvent) => void;
  #current: { isOver: boolean } = { isOver: true };
  #what = '';
  /** The time of the next report. Undefined before the first step. */
  #reportMs: number | undefined;
  #isStopped = false;

  constructor(context: Pick<MemberContext, 'clock' | 'emit' | 'fail'>, send: (event: ReconfigurationEvent) => void) {
    this.#context = context;
    this.#send = send;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  stop(): void {
    this.#isStopped = true;
    this.#current.isOver = true;
  }

  /** Ends the present step, and begins another. Its result goes to the machine, or `FAILED` if a peer is gone. */
  run(work: (step: Step) => Promise<ReconfigurationEvent['type'] | undefined>): void {
    const { clock, fail } = this.#context;
    if (this.#isStopped) return;
    this.#current.isOver = true;
    this.#reportMs ??= clock.now() + REPORT_AFTER_MS;
    const step = {
      isOver: false,
      waitsFor: (what: string) => {
        if (!step.isOver) this.#what = what;
      },
      pause: () => new Promise<void>((resolve) => clock.setTimeout(resolve, RETRY_DELAY_MS)),
    };
    this.#current = step;
    const finish = (type?: ReconfigurationEvent['type']) => {
      if (type === undefined || step.isOver) return;
      step.isOver = true;
      this.#send({ type });
    };
    work(step).then(finish, (cause: unknown) => {
      if (cause instanceof GoneError) finish('FAILED');
      else if (!this.#isStopped) fail(cause);
    });
  }

  /** Logs what the present step waits for, if that is due. */
  reportIfLate(): void {
    const nowMs = this.#context.clock.now();
    if (this.#current.isOver || this.#reportMs === undefined || nowMs < this.#reportMs) return;
    this.#reportMs = nowMs + REPORT_INTERVAL_MS;
    this.report(`The members are changing. This member ${this.#what}, and does not vote until then.`);
  }

  report(what: string): void {
    this.#context.emit({ type: 'trouble', what, runbook: runbookOf('slow-change') });
  }
}
