import { setup } from 'xstate';

/** The work behind a worker of the proposer: one batch of proposals. The machine decides the order. */
export interface ProposerWork {
  readonly phaseTimeoutMs: number;
  /** Whether the batch is an opening, which needs no phase 1: in round 0, or at a floor. */
  readonly isOpening: boolean;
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
 * One worker of the proposer. It drives one batch at a time through the phases of Paxos Made Simple §2.2. An
 * opening starts in `accepting`.
 *
 * A round without a majority in time ends undecided; the proposer starts a new one. The batch counts the
 * votes itself, so a phase takes one step instead of one for each member. The rounds of one proposal are the second
 * chart of docs/internals/STATE-CHARTS.md.
 */
export const proposerMachine = setup({
  types: {
    context: {} as { readonly worker: { readonly work: ProposerWork } },
    events: {} as ProposerEvent,
    input: {} as { readonly worker: { readonly work: ProposerWork } },
  },
  guards: {
    isOpening: ({ context }) => context.worker.work.isOpening,
    isBound: ({ context }) => context.worker.work.isBound,
  },
  actions: {
    prepare: ({ context }) => context.worker.work.prepare(),
    accept: ({ context }) => context.worker.work.accept(),
    report: ({ context }) => context.worker.work.report(),
  },
  delays: { phaseTimeout: ({ context }) => context.worker.work.phaseTimeoutMs },
}).createMachine({
  id: 'proposer',
  context: ({ input }) => input,
  initial: 'idle',
  states: {
    idle: {
      on: {
        PROPOSE: [{ guard: 'isOpening', target: 'accepting' }, { target: 'preparing' }],
      },
    },
    preparing: {
      description: 'Phase 1: collects promises from a majority.',
      entry: 'prepare',
      on: {
        PROMISED: [
          { guard: 'isBound', target: 'accepting' },
          { target: 'idle', actions: 'report' },
        ],
      },
      after: {
        phaseTimeout: [
          { guard: 'isBound', target: 'accepting' },
          { target: 'idle', actions: 'report' },
        ],
      },
    },
    accepting: {
      description: 'Phase 2: collects accepts from a majority, in round 0 one that contains the home.',
      entry: 'accept',
      on: { ACCEPTED: { target: 'idle', actions: 'report' } },
      after: { phaseTimeout: { target: 'idle', actions: 'report' } },
    },
  },
});
