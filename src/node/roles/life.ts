import { type Actor, type AnyActorRef, createActor } from 'xstate';
import type { Emit, MemberState } from '../../common/events.ts';
import type { Clock, Ports, Random } from '../../common/ports.ts';
import type { Settings } from '../../common/settings.ts';
import { SESSION_PREFIX } from '../../protocol/capabilities.ts';
import type { Credentials } from '../../protocol/membership.ts';
import type { Child } from './child.ts';
import { type MemberInput, type MemberMachineEvent, memberMachine } from './member-machine.ts';

/** Runs the machine of a member, and the machines of its parts as its children. */
export class Life {
  /** Resolves once the member has stopped or failed. */
  readonly ended: Promise<void>;
  /** Identifies this process of the member to its peers. */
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
    ({ promise: this.ended, resolve: this.#complete } = Promise.withResolvers<void>());
  }

  /** Adds the machines of the parts, which need this object to be built. Called once, before `start`. */
  add(...children: readonly Child[]): void {
    this.#children = children;
    this.#actor = createActor(memberMachine, { clock: this.#clock, input: { ...this.#input, children } });
    this.#actor.subscribe({ complete: this.#complete });
  }

  get state(): MemberState {
    return this.#state;
  }

  /** Whether the member continues in another epoch, where its requests are made again. */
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
    this.#hasMoved = event.type === 'MOVED' && this.#state !== 'draining';
    this.#actor?.send(event);
  }
}

/** Draws the token that identifies a process: the capabilities of its release, and 60 random bits in hex. Every message has it. */
function newSession(random: Random): string {
  const word = () =>
    Math.floor(random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0');
  return SESSION_PREFIX + word().slice(1) + word();
}
