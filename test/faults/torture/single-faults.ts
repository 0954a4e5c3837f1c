import { REGIONS } from '../../support/gateways.ts';
import type { Wire } from '../../support/wire.ts';
import type { BuildOptions } from './build.ts';
import { failCalls } from './failing-calls.ts';
import type { Host } from './host.ts';
import { PROMPT_MS, SLOW_MS } from './traffic.ts';
import type { World } from './world.ts';

/** The one fault of a quiet episode. It leaves every client a healthy majority. */
export interface SingleFault {
  readonly name: string;
  /** The bound for each operation. */
  readonly endsWithinMs: number;
  /** Strikes, and calls `judge` while the fault lasts. */
  readonly strike: (world: World, check: () => Promise<void>) => Promise<void>;
}

/** Wires hold their bytes for this long before a fault, so that it loses messages of operations that are under way. */
const UNDER_WAY_MS = 250;
/** A member whose disk hangs can serve from memory for a while, until its queues are full. */
const FILLING_MS = 15_000;

type Shape = Pick<BuildOptions, 'members' | 'servers' | 'connections' | 'capabilities'>;

/** Lists the single faults of a cluster of at least three members. */
export function singleFaultsOf({ members, servers, connections, capabilities }: Shape): SingleFault[] {
  const numbered = (letter: string, length: number) => Array.from({ length }, (_, index) => `${letter}${index + 1}`);
  const ids = numbered('n', members);
  return [
    ...[...ids, ...numbered('c', connections)].map(resetConnection),
    ...ids.map(killMember),
    ...(capabilities.strace ? ids.map(hangDisk) : []),
    ...(servers === 1 ? [] : [0, 1, 2].map(killServer)),
    ...(servers === 'regions' ? linkFaults() : []),
  ];
}

export function resetConnection(owner: string): SingleFault {
  const strike: SingleFault['strike'] = async (world, check) => {
    const wires = wiresOf(world, owner);
    await loseUnderWay(world, wires);
    for (const wire of wires) wire.heal();
    await check();
  };
  return { name: `the connection of ${owner} is reset`, endsWithinMs: PROMPT_MS, strike };
}

function killMember(id: string): SingleFault {
  const strike: SingleFault['strike'] = async (world, check) => {
    // Its last openings are chosen, and it never learns of that.
    for (const wire of wiresOf(world, id)) wire.set({}, { delayMs: UNDER_WAY_MS });
    await world.wait(2 * UNDER_WAY_MS);
    await hostOf(world, id).kill();
    await check();
  };
  return { name: `${id} is killed`, endsWithinMs: SLOW_MS, strike };
}

function hangDisk(id: string): SingleFault {
  const strike: SingleFault['strike'] = async (world, check) => {
    const { running, dataDir } = hostOf(world, id);
    const hanging = running && (await failCalls(world, running, dataDir, 'pread64,pwrite64,fsync,fdatasync', 'hang'));
    if (hanging === undefined) throw new Error(`The disk of ${id} could not be made to hang.`);
    try {
      await world.wait(FILLING_MS);
      await check();
    } finally {
      await hanging.end();
    }
  };
  return { name: `the disk of ${id} hangs`, endsWithinMs: SLOW_MS, strike };
}

/** Kills one server of a NATS cluster, which breaks its routes too. */
function killServer(index: number): SingleFault {
  const strike: SingleFault['strike'] = async (world, check) => {
    await world.options.servers.kill(index);
    await check();
  };
  return { name: `NATS server ${index + 1} is killed`, endsWithinMs: SLOW_MS, strike };
}

function linkFaults(): SingleFault[] {
  const links = REGIONS.flatMap((one, index) => REGIONS.slice(index + 1).map((other) => [one, other] as const));
  return links.flatMap(([one, other]) =>
    ['reset', 'cut'].map((fate): SingleFault => {
      const strike: SingleFault['strike'] = async (world, check) => {
        const { gateways } = world.options.servers;
        const wires = gateways?.between(one, other) ?? [];
        await loseUnderWay(world, wires);
        if (fate === 'reset') gateways?.heal(wires);
        await check();
      };
      return { name: `the link between ${one} and ${other} is ${fate}`, endsWithinMs: SLOW_MS, strike };
    }),
  );
}

/** Cuts wires while they hold messages. */
async function loseUnderWay(world: World, wires: readonly Wire[]): Promise<void> {
  for (const wire of wires) wire.hold();
  await world.wait(UNDER_WAY_MS);
  for (const wire of wires) wire.cut();
}

function wiresOf({ options }: World, owner: string): readonly Wire[] {
  return options.wires.flatMap((one) => (one.owner === owner ? one.lines : []));
}

function hostOf({ options }: World, id: string): Host {
  const host = options.hosts.find((one) => one.id === id);
  if (host === undefined) throw new Error(`There is no member ${id}.`);
  return host;
}
