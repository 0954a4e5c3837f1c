import {
  type Actor,
  type AnyActorLogic,
  type AnyActorRef,
  createActor,
  type EventObject,
  enqueueActions,
  setup,
} from 'xstate';
import type { Emit, MemberState } from '../events.ts';
import type { Clock, Ports, Random } from '../ports.ts';
import type { Credentials } from '../protocol/membership.ts';
import type { Settings } from '../settings.ts';

/** A machine that lives as long as its member. */
export class Child<Event extends EventObject = EventObject> {
  /** Its name in the member's actor system. */
  readonly id: string;
  readonly logic: AnyActorLogic;
  readonly input: unknown;
  #actor: { send(event: EventObject): unknown } | undefined;

  constructor(id: string, logic: AnyActorLogic, input: unknown) {
    this.id = id;
    this.logic = logic;
    this.input = input;
  }

  /** Called once the machine runs. */
  attach(actor: { send(event: EventObject): unknown }): void {
    this.#actor = actor;
  }

  send(event: Event): void {
    this.#actor?.send(event);
  }
}

export interface MemberInput {
  readonly emit: Emit;
  readonly drainTimeoutMs: number;
  /** The machines of the acceptor, of who is in charge, and of changes of members. */
  readonly children: readonly Child[];
}

export type MemberMachineEvent =
  /** Enough members listen to this one: a majority that includes it, or more while its store is new. */
  | { type: 'ADMITTED' }
  /** The proposer or the reader needs one more worker. */
  | { type: 'SPAWN'; child: Child }
  /** The member was asked to leave. */
  | { type: 'DRAIN' }
  /** No request is under way any more. */
  | { type: 'DRAINED' }
  /** The store has entered another epoch, in which another machine goes on. */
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
  on: { FAILED: '.failed', MOVED: '.moved', SPAWN: { actions: 'spawnChildren' } },
  states: {
    joining: {
      description: 'The store is open. The member waits until enough others listen to it.',
      entry: { type: 'emitState', params: { state: 'joining' } },
      on: { ADMITTED: 'serving', DRAIN: 'draining' },
    },
    serving: {
      entry: { type: 'emitState', params: { state: 'serving' } },
      on: { DRAIN: 'draining' },
    },
    draining: {
      description: 'Takes no new requests, and finishes those under way.',
      entry: { type: 'emitState', params: { state: 'draining' } },
      on: { DRAINED: 'stopped' },
      after: { drainTimeout: 'stopped' },
    },
    stopped: { type: 'final', entry: { type: 'emitState', params: { state: 'stopped' } } },
    moved: { description: 'The member goes on in another epoch.', type: 'final' },
    failed: {
      description: 'Answers nobody any more.',
      type: 'final',
      entry: { type: 'emitState', params: { state: 'failed' } },
    },
  },
});

/** Runs the machine of a member, and the machines of its parts as its children. */
export class Life {
  /** Resolves once the member has stopped or failed. */
  readonly ended: Promise<void>;
  /** Identifies this life of the member to others. */
  readonly credentials: () => Credentials;
  readonly #complete: () => void;
  readonly #clock: Clock;
  readonly #input: Omit<MemberInput, 'children'>;
  #children: readonly Child[] = [];
  #actor: Actor<typeof memberMachine> | undefined;
  #state: MemberState = 'joining';
  #hasMoved = false;

  constructor({ store, clock, random }: Ports, { drainTimeoutMs }: Settings, emit: Emit) {
    const { cluster, member, storeId, incarnation, epoch } = store.identity;
    const session = newSession(random);
    this.credentials = () => ({ cluster, member, storeId, epoch, incarnation, session, commits: store.commits });
    this.#clock = clock;
    const hear: Emit = (event) => {
      if (event.type === 'state') this.#state = event.state;
      emit(event);
    };
    this.#input = { emit: hear, drainTimeoutMs };
    let complete: () => void = () => undefined;
    this.ended = new Promise((resolve) => {
      complete = resolve;
    });
    this.#complete = complete;
  }

  /** Adds the machines of the parts, which depend on this. Called once, before `start`. */
  add(...children: readonly Child[]): void {
    this.#children = children;
    this.#actor = createActor(memberMachine, { clock: this.#clock, input: { ...this.#input, children } });
    this.#actor.subscribe({ complete: this.#complete });
  }

  get state(): MemberState {
    return this.#state;
  }

  /** Whether the member goes on in another epoch, where its requests are made again. */
  get hasMoved(): boolean {
    return this.#hasMoved;
  }

  get hasEnded(): boolean {
    return this.#hasMoved || this.#state === 'stopped' || this.#state === 'failed';
  }

  /** Starts all machines, unless the member was told to stop before. */
  start(): void {
    this.#actor?.start();
    for (const child of this.#children) this.#attach(child);
  }

  /** Starts one more machine. Not for actions of the member's own machine, which handles one event at a time. */
  spawn(child: Child): void {
    this.send({ type: 'SPAWN', child });
    this.#attach(child);
  }

  #attach(child: Child): void {
    if (this.hasEnded) return;
    const actor: AnyActorRef = this.#actor?.system.get(child.id);
    // Drop answers of the store or of peers that arrive after the end.
    child.attach({ send: (event) => this.hasEnded || actor.send(event) });
  }

  send(event: MemberMachineEvent): void {
    if (this.hasEnded) return;
    this.#hasMoved = event.type === 'MOVED';
    this.#actor?.send(event);
  }
}

/** Draws the token that identifies a process: 64 random bits in hex. */
function newSession(random: Random): string {
  const word = () =>
    Math.floor(random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0');
  return word() + word();
}
