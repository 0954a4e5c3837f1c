import { type AnyActorLogic, enqueueActions, setup } from 'xstate';
import type { Emit, MemberState } from '../../common/events.ts';
import type { Child } from './child.ts';

export interface MemberInput {
  readonly emit: Emit;
  readonly drainTimeoutMs: number;
  /** The machines of the acceptor, of leadership, and of changes of members. */
  readonly children: readonly Child[];
}

export type MemberMachineEvent =
  /** Enough members have admitted this one: a majority that includes it, or more while its store is new. */
  | { type: 'ADMITTED' }
  /** The proposer or the reader needs one more worker. */
  | { type: 'SPAWN'; child: Child }
  /** The member was asked to stop. */
  | { type: 'DRAIN' }
  /** No request is under way any more. */
  | { type: 'DRAINED' }
  /** The store has entered another epoch, for which a new member starts unless this one is draining. */
  | { type: 'MOVED' }
  /** The store failed, other members refused this one, or an invariant broke. */
  | { type: 'FAILED'; reason: string };

/**
 * The life cycle of a member, and the parent of its other machines. They start and stop with it. The member
 * answers clients while it serves, and other members in every state except the last two.
 */
export const memberMachine = setup({
  types: {
    context: {} as MemberInput,
    events: {} as MemberMachineEvent,
    input: {} as MemberInput,
  },
  actions: {
    emitState: ({ context, event }, { state }: { state: MemberState }) =>
      context.emit(event.type === 'FAILED' ? { type: 'state', state, reason: event.reason } : { type: 'state', state }),
    spawnChildren: enqueueActions(({ context, event, enqueue }) => {
      // XState's types accept only children that the setup names.
      const spawn = enqueue.spawnChild as (logic: AnyActorLogic, options: object) => void;
      const children = event.type === 'SPAWN' ? [event.child] : context.children;
      for (const { id, logic, input } of children) spawn(logic, { id, systemId: id, input });
    }),
  },
  delays: { drainTimeout: ({ context }) => context.drainTimeoutMs },
}).createMachine({
  id: 'member',
  context: ({ input }) => input,
  entry: 'spawnChildren',
  initial: 'joining',
  on: { FAILED: '.failed', SPAWN: { actions: 'spawnChildren' } },
  states: {
    joining: {
      description: 'The store is open. The member waits until enough others have admitted it.',
      entry: { type: 'emitState', params: { state: 'joining' } },
      on: { ADMITTED: 'serving', DRAIN: 'draining', MOVED: 'moved' },
    },
    serving: {
      entry: { type: 'emitState', params: { state: 'serving' } },
      on: { DRAIN: 'draining', MOVED: 'moved' },
    },
    draining: {
      description: 'Takes no new requests, and finishes those under way.',
      entry: { type: 'emitState', params: { state: 'draining' } },
      on: { DRAINED: 'stopped', MOVED: 'stopped' },
      after: { drainTimeout: 'stopped' },
    },
    stopped: { type: 'final', entry: { type: 'emitState', params: { state: 'stopped' } } },
    moved: { description: 'The member continues in another epoch.', type: 'final' },
    failed: {
      description: 'The member no longer answers.',
      type: 'final',
      entry: { type: 'emitState', params: { state: 'failed' } },
    },
  },
});
