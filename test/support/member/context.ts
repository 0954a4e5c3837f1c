import { createActor } from 'xstate';
import type { MemberEvent, MemberState } from '../../../src/common/events.ts';
import type { Clock, PeerMessage, Store, Transport } from '../../../src/common/ports.ts';
import { DEFAULT_SETTINGS, type Settings } from '../../../src/common/settings.ts';
import { Lifetime } from '../../../src/common/timing/lifetime.ts';
import type { Child } from '../../../src/node/roles/child.ts';
import type { MemberContext } from '../../../src/node/roles/context.ts';
import { DiskSpeed } from '../../../src/node/roles/disk-speed.ts';
import { Distance } from '../../../src/node/roles/flow/distance.ts';
import { timeoutsOf } from '../../../src/node/roles/flow/timeouts.ts';
import { type MemberMachineEvent, memberMachine } from '../../../src/node/roles/member-machine.ts';
import { RULES, type Rules } from '../../../src/protocol/rules.ts';
import { MemoryStore } from '../../../src/testing/memory-store.ts';
import { ManualClock } from './manual-clock.ts';
import { processOf } from './process.ts';

/** A question that left, and how to answer it. */
export interface Asked {
  /** Undefined for one that everyone is asked. */
  readonly to: string | undefined;
  readonly message: PeerMessage;
  readonly answer: (answer: PeerMessage) => void;
  readonly nobody: () => void;
  isStopped: boolean;
}

export interface Around {
  readonly self?: string;
  readonly members?: readonly string[];
  readonly settings?: Partial<Settings>;
  readonly rules?: Partial<Rules>;
  readonly store?: Partial<Store>;
  readonly clock?: Clock;
  readonly random?: () => number;
  readonly credentials?: MemberContext['credentials'];
  readonly payloadBytesMax?: number;
  readonly state?: MemberState;
  /** The optional ports. */
  readonly ports?: Pick<MemberContext, 'announcer' | 'passOn' | 'takeWeight'>;
}

/** What the parts of one member stand on, where the network is the test: what leaves is kept, what comes is called. */
export function contextOf({ self = 'n1', members = ['n1', 'n2', 'n3'], ...around }: Around = {}) {
  const clock = new ManualClock();
  const memory = new MemoryStore(self, members);
  const told: PeerMessage[] = [];
  /** The recipient of each; undefined for all members. */
  const toldTo: (string | undefined)[] = [];
  const asked: Asked[] = [];
  const events: MemberEvent[] = [];
  const failures: unknown[] = [];
  const steps: MemberMachineEvent['type'][] = [];
  const ask = (
    to: string | undefined,
    message: PeerMessage,
    answer: Asked['answer'],
    nobody: Asked['nobody'] = () => undefined,
  ) => {
    const one: Asked = { to, message, answer, nobody, isStopped: false };
    asked.push(one);
    return () => {
      one.isStopped = true;
    };
  };
  const transport: Transport = {
    payloadBytesMax: around.payloadBytesMax ?? 1_048_576,
    serve: () => undefined,
    tell: (message, to) => {
      told.push(message);
      toldTo.push(to);
    },
    ask: (message, answer) => ask(undefined, message, answer),
    askOne: ask,
    announce: () => () => undefined,
  };
  const settings = { ...DEFAULT_SETTINGS, ...around.settings };
  const distance = new Distance(members.length, RULES.isFar);
  const disk = { waitingMs: 0, isSaving: false, speed: new DiskSpeed() };
  const context: MemberContext = {
    ...around.ports,
    self,
    members: members.length,
    wallClock: Date.now,
    rules: { ...RULES, ...around.rules },
    settings,
    distance,
    disk,
    timeouts: timeoutsOf(settings, distance, disk),
    transport,
    store: Object.assign(memory, around.store),
    clock: around.clock ?? clock,
    random: around.random ?? (() => 0.5),
    isObserver: false,
    credentials: around.credentials ?? (() => processOf(self)),
    life: {
      state: around.state ?? 'serving',
      hasMoved: false,
      hasEnded: false,
      send: ({ type }) => steps.push(type),
      spawn: (child) => live(context, child),
    },
    lifetime: new Lifetime(around.clock ?? clock, (cause) => context.fail(cause)),
    emit: (event) => events.push(event),
    fail: (cause) => failures.push(cause),
  };
  return { context, clock, store: memory, told, toldTo, asked, events, failures, steps };
}

/** Starts machines as a member does. @returns the states that they are in, by their ids. */
export function live(context: MemberContext, ...children: Child[]): () => Record<string, unknown> {
  const { clock } = context;
  const life = createActor(memberMachine, { clock, input: { emit: () => undefined, drainTimeoutMs: 1, children } });
  life.start();
  for (const child of children) child.attach(life.system.get(child.id));
  return () => Object.fromEntries(children.map(({ id }) => [id, life.system.get(id).getSnapshot().value]));
}
