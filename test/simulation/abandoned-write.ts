import { Client } from './client.ts';
import type { Dice } from './dice.ts';
import type { World } from './world.ts';

/** Enough for phase 1 over the longest way. */
const VOTING_MS = 300;

/**
 * Writes a new register at any member, whose requests to accept it are lost. The client does not
 * try again, so the lone vote stays until a member finds it.
 */
export function abandonWrite(world: World, dice: Dice): void {
  const { hosts, network, timeline, count } = world;
  const host = dice.pick(hosts);
  if (host.state !== 'serving') return;
  count('abandoned write');
  const name = `abandoned.${world.instant()}`;
  const loss = network.interceptor.add('lose', { from: host.address, kind: ['open', 'accept'], register: name });
  void new Client(world, name, dice.fork()).write(host, name, { opId: name, value: name }, VOTING_MS);
  timeline.plan(world.options.settings.operationTimeoutMs + VOTING_MS, loss.end);
}
