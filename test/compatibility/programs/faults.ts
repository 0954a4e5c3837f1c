import type { NatsConnection } from 'nats';
import type { TestRegisters } from '../../../src/testing/index.ts';
import type { ServiceWorld } from '../../faults/simulation/service/service-world.ts';

/** The name of the process that runs the program. */
export const PROGRAM = 'c1';

export interface Fault<Target> {
  /** The durations to draw from. Without them, it lasts until the first round has ended. */
  readonly durationsMs?: readonly number[];
  /** @returns a function that ends it, unless it ends by itself or never. */
  begin(target: Target, durationMs: number): (() => unknown) | undefined | Promise<(() => unknown) | undefined>;
}

interface Cluster {
  readonly world: ServiceWorld;
  readonly connection: NatsConnection;
}

const OUTAGES_MS = [2_000, 12_000, 45_000];

const ofAllMembers = (strike: 'kill' | 'freeze'): Fault<Cluster> => ({
  durationsMs: OUTAGES_MS,
  begin({ world: { members } }) {
    for (const member of members) member[strike]();
    return () => members.map((member) => member.start());
  },
});

const ofLink = (change: { delayMs: number } | { bytesPerMs: number }): Fault<Cluster> => ({
  begin({ world }) {
    const link = world.nats.linkOf(PROGRAM);
    const { delayMs, bytesPerMs } = link;
    Object.assign(link, change);
    return () => Object.assign(link, { delayMs, bytesPerMs });
  },
});

const denialOf = (subjects: RegExp): Fault<Cluster> => ({
  begin({ world: { nats } }) {
    nats.denies = (process, subject) => process === PROGRAM && subjects.test(subject);
    return () => (nats.denies = undefined);
  },
});

export const CLUSTER_FAULTS: Readonly<Record<string, Fault<Cluster>>> = {
  none: { begin: () => undefined },
  'the members are down': ofAllMembers('kill'),
  'the members are frozen': ofAllMembers('freeze'),
  'NATS is down': { durationsMs: OUTAGES_MS, begin: ({ world }, durationMs) => void world.nats.restart(durationMs) },
  'the connection stalls': {
    durationsMs: [1_500, 4_000],
    begin: ({ world }, durationMs) =>
      void world.nats.sockets.find(({ process }) => process.name === PROGRAM)?.stall(durationMs),
  },
  'a round trip takes 1.5 s': ofLink({ delayMs: 750 }),
  'the link carries 20 Mbit/s': ofLink({ bytesPerMs: 2_500 }),
  'the home is frozen': {
    begin({ world: { members } }) {
      members[0]?.freeze();
      return () => members[0]?.start();
    },
  },
  'writes are denied': denialOf(/^register\.(batch\.)?write/),
  'everything is denied': denialOf(/./),
  'the connection is closed': { begin: ({ connection }) => connection.close().then(() => undefined) },
};

export const TEST_FAULTS: Readonly<Record<string, Fault<TestRegisters>>> = {
  none: { begin: () => undefined },
  loseMajority: {
    durationsMs: OUTAGES_MS,
    begin: (registers) => registers.loseMajority().then(() => () => registers.restoreMajority()),
  },
  'a write is refused': { begin: (registers) => void registers.failNextWrite({ outcome: 'refused' }) },
  'a write is unknown': {
    begin: (registers) => void registers.failNextWrite({ outcome: 'unknown', takesEffect: true }),
  },
};
