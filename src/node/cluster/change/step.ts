import { fromPromise } from 'xstate';
import { Lifetime } from '../../../common/timing/lifetime.ts';
import type { MemberContext } from '../../roles/context.ts';
import type { WaitLog } from './wait-log.ts';

/** The pause before a step is repeated, and between the heartbeats of a sealed member. */
export const RETRY_DELAY_MS = 100;

/** One step of a change of members. */
export interface Step {
  /** Aborts when the machine leaves the step's state, or the member ends. The step's result is ignored then. */
  readonly signal: AbortSignal;
  /** See `WaitLog.waitsFor`. It does nothing once the signal has aborted. */
  waitsFor(what: string): void;
  /** Resolves after the pause between two attempts, or as soon as the signal has aborted. */
  pause(): Promise<void>;
}

export interface StepInput {
  readonly member: Pick<MemberContext, 'clock' | 'fail' | 'lifetime' | 'reach'>;
  readonly waitLog: Pick<WaitLog, 'waitsFor'>;
}

/** Creates the actor that a state invokes for its step. A step that throws stops the member. */
export function fromStep<Input extends StepInput, Output>(run: (input: Input, step: Step) => Promise<Output>) {
  return fromPromise<Output, Input>(({ input, signal }) => {
    const { member, waitLog } = input;
    const pauses = new Lifetime(member.clock, member.fail);
    signal.addEventListener('abort', () => pauses.end());
    const step: Step = {
      signal,
      waitsFor: (what) => signal.aborted || waitLog.waitsFor(what),
      pause: () => pauses.sleep(RETRY_DELAY_MS),
    };
    // Not `onError`: XState drops the error of a cancelled actor, and that may be the failure of the store.
    return new Promise((resolve) => member.lifetime.run(run(input, step).then(resolve)));
  });
}
