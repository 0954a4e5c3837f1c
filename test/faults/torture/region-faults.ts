import { REGIONS } from '../../support/gateways.ts';
import type { Wire } from '../../support/wire.ts';
import type { Dice } from '../simulation/dice.ts';
import type { Fault } from './fault.ts';
import { regionOf } from './regions.ts';
import type { World } from './world.ts';

/** The faults of episodes with regions. */
export const REGION_FAULTS: readonly Fault[] = [
  linkFault('link between regions cut', 6, 'one link', (wire) => wire.cut()),
  linkFault('link between regions silent', 6, 'one link', (wire) => wire.hold()),
  // Gateways send messages on the connections that they dial, so those of one region carry one direction.
  linkFault('link between regions partly silent', 4, 'one link', (wire, dice) => dice.chance(0.5) && wire.hold()),
  linkFault('link between regions slow', 4, 'one link', (wire, dice) => wire.set({ delayMs: dice.between(30, 600) })),
  linkFault('region cut off', 3, 'both links', (wire) => wire.cut()),
  linkFault('region silent', 3, 'both links', (wire) => wire.hold()),
  { name: 'region lost, with its servers and members', weight: 4, strike: loseRegion },
];

function linkFault(
  name: string,
  weight: number,
  extent: 'one link' | 'both links',
  weather: (wire: Wire, dice: Dice) => void,
): Fault {
  const strike = async (world: World, dice: Dice) => {
    const { gateways } = world.options.servers;
    if (gateways === undefined) return false;
    const ends = dice.shuffle(REGIONS).slice(0, extent === 'one link' ? 2 : 1);
    const [region = 'east', other] = ends;
    const where = ends.join(' and ');
    const wires = gateways.between(region, other);
    world.say(`${where}: ${name}`);
    for (const wire of wires) weather(wire, dice);
    await world.last(dice.between(200, dice.chance(0.3) ? 10_000 : 3_000));
    const losing = dice.chance(0.5);
    if (losing) for (const wire of wires) wire.reset();
    gateways.heal(wires);
    world.say(`${where}: healed${losing ? ', what was under way is lost' : ''}`);
    return true;
  };
  return { name, weight, strike };
}

/** Kills the servers of a region, and its members that no other fault has in hand. */
async function loseRegion(world: World, dice: Dice): Promise<boolean> {
  const { servers } = world.options;
  const region = dice.pick(REGIONS);
  const up = servers.gateways?.serversIn(region).filter((index) => servers.isUp(index)) ?? [];
  if (up.length === 0) return false;
  const hosts = world.take(Number.POSITIVE_INFINITY, ({ id }) => regionOf(id) === region);
  world.say(`${region}: SIGKILL of its servers and members`);
  await Promise.all([...up.map((index) => servers.kill(index)), ...hosts.map((host) => host.kill())]);
  await world.last(dice.between(500, 8_000));
  for (const index of up) await servers.start(index);
  world.say(`${region}: its servers are started`);
  world.giveBack(hosts);
  return true;
}
