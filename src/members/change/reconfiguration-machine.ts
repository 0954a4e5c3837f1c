import { setup } from 'xstate';

/** The steps of a change of members. The machine decides the order, and each step ends the one before it. */
export interface ReconfigurationWork {
  /** How long a sealed member waits for others to end the epoch before it does so itself. */
  readonly patienceMs: number;
  /** Whether the store has a vote in its epoch. */
  readonly isVoter: boolean;
  /** Whether this member knows who the next members are. */
  readonly isChosen: boolean;
  /** Seals a majority. `MAJORITY_SEALED` or `FAILED` follows. */
  seal(): void;
  /** Finds the carryover of the best majority. `COLLECTED`, `LEFT_OUT`, `LAGGING` or `FAILED` follows. */
  collect(): void;
  /** Waits while a sealed member copies what it lacks. `MAJORITY_SEALED` follows. */
  awaitLaggard(): void;
  /** Gets the carryover and the next members decided. `CHOSEN` or `FAILED` follows. */
  choose(): void;
  /** Gives up the present attempt to end the epoch. */
  giveWay(): void;
  /** Saves the carryover, if the seal of this store counted. `READY` follows then. */
  takeOver(): void;
  /** Copies from a member of a later epoch. `READY` follows, or `FAILED` if none of them answers. */
  copy(): void;
  /** Moves the store into the epoch, which ends this member. */
  enter(): void;
}

export type ReconfigurationEvent =
  /** Another member has sealed this member's store. */
  | { type: 'SEALED' }
  /** An operator wants other members. */
  | { type: 'CHANGE' }
  | { type: 'MAJORITY_SEALED' }
  /** A sealed member lags, is slow or does not answer, and the other seals are enough. */
  | { type: 'LEFT_OUT' }
  /** A sealed member lags, and its seal is needed. */
  | { type: 'LAGGING' }
  | { type: 'COLLECTED' }
  /** This member is slow to end the epoch, and another one is further and has just made progress. */
  | { type: 'OVERTAKEN' }
  /** The members of the next epoch are chosen. */
  | { type: 'CHOSEN' }
  /** A member votes in a later epoch that names this store. */
  | { type: 'LATER_EPOCH' }
  /** The store holds everything that its new epoch begins with. */
  | { type: 'READY' }
  /** The members that the step needs do not answer. */
  | { type: 'FAILED' };

/** The pause before a step is repeated, and between the hellos of a sealed member. */
export const RETRY_DELAY_MS = 100;

const MOVE_ON = { CHOSEN: 'takingOver', LATER_EPOCH: 'copying' } as const;

/**
 * Moves a member from one epoch to the next: seal, collect, choose, enter. Any member may end the epoch. If it dies,
 * another one takes over after a timeout. The register of the epoch decides on one outcome for all.
 */
export const reconfigurationMachine = setup({
  types: {
    context: {} as { readonly work: ReconfigurationWork },
    events: {} as ReconfigurationEvent,
    input: {} as { readonly work: ReconfigurationWork },
  },
  guards: {
    isVoter: ({ context }) => context.work.isVoter,
    isChosen: ({ context }) => context.work.isChosen,
  },
  actions: {
    seal: ({ context }) => context.work.seal(),
    collect: ({ context }) => context.work.collect(),
    awaitLaggard: ({ context }) => context.work.awaitLaggard(),
    choose: ({ context }) => context.work.choose(),
    giveWay: ({ context }) => context.work.giveWay(),
    takeOver: ({ context }) => context.work.takeOver(),
    copy: ({ context }) => context.work.copy(),
    enter: ({ context }) => context.work.enter(),
  },
  delays: { patience: ({ context }) => context.work.patienceMs, pause: RETRY_DELAY_MS },
}).createMachine({
  id: 'reconfiguration',
  context: ({ input }) => input,
  initial: 'settled',
  states: {
    settled: {
      description: 'The member votes in its epoch, or follows the members without a vote.',
      on: { SEALED: 'sealed', CHANGE: 'endingEpoch', ...MOVE_ON },
    },
    sealed: {
      description: 'The store is sealed, so the member votes only on who the next members are.',
      on: { CHANGE: 'endingEpoch', OVERTAKEN: { target: 'sealed', reenter: true }, ...MOVE_ON },
      after: { patience: 'endingEpoch' },
    },
    endingEpoch: {
      initial: 'sealing',
      on: { OVERTAKEN: { target: 'sealed', actions: 'giveWay' }, ...MOVE_ON },
      states: {
        sealing: { entry: 'seal', on: { MAJORITY_SEALED: 'collecting', FAILED: 'pausing' } },
        collecting: {
          description: 'Compares the journals of the majority that is closest together.',
          entry: 'collect',
          on: {
            COLLECTED: 'choosing',
            LEFT_OUT: { target: 'collecting', reenter: true },
            LAGGING: 'awaitingLaggard',
            FAILED: 'pausing',
          },
        },
        awaitingLaggard: {
          description: 'A member copies the decisions that it lacks, so that they need not be carried over.',
          entry: 'awaitLaggard',
          on: { MAJORITY_SEALED: 'collecting' },
        },
        choosing: { entry: 'choose', on: { FAILED: 'pausing' } },
        pausing: { after: { pause: 'sealing' } },
      },
    },
    takingOver: {
      description: 'A store whose seal counted saves the carryover. Any other waits for a member of the next epoch.',
      entry: 'takeOver',
      on: { READY: 'entering', LATER_EPOCH: 'copying' },
    },
    copying: {
      description: 'Copies what it missed from a member of the later epoch, and from another if that one fails.',
      entry: 'copy',
      on: {
        READY: 'entering',
        FAILED: [
          { guard: 'isChosen', target: 'takingOver' },
          { guard: 'isVoter', target: 'endingEpoch' },
          { target: 'settled' },
        ],
      },
    },
    entering: { description: 'One commit moves the store into the epoch. A new member takes it over.', entry: 'enter' },
  },
});
