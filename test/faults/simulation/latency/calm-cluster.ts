import type { NatsConnection } from 'nats';
import { DEFAULT_SETTINGS } from '../../../../src/common/settings.ts';
import { assemble, type Machine } from '../../../../src/node/assemble.ts';
import { Dice } from '../dice.ts';
import { emptyDisk } from '../disk.ts';
import { sleep } from '../service/clients/sleep.ts';
import { Regions } from '../service/nats/regions.ts';
import { SimulatedNats } from '../service/nats/simulated-nats.ts';
import { openUnchecked } from '../service/unchecked-store.ts';
import { VirtualProcess, withVirtualGlobals } from '../service/virtual-process.ts';
import { Timeline } from '../timeline.ts';

/** Returns the round trip between two regions. They are numbered from 1, and the first has the home. */
export type Layout = (one: number, other: number) => number;

const REGIONS = [1, 2, 3];
/** The time in which the members meet, and measure their distances. */
const START_MS = 6_000;
const RUN_MAX_MS = 600_000;
const MACHINE: Machine = {
  random: () => Math.random(),
  positions: { read: async () => undefined, write: async () => undefined },
  watchDeletion: () => () => undefined,
};

/** Runs a function in a process on virtual time. */
export function onVirtualTime<Result>(run: (process: VirtualProcess) => Promise<Result>): Promise<Result> {
  const process = new VirtualProcess('director', new Timeline(), new Dice(1));
  return withVirtualGlobals(async () => {
    let isOver = false;
    const end = () => {
      isOver = true;
    };
    const result = process.call(() => run(process));
    result.then(end, end);
    if (await process.timeline.pass(RUN_MAX_MS, () => isOver)) return await result;
    throw new Error('The run got stuck.');
  });
}

/** Runs a shipped member and a client in each of three regions, without faults. Commits take time; computing takes none. */
export function inRegions<Result>(
  layout: Layout,
  client: (nats: NatsConnection) => Promise<Result>,
): Promise<Result[]> {
  return onVirtualTime(async ({ timeline, dice }) => {
    const regions = regionsOf(layout, timeline);
    const count = () => undefined;
    const nats = new SimulatedNats({ timeline, dice, regions, payloadBytesMax: 1_048_576, delayMaxMs: 0.3, count });
    const spawn = (name: string) => new VirtualProcess(name, timeline, dice.fork());
    const members = REGIONS.map((region) => `n${region}`);
    await Promise.all(members.map((member) => startMember(spawn(member), nats, members)));
    await sleep(START_MS);
    return Promise.all(REGIONS.map((region) => spawn(`c${region}`).call(async () => client(await nats.connect()))));
  });
}

function startMember(process: VirtualProcess, nats: SimulatedNats, members: readonly string[]): Promise<unknown> {
  const store = openUnchecked(emptyDisk({ cluster: 'c', member: process.name, members }, process.name), process);
  const options = { prefix: 'register', dataDir: '', isObserver: false, jetstreamDomain: undefined, store };
  return process.call(async () =>
    assemble({ ...options, connection: await nats.connect(), settings: DEFAULT_SETTINGS }, [], MACHINE),
  );
}

function regionsOf(layout: Layout, timeline: Timeline): Regions {
  const numberOf = (process: string) => Number(process.slice(1));
  return Object.assign(new Regions(timeline, new Dice(1)), {
    of: (process: string) => `region${numberOf(process)}`,
    carry: (from: string, to: string, arrive: () => void) => {
      if (numberOf(from) === numberOf(to)) arrive();
      else timeline.plan(layout(numberOf(from), numberOf(to)) / 2, arrive);
    },
  });
}
