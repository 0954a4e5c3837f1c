import { setup } from 'xstate';

/** The work behind the machine of a process. The machine decides the order. */
export interface ProcessWork {
  /** How long requests wait for the member of a new epoch to serve. */
  readonly joinTimeoutMs: number;
  /** Starts the member of the epoch that the store has entered. */
  startMember(): void;
  /** Passes the requests that waited to that member. */
  resumeRequests(): void;
  /** Answers the requests that waited, with `unknown` or a refusal. */
  giveUpRequests(): void;
  /** Makes the present member give up the clients' writes, or never take them. */
  handOver(): void;
  /** Drains the present member. */
  drain(): void;
}

export type ProcessEvent =
  /** The store has entered another epoch, and the member of the last one has ended. */
  | { type: 'MOVED' }
  /** The member of the present epoch no longer waits to be admitted. */
  | { type: 'JOINED' }
  /** The process is about to stop, and another member should take the writes first. */
  | { type: 'HAND_OVER' }
  | { type: 'DRAIN' }
  /** The member has stopped or failed, and no other one follows. */
  | { type: 'ENDED' };

/** The life of a process, which runs one member for each epoch. A request to stop applies to all later members too. */
export const processMachine = setup({
  types: {
    context: {} as { readonly work: ProcessWork },
    events: {} as ProcessEvent,
    input: {} as { readonly work: ProcessWork },
  },
  actions: {
    startMember: ({ context }) => context.work.startMember(),
    resumeRequests: ({ context }) => context.work.resumeRequests(),
    giveUpRequests: ({ context }) => context.work.giveUpRequests(),
    handOver: ({ context }) => context.work.handOver(),
    drain: ({ context }) => context.work.drain(),
  },
  delays: { joinTimeout: ({ context }) => context.work.joinTimeoutMs },
}).createMachine({
  id: 'process',
  context: ({ input }) => input,
  initial: 'inEpoch',
  on: { ENDED: '.ended' },
  states: {
    inEpoch: {
      description: 'Requests go to the member of the present epoch.',
      on: { MOVED: 'betweenEpochs', HAND_OVER: 'handingOver', DRAIN: 'draining' },
    },
    betweenEpochs: {
      description: 'Requests wait until the member of the new epoch serves.',
      entry: 'startMember',
      on: {
        JOINED: { target: 'inEpoch', actions: 'resumeRequests' },
        MOVED: { target: 'betweenEpochs', reenter: true },
        HAND_OVER: 'handingOver',
        DRAIN: 'draining',
      },
      after: { joinTimeout: { target: 'inEpoch', actions: 'giveUpRequests' } },
    },
    handingOver: {
      description: 'The member still votes and answers, and leaves the writes to the others in every epoch.',
      entry: 'handOver',
      on: {
        MOVED: { actions: ['startMember', 'handOver'] },
        JOINED: { actions: 'resumeRequests' },
        DRAIN: 'draining',
      },
    },
    draining: {
      description: 'No member serves again, even if the store enters another epoch.',
      entry: 'drain',
      on: { MOVED: { actions: ['startMember', 'drain'] } },
    },
    ended: { type: 'final', entry: 'giveUpRequests' },
  },
});
