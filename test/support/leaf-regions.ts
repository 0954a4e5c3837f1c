import type { NatsConnection } from 'nats';
import { expect } from 'vitest';
import { connectTo } from './connect.ts';
import { REGIONS, type Region } from './gateways.ts';
import { freePort, natsServer } from './host.ts';
import type { NatsServer } from './nats-server.ts';
import { inEachRegion } from './plain-regions.ts';

export interface LeafRegions {
  /** The hub of the west and the north. */
  readonly sharedHub: NatsServer;
  readonly urls: Readonly<Record<Region, string>>;
  readonly clients: Readonly<Record<Region, NatsConnection>>;
}

/**
 * Starts two hubs that a gateway joins, and a leaf node with a client for each region. The east has a hub to itself.
 * Resolves once all regions reach each other. Everything ends after the test.
 */
export async function startLeafRegions(): Promise<LeafRegions> {
  const address = async () => `127.0.0.1:${await freePort()}`;
  const planHub = async (name: string) => ({ name, gateway: await address(), leaves: await address() });
  const [own, shared] = [await planHub('own'), await planHub('shared')];
  const gateways = [own, shared].map(({ name, gateway }) => `{ name: ${name}, url: "nats://${gateway}" }`);
  const startHub = ({ name, gateway, leaves }: typeof own) =>
    natsServer(
      `accounts { SYS {} }\nsystem_account: SYS\nleafnodes { listen: "${leaves}" }\n` +
        `gateway { name: ${name}, listen: "${gateway}", gateways: [${gateways}] }`,
    );
  const [, sharedHub] = await Promise.all([startHub(own), startHub(shared)]);
  const urls = await inEachRegion(async (region) => {
    const { leaves } = region === 'east' ? own : shared;
    return (await natsServer(`server_name: ${region}\nleafnodes { remotes: [{ url: "nats://${leaves}" }] }`)).url;
  });
  const clients = await inEachRegion((region) => connectTo(urls[region]));
  for (const region of REGIONS) clients[region].subscribe(region, { callback: (_, request) => void request.respond() });
  const askAll = () => inEachRegion((from) => inEachRegion((to) => clients[from].request(to)));
  await expect.poll(askAll).toBeDefined();
  return { sharedHub, urls, clients };
}
