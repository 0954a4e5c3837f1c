import { setup } from 'xstate';
import type { PhaseWait } from '../workers.ts';

/** The work behind a worker of the proposer: one batch of proposals. The machine decides the order. */
export interface ProposerWork extends PhaseWait {
  /** Whether the batch is a fast accept, which needs no phase 1: in round 0, or at a floor. */
  readonly isFastPath: boolean;
  /** Sends the prepares. `PROMISED` follows once phase 1 is over. */
  prepare(): void;
  /** Whether phase 1 found a proposal to send for any register. */
  readonly isBound: boolean;
  /** Sends the accepts. `ACCEPTED` follows once phase 2 is over. */
  accept(): void;
  /** Reports the outcomes of the batch. */
  report(): void;
}

export type ProposerEvent =
  | { type: 'PROPOSE' }
  /** Phase 1 is over: every round is bound to a proposal, or settled. */
  | { type: 'PROMISED' }
  /** Phase 2 is over: every round is settled. */
  | { type: 'ACCEPTED' };

/**
 * One worker of the proposer. It drives one batch at a time through the phases of Paxos Made Simple §2.2. A
 * fast accept starts in `accepting`.
 *
 * A phase waits for as long as its votes may still come. If they are lost, its rounds end undecided, and the proposer
 * starts new ones. The batch counts the votes itself, so a phase takes one step instead of one for each member. The
 * rounds of one proposal are the second chart of src/node/STATE-CHARTS.md.
 */
export const proposerMachine = setup({
  types: {
    context: {} as { readonly worker: { readonly work: ProposerWork } },
    events: {} as ProposerEvent,
    input: {} as { readonly worker: { readonly work: ProposerWork } },
  },
  guards: {
    isFastPath: ({ context }) => context.worker.work.isFastPath,
    isBound: ({ context }) => context.worker.work.isBound,
    mayBeLate: ({ context }) => !context.worker.work.shouldGiveUp,
  },
  actions: {
    prepare: ({ context }) => context.worker.work.prepare(),
    accept: ({ context }) => context.worker.work.accept(),
    sendSentinel: ({ context }) => context.worker.work.sendSentinel(),
    report: ({ context }) => context.worker.work.report(),
  },
  delays: { pause: ({ context }) => context.worker.work.pauseMs },
}).createMachine({
  id: 'proposer',
  context: ({ input }) => input,
  initial: 'idle',
  states: {
    idle: {
      on: {
        PROPOSE: [
          { guard: 'isFastPath', target: 'accepting', actions: 'accept' },
          { target: 'preparing', actions: 'prepare' },
        ],
      },
    },
    preparing: {
      description: 'Phase 1: collects promises from a majority.',
      on: {
        PROMISED: [
          { guard: 'isBound', target: 'accepting', actions: 'accept' },
          { target: 'idle', actions: 'report' },
        ],
      },
      after: {
        pause: [
          { guard: 'mayBeLate', target: 'preparing', reenter: true, actions: 'sendSentinel' },
          { guard: 'isBound', target: 'accepting', actions: 'accept' },
          { target: 'idle', actions: 'report' },
        ],
      },
    },
    accepting: {
      description: 'Phase 2: collects accepts from a majority, in round 0 one that contains the home.',
      on: { ACCEPTED: { target: 'idle', actions: 'report' } },
      after: {
        pause: [
          { guard: 'mayBeLate', target: 'accepting', reenter: true, actions: 'sendSentinel' },
          { target: 'idle', actions: 'report' },
        ],
      },
    },
  },
});
