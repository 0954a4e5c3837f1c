import { join } from 'node:path';
import type { NatsConnection } from 'nats';
import { expect } from 'vitest';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { initStore } from '../../src/store/init.ts';
import { type MemberProcess, startMember } from './cluster.ts';
import { MAIN } from './command.ts';
import { connectTo } from './connect.ts';
import { freePort, natsServer, temporaryDirectory } from './host.ts';
import type { NatsServer } from './nats-server.ts';
import { openSubjectFilter, type SubjectFilter } from './subject-filter.ts';
import { undo } from './undo.ts';

/** A member with a NATS server of its own. */
export interface Site {
  readonly member: MemberProcess;
  readonly server: NatsServer;
  /** Stands between the two. */
  readonly filter: SubjectFilter;
  /** Returns the number of subscriptions that the server holds for the member. */
  readonly subscriptions: () => Promise<number>;
}

export interface RoutedCluster {
  readonly site: (id: string) => Site;
  /** A connection to the server of n2, or to the hub. */
  readonly client: NatsConnection;
}

export interface RoutedOptions {
  /** The command line that runs each member. */
  readonly mains?: readonly string[];
  /** Whether the servers are leaf nodes of a hub. Otherwise routes join them. */
  readonly hasHub?: boolean;
}

/** Starts members as processes, each on a NATS server with default pings. Everything ends after the test. */
export async function startRoutedCluster(options: RoutedOptions = {}): Promise<RoutedCluster> {
  const { mains = [MAIN, MAIN, MAIN], hasHub = false } = options;
  const directory = await temporaryDirectory();
  const members = mains.map((_, at) => `n${at + 1}`);
  const address = async () => `127.0.0.1:${await freePort()}`;
  const routes = await Promise.all(members.map(address));
  const leaves = await address();
  const hub = hasHub ? await natsServer(`leafnodes { listen: "${leaves}" }`) : undefined;
  const sites = new Map<string, Site>();
  for (const [at, id] of members.entries()) {
    const others = routes.flatMap((route, other) => (other === at ? [] : `"nats://${route}"`));
    const joined = hasHub
      ? `leafnodes { remotes: [{ url: "nats://${leaves}" }] }`
      : `cluster { name: test, listen: "${routes[at]}", routes: [${others}], no_advertise: true }`;
    const monitor = await address();
    const server = await natsServer(`server_name: of-${id}\nhttp: "${monitor}"\n${joined}`);
    const filter = await openSubjectFilter(server.port);
    await initStore({ dataDir: join(directory, id), member: id, members });
    const member = startMember(id, join(directory, id), filter.url, [], mains[at] ?? MAIN);
    undo.add(() => {
      // A frozen server would not end.
      process.kill(server.pid, 'SIGCONT');
      member.signal('SIGKILL');
      return member.exit;
    });
    sites.set(id, { member, server, filter, subscriptions: () => mostSubscriptions(monitor) });
  }
  const site = (id: string) => sites.get(id) as Site;
  const client = await connectTo((hub ?? site('n2').server).url);
  const healthy = async () =>
    (await gatherStatus(client, 1_000)).filter(
      ({ state, peers }) => state === 'serving' && peers.every(({ up }) => up),
    );
  await expect.poll(healthy, { interval: 200 }).toHaveLength(members.length);
  return { site, client };
}

async function mostSubscriptions(monitor: string): Promise<number> {
  const answer = await fetch(`http://${monitor}/connz`);
  const { connections } = (await answer.json()) as { connections: { subscriptions: number; lang?: string }[] };
  // A server lists its own internal client too.
  return Math.max(...connections.map(({ subscriptions, lang }) => (lang === 'nats.js' ? subscriptions : 0)));
}
