import { setup } from 'xstate';

export type LeadershipState =
  'joining' | 'following' | 'actingLeader' | 'leading' | 'cutOff' | 'standingAside' | 'handingOver' | 'left';

/** The states in which a member subscribes to the clients' writes. */
export const TAKING_WRITES: ReadonlySet<LeadershipState> = new Set(['actingLeader', 'leading', 'handingOver']);

export interface LeadershipInput {
  /** Whether this member is the home, which is first in the succession. */
  readonly isHome: boolean;
  readonly onEnter: (state: LeadershipState) => void;
}

export type LeadershipEvent =
  /** This member serves. */
  | { type: 'SERVING' }
  /** No member ahead in the succession takes the writes. */
  | { type: 'AHEAD_GONE' }
  /** A member ahead in the succession takes the writes again. */
  | { type: 'AHEAD_BACK' }
  /** This member cannot serve, and another member takes the writes. */
  | { type: 'CUT_OFF' }
  /** This member copies from a later epoch, or is a returning home that would be slower than its acting leader. */
  | { type: 'STAND_ASIDE' }
  /** The reason to leave the writes to others has passed. */
  | { type: 'NEEDED' }
  /** This member is about to stop, and waits for another one to take the writes. */
  | { type: 'HAND_OVER' }
  /** Another member has said that it takes the writes. */
  | { type: 'WRITES_TAKEN' }
  /** This member leaves the writes to others for good. */
  | { type: 'LEAVING' };

/** The longest that a member waits for another one to take the writes before it stops. */
const HAND_OVER_TIMEOUT_MS = 600;

const TAKE_PART = [{ guard: 'isHome', target: 'leading' }, { target: 'following' }] as const;

const enter = (state: LeadershipState) => ({ type: 'enter', params: { state } }) as const;

/**
 * Decides whether this member takes the clients' writes. For speed, only one member should. Two of them are
 * safe: they are two competing proposers, and round 0 belongs to the home alone.
 */
export const leadershipMachine = setup({
  types: {
    context: {} as LeadershipInput,
    events: {} as LeadershipEvent,
    input: {} as LeadershipInput,
  },
  guards: { isHome: ({ context }) => context.isHome },
  actions: { enter: ({ context }, { state }: { state: LeadershipState }) => context.onEnter(state) },
  delays: { handOverTimeout: HAND_OVER_TIMEOUT_MS },
}).createMachine({
  id: 'leadership',
  context: ({ input }) => input,
  initial: 'joining',
  on: { LEAVING: '.left' },
  states: {
    joining: {
      description: 'The member does not serve yet.',
      on: { SERVING: [...TAKE_PART], STAND_ASIDE: 'standingAside' },
    },
    following: {
      description: 'A member ahead in the succession takes the writes.',
      entry: enter('following'),
      on: { AHEAD_GONE: 'actingLeader', CUT_OFF: 'cutOff', STAND_ASIDE: 'standingAside' },
    },
    actingLeader: {
      description: 'No member ahead takes the writes, so this one does.',
      entry: enter('actingLeader'),
      on: { AHEAD_BACK: 'following', CUT_OFF: 'cutOff', STAND_ASIDE: 'standingAside', HAND_OVER: 'handingOver' },
    },
    leading: {
      description: 'The home takes the writes.',
      entry: enter('leading'),
      on: { CUT_OFF: 'cutOff', STAND_ASIDE: 'standingAside', HAND_OVER: 'handingOver' },
    },
    cutOff: {
      description: 'The member cannot serve, and leaves all requests to members that can.',
      entry: enter('cutOff'),
      on: { NEEDED: [...TAKE_PART], STAND_ASIDE: 'standingAside' },
    },
    standingAside: {
      description: 'The member is behind or on a slow link, and leaves the writes to the others.',
      entry: enter('standingAside'),
      on: { NEEDED: [...TAKE_PART] },
    },
    handingOver: {
      description: 'The member is about to stop. It takes the writes until another member does.',
      entry: enter('handingOver'),
      on: { WRITES_TAKEN: 'left' },
      after: { handOverTimeout: 'left' },
    },
    left: { description: 'The member has left the writes to others.', entry: enter('left') },
  },
});
