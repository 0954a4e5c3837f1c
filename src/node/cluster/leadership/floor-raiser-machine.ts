import { setup } from 'xstate';

/** The work of raising the floor. The machine decides the order. */
export interface FloorRaiserWork {
  /** The random time that an outbid member waits, so that two leaders do not keep outbidding each other. */
  readonly pauseMs: number;
  /** Starts to ask the members for their floors. `DUE` follows once this member should raise them. */
  watch(): void;
  /** Asks the members to raise their floors to a new ballot, and reads their journals. `READ` or `OUTBID` follows. */
  raise(): void;
  /** Lets the proposer fast-propose registers at that ballot. */
  startFastPath(): void;
  /** Gives the ballot up. */
  abandon(): void;
}

export type FloorRaiserEvent =
  /** This member takes the clients' writes. */
  | { type: 'LEADING' }
  /** This member takes them no more. */
  | { type: 'RELIEVED' }
  /** A majority answers, and the home has been away for long enough or has lost its round 0 to a floor. */
  | { type: 'DUE' }
  /** A majority has promised the ballot, and this member has read their journals. */
  | { type: 'READ' }
  /** A member has a higher floor. */
  | { type: 'OUTBID' };

/**
 * Regains one round trip for the leader, by running phase 1 once for all registers: see `protocol/floor.ts`.
 * Writes go on with both phases in every state but `fastPath`, and no member loses its vote.
 */
export const floorRaiserMachine = setup({
  types: {
    context: {} as { readonly work: FloorRaiserWork },
    events: {} as FloorRaiserEvent,
    input: {} as { readonly work: FloorRaiserWork },
  },
  actions: {
    watch: ({ context }) => context.work.watch(),
    raise: ({ context }) => context.work.raise(),
    startFastPath: ({ context }) => context.work.startFastPath(),
    abandon: ({ context }) => context.work.abandon(),
  },
  delays: { pause: ({ context }) => context.work.pauseMs },
}).createMachine({
  id: 'floorRaiser',
  context: ({ input }) => input,
  initial: 'idle',
  on: { RELIEVED: { target: '.idle', actions: 'abandon' } },
  states: {
    idle: {
      description: 'Another member takes the writes.',
      on: { LEADING: { target: 'watching', actions: 'watch' } },
    },
    watching: {
      description: 'The home fast-proposes in round 0 until it hears of a floor. An acting leader waits for the home.',
      on: { DUE: 'raising' },
    },
    raising: {
      description: 'Phase 1 for all registers: raises the floor of a majority, and reads their journals.',
      entry: 'raise',
      on: { READ: 'fastPath', OUTBID: { target: 'pausing', actions: 'abandon' } },
    },
    fastPath: {
      description: 'Fast-proposes registers at the floor, in one round trip.',
      entry: 'startFastPath',
      on: { OUTBID: { target: 'pausing', actions: 'abandon' } },
    },
    pausing: {
      description: 'Waits for a random time before the next attempt.',
      after: { pause: 'watching' },
    },
  },
});
