import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { hostOf } from '../hosts.ts';
import { endedOf, startServer } from '../servers.ts';
import { type Site, until } from '../site.ts';
import type { Contender } from './contender.ts';
import { startNatsCluster } from './nats-cluster.ts';

const MEMBERS = 3;
const MAIN = fileURLToPath(new URL('../floor/member.ts', import.meta.url));
const READY_TIMEOUT_MS = 300;
const BASELINES = {
  floor: {
    label: 'no protocol at all',
    note: 'the same messages and commits as stele, batched in the same way, by members that do nothing else: it loses data',
  },
  machines: {
    label: 'the machines alone',
    note: 'no protocol either, but the XState machines of stele start each step: it loses data',
  },
};

/** The messages and commits of stele without its protocol: see `floor/member.ts`. */
export async function startFloor(site: Site, natsServer: string, id: keyof typeof BASELINES): Promise<Contender> {
  const nats = await startNatsCluster(site, { binary: natsServer, name: id });
  const members = nats.addresses.map((address, place) => {
    const told = [String(place), String(MEMBERS), `nats://${address}`, join(site.directory, id, `${place}.sqlite`), id];
    const args = ['--import', import.meta.resolve('tsx'), MAIN, ...told];
    return startServer(site, `${id} ${place}`, process.execPath, args, hostOf(site, place));
  });
  await until(`${id}: three members`, site.signal, async () => {
    const ended = endedOf(members);
    if (ended !== undefined) throw new Error(ended);
    const asked = members.map((_, place) =>
      nats.connection.request(`floor.${place}.ready`, '', { timeout: READY_TIMEOUT_MS }),
    );
    return (await Promise.allSettled(asked)).every(({ status }) => status === 'fulfilled') || undefined;
  });
  return {
    id,
    ...BASELINES[id],
    servers: [...nats.servers, ...members],
    startsCold: true,
    load: { system: 'stele', servers: nats.addresses },
  };
}
