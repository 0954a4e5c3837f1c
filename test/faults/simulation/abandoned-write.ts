import { Client } from './client.ts';
import type { Dice } from './dice.ts';
import type { Host } from './host.ts';
import type { World } from './world.ts';

/** Enough for phase 1 over the longest way. */
const VOTING_MS = 300;

/**
 * Writes a new register at each of some members, whose requests to accept it are lost. No client tries again, so the lone
 * vote stays until a member finds it.
 */
export function abandonWrites(world: World, dice: Dice): void {
  for (const host of world.hosts) if (host.state === 'serving' && dice.chance(0.6)) abandonWrite(world, host, dice);
}

function abandonWrite(world: World, host: Host, dice: Dice): void {
  const { network, timeline, count } = world;
  count('abandoned write');
  const name = `abandoned.${world.instant()}`;
  const loss = network.interceptor.add('lose', { from: host.address, kind: ['fast-accept', 'accept'], register: name });
  void new Client(world, name, dice.fork()).write(host, name, { opId: name, value: name }, VOTING_MS);
  timeline.plan(world.options.settings.operationTimeoutMs + VOTING_MS, loss.end);
}
