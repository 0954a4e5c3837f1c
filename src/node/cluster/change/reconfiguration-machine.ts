import { setup } from 'xstate';
import type { Choice, Epoch } from '../../../protocol/epochs.ts';
import type { Collected, Coordinator, Sealing } from './coordinator.ts';
import { fromStep, RETRY_DELAY_MS, type Step, type StepInput } from './step.ts';

/** An epoch that the store is ready to enter, and how it was chosen if this member knows. */
export interface Destination {
  readonly epoch: Epoch;
  readonly choice?: Choice | undefined;
}

/** The steps that follow those of the coordinator, and the facts that the machine asks for. */
export interface ReconfigurationWork {
  /** How long a sealed member waits for others to end the epoch before it does so itself. */
  readonly patienceMs: number;
  /** Whether the store has a vote in its epoch. */
  readonly isVoter: boolean;
  /** Whether this member knows who the next members are. */
  readonly isChosen: boolean;
  /** Gets the transferred state and the next members decided. Sends `CHOSEN` before it resolves, unless it timed out. */
  choose(step: Step): Promise<void>;
  /** Saves the transferred state. Returns undefined if this store may not enter the epoch that way. */
  saveTransferredState(step: Step): Promise<Destination | undefined>;
  /** Copies from a member of a later epoch. Returns undefined if none of them answers. */
  copy(step: Step): Promise<Destination | undefined>;
  /** Moves the store into the epoch, which ends this member. Nothing cancels it. */
  enter(destination: Destination): void;
}

interface ReconfigurationInput extends StepInput {
  readonly coordinator: Pick<Coordinator, 'seal' | 'collect' | 'awaitLaggard'>;
  readonly work: ReconfigurationWork;
}

export type ReconfigurationEvent =
  /** Another member has sealed this member's store. */
  | { type: 'SEALED' }
  /** An operator wants other members. */
  | { type: 'CHANGE' }
  /** This member is slow to end the epoch, and another one is further and has just made progress. */
  | { type: 'OVERTAKEN' }
  /** The members of the next epoch are chosen. */
  | { type: 'CHOSEN' }
  /** A member votes in a later epoch that names this store. */
  | { type: 'LATER_EPOCH' }
  /** This learner has other members to follow, still without a vote. */
  | { type: 'OTHER_MEMBERS'; epoch: Epoch };

const MOVE_ON = { CHOSEN: 'savingTransferredState', LATER_EPOCH: 'copying' } as const;

const input = ({ context }: { context: ReconfigurationInput }) => context;
const output = <Output>({ event }: { event: { output: Output } }) => event.output;
const returned = (params: Sealing | Collected) => ({ type: 'returned', params }) as const;

/**
 * Moves a member from one epoch to the next: seal, collect, choose, enter. Any member may end the epoch. If it dies,
 * another one begins again after a timeout. The register of the epoch decides on one outcome for all. Leaving a state
 * cancels the step that it has invoked.
 */
export const reconfigurationMachine = setup({
  types: {
    context: {} as ReconfigurationInput,
    events: {} as ReconfigurationEvent,
    input: {} as ReconfigurationInput,
  },
  actors: {
    seal: fromStep(({ coordinator }: ReconfigurationInput, step) => coordinator.seal(step)),
    collect: fromStep(({ coordinator }: ReconfigurationInput, step) => coordinator.collect(step)),
    awaitLaggard: fromStep(({ coordinator }: ReconfigurationInput, step) => coordinator.awaitLaggard(step)),
    choose: fromStep(({ work }: ReconfigurationInput, step) => work.choose(step)),
    saveTransferredState: fromStep(({ work }: ReconfigurationInput, step) => work.saveTransferredState(step)),
    copy: fromStep(({ work }: ReconfigurationInput, step) => work.copy(step)),
  },
  guards: {
    isVoter: ({ context }) => context.work.isVoter,
    isChosen: ({ context }) => context.work.isChosen,
    isReady: (_, destination: Destination | undefined) => destination !== undefined,
    returned: ({ event }, outcome: Sealing | Collected) => 'output' in event && event.output === outcome,
  },
  actions: {
    noteWait: ({ context }) => {
      context.member.reach?.('choosing: coordinator gives way');
      context.waitLog.waitsFor('waits for another member to end the epoch');
    },
    enter: ({ context }, destination: Destination | undefined) => destination && context.work.enter(destination),
  },
  delays: { patience: ({ context }) => context.work.patienceMs, pause: RETRY_DELAY_MS },
}).createMachine({
  id: 'reconfiguration',
  context: ({ input }) => input,
  initial: 'settled',
  on: {
    OTHER_MEMBERS: { target: '.entering', actions: { type: 'enter', params: ({ event }) => ({ epoch: event.epoch }) } },
  },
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
      on: { OVERTAKEN: { target: 'sealed', actions: 'noteWait' }, ...MOVE_ON },
      states: {
        sealing: {
          invoke: {
            src: 'seal',
            input,
            onDone: [{ guard: returned('MAJORITY_SEALED'), target: 'collecting' }, { target: 'pausing' }],
          },
        },
        collecting: {
          description: 'Compares the journals of the majority that is closest together.',
          invoke: {
            src: 'collect',
            input,
            onDone: [
              { guard: returned('COLLECTED'), target: 'choosing' },
              { guard: returned('LEFT_OUT'), target: 'collecting', reenter: true },
              { guard: returned('LAGGING'), target: 'awaitingLaggard' },
              { target: 'pausing' },
            ],
          },
        },
        awaitingLaggard: {
          description: 'A member copies the decisions that it lacks, so that they need not be carried over.',
          invoke: { src: 'awaitLaggard', input, onDone: 'collecting' },
        },
        choosing: {
          description: 'Proposes the next members. `CHOSEN` comes before the step is done, unless it times out.',
          invoke: { src: 'choose', input, onDone: 'pausing' },
        },
        pausing: { after: { pause: 'sealing' } },
      },
    },
    savingTransferredState: {
      description:
        'A store whose seal counted saves the transferred state. Any other waits for a member of the next epoch.',
      invoke: {
        src: 'saveTransferredState',
        input,
        onDone: {
          guard: { type: 'isReady', params: output },
          target: 'entering',
          actions: { type: 'enter', params: output },
        },
      },
      on: { LATER_EPOCH: 'copying' },
    },
    copying: {
      description: 'Copies what it missed from a member of the later epoch, and from another if that one fails.',
      invoke: {
        src: 'copy',
        input,
        onDone: [
          {
            guard: { type: 'isReady', params: output },
            target: 'entering',
            actions: { type: 'enter', params: output },
          },
          { guard: 'isChosen', target: 'savingTransferredState' },
          { guard: 'isVoter', target: 'endingEpoch' },
          { target: 'settled' },
        ],
      },
    },
    entering: { description: 'One commit moves the store into the epoch. The process then starts a new member on it.' },
  },
});
