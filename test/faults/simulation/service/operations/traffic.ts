import { sleep } from '../clients/sleep.ts';
import type { ServiceWorld } from '../service-world.ts';
import { checkOperations, type Terms } from './operation-checker.ts';
import { SteadyClient } from './steady-client.ts';

export interface Traffic {
  readonly clients: readonly SteadyClient[];
  /** Checks the operations so far, and then stops the traffic. */
  check(terms: Terms): Promise<void>;
}

/**
 * Starts a steady client in each client process of a simulation.
 * @param patterns what each of them watches, below the scope of their registers.
 */
export async function startTraffic(
  world: ServiceWorld,
  perSecond: number,
  patterns: readonly string[],
): Promise<Traffic> {
  const { recorder, dice } = world;
  const shared = { recorder, scope: `steady-${world.registers.prefix}`, won: [] };
  const started = await Promise.all(
    world.clients.map(({ process, nats }) =>
      process.call(async () => {
        const client = new SteadyClient({ ...shared, name: process.name, nats, dice: dice.fork() });
        for (const pattern of patterns) void client.watch(`${shared.scope}.${pattern}`);
        await sleep(100);
        void client.work(perSecond);
        return { client, process };
      }),
    ),
  );
  const clients = started.map(({ client }) => client);
  const check = async (terms: Terms) => {
    recorder.violations.push(...(await checkOperations(clients, terms)));
    for (const { client, process } of started) process.enter(() => client.stop());
  };
  return { clients, check };
}
