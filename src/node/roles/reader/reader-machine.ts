import { setup } from 'xstate';
import type { PhaseWait } from '../workers.ts';

/** The work behind a worker of the reader: one batch of inquiries. The machine decides the order. */
export interface ReaderWork extends PhaseWait {
  readonly readGraceMs: number;
  /** Sends the queries. `DIVIDED` or `SETTLED` follows. */
  ask(): void;
  /** Reports the findings. */
  report(): void;
}

export type ReaderEvent =
  | { type: 'READ' }
  /** A majority has answered every inquiry, and some answers disagree. */
  | { type: 'DIVIDED' }
  /** Every inquiry has its finding. */
  | { type: 'SETTLED' };

/**
 * One worker of the reader. It drives one batch of inquiries at a time. When a majority disagrees, it waits
 * briefly for the other members, because finishing the register by a round would compete with its writer.
 */
export const readerMachine = setup({
  types: {
    context: {} as { readonly worker: { readonly work: ReaderWork } },
    events: {} as ReaderEvent,
    input: {} as { readonly worker: { readonly work: ReaderWork } },
  },
  guards: { mayBeLate: ({ context }) => !context.worker.work.shouldGiveUp },
  actions: {
    ask: ({ context }) => context.worker.work.ask(),
    sendSentinel: ({ context }) => context.worker.work.sendSentinel(),
    report: ({ context }) => context.worker.work.report(),
  },
  delays: {
    pause: ({ context }) => context.worker.work.pauseMs,
    readGrace: ({ context }) => context.worker.work.readGraceMs,
  },
}).createMachine({
  id: 'reader',
  context: ({ input }) => input,
  initial: 'idle',
  states: {
    idle: { on: { READ: { target: 'asking', actions: 'ask' } } },
    asking: {
      description: 'Waits for a majority to answer.',
      on: { SETTLED: { target: 'idle', actions: 'report' }, DIVIDED: 'lingering' },
      after: {
        pause: [
          { guard: 'mayBeLate', target: 'asking', reenter: true, actions: 'sendSentinel' },
          { target: 'idle', actions: 'report' },
        ],
      },
    },
    lingering: {
      description: 'A majority answered and disagrees. The other members may settle it.',
      on: { SETTLED: { target: 'idle', actions: 'report' } },
      after: { readGrace: { target: 'idle', actions: 'report' } },
    },
  },
});
