import { setup } from 'xstate';

/** The work behind the acceptor's machine. The machine decides the order. */
export interface AcceptorWork {
  readonly lingerMs: number;
  /** Takes the next batch from the inbox, applies the rules, and saves the changes in one commit. `SAVED` follows. */
  applyAndSave(): void;
  reply(): void;
  /** Whether a member waits for a reply, or any message is queued at all. */
  readonly hasUrgentJobs: boolean;
  readonly hasJobs: boolean;
  fallSilent(cause: unknown): void;
}

export type AcceptorEvent =
  /** A message arrived, and a member waits for the reply. */
  | { type: 'URGENT' }
  /** A message arrived that can wait: a decision, or a fast accept that other members answer first. */
  | { type: 'DEFERRABLE' }
  /** The changes of the batch are on disk, or it has none. */
  | { type: 'SAVED' }
  /** A load or a save failed, or an invariant of the protocol broke. */
  | { type: 'FAILED'; cause: unknown };

/**
 * The acceptor of one member. It handles one batch at a time: load, decide, save, and only then reply. The
 * next batch gathers meanwhile. After a failure it never replies again.
 *
 * A batch takes two transitions and changes no context. Every write passes through here on every member, and
 * one XState transition costs as much as handling many registers.
 *
 * These are the states of a group commit. The states of Paxos for one register are the first chart of
 * src/node/STATE-CHARTS.md.
 */
export const acceptorMachine = setup({
  types: {
    context: {} as { readonly work: AcceptorWork },
    events: {} as AcceptorEvent,
    input: {} as { readonly work: AcceptorWork },
  },
  guards: {
    hasUrgentJobs: ({ context }) => context.work.hasUrgentJobs,
    hasJobs: ({ context }) => context.work.hasJobs,
  },
  actions: {
    applyAndSave: ({ context }) => context.work.applyAndSave(),
    reply: ({ context }) => context.work.reply(),
    fallSilent: ({ context, event }) => context.work.fallSilent(event.type === 'FAILED' ? event.cause : undefined),
  },
  delays: { linger: ({ context }) => context.work.lingerMs },
}).createMachine({
  id: 'acceptor',
  context: ({ input }) => input,
  initial: 'idle',
  on: { FAILED: '.failed' },
  states: {
    idle: { on: { URGENT: 'saving', DEFERRABLE: 'lingering' } },
    lingering: {
      description: 'No member waits for a reply yet, so the batch waits for more messages to share its commit.',
      on: { URGENT: 'saving' },
      after: { linger: 'saving' },
    },
    saving: {
      description: 'Applies the rules of Paxos, and saves the changes. No reply is sent before they are on disk.',
      entry: 'applyAndSave',
      on: {
        SAVED: [
          { guard: 'hasUrgentJobs', target: 'saving', reenter: true, actions: 'reply' },
          { guard: 'hasJobs', target: 'lingering', actions: 'reply' },
          { target: 'idle', actions: 'reply' },
        ],
      },
    },
    failed: {
      description: 'The content of the disk is unknown, or an invariant broke. The acceptor never replies again.',
      entry: 'fallSilent',
    },
  },
});
