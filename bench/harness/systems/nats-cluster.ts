import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect, type NatsConnection } from 'nats';
import { findPlaces } from '../hosts.ts';
import { NATS_SERVER, type Server, startServer } from '../servers.ts';
import { type Site, until } from '../site.ts';

const SERVERS = 3;
/** Allows for the round trip between regions. */
const ROUTED_TIMEOUT_MS = 1_000;

export interface NatsClusterOptions {
  readonly binary: string;
  /** A word that names the directory and the servers. */
  readonly name: string;
  /** The lines of the `jetstream` block in the configuration. Without them JetStream is off. */
  readonly jetstream?: readonly string[];
  /** Whether each server is a cluster of its own, joined to the others by gateways. */
  readonly hasGateways?: boolean;
  /** More text for the configuration. */
  readonly config?: string;
}

export interface NatsCluster {
  readonly servers: readonly Server[];
  /** The `host:port` of each server. */
  readonly addresses: readonly string[];
  readonly connection: NatsConnection;
}

/** Starts three NATS servers, and waits until they reach each other. */
export async function startNatsCluster(site: Site, options: NatsClusterOptions): Promise<NatsCluster> {
  const { binary, name } = options;
  const places = await findPlaces(site, SERVERS);
  const addresses = places.map(({ address }) => address);
  const routes = (await findPlaces(site, SERVERS)).map(({ address }) => address);
  const servers: Server[] = [];
  for (const [index, { host, address }] of places.entries()) {
    const directory = join(site.directory, name, `s${index + 1}`);
    await mkdir(directory, { recursive: true });
    const file = join(directory, 'nats.conf');
    const jetstream = options.jetstream && ['jetstream {', `store_dir: "${directory}"`, ...options.jetstream, '}'];
    const lines = [
      `server_name: ${name}-s${index + 1}`,
      `listen: "${address}"`,
      options.hasGateways ? gatewayBlock(routes, index) : clusterBlock(name, routes, index),
      ...(jetstream ?? []),
      options.config ?? '',
    ];
    await writeFile(file, lines.join('\n'));
    servers.push(startServer(site, `${NATS_SERVER} ${index + 1} of ${name}`, binary, ['--config', file], host));
  }
  const connection = await until(`${name}: NATS servers`, site.signal, () => connect({ servers: [...addresses] }));
  site.undo.add(() => connection.close());
  await until(`${name}: three NATS servers that reach each other`, site.signal, () => routed(addresses));
  return { servers, addresses, connection };
}

function clusterBlock(name: string, routes: readonly string[], own: number): string {
  const others = routes.filter((_, place) => place !== own).map((route) => `nats://${route}`);
  return `cluster { name: ${name}, listen: "${routes[own]}", routes: [${others.join(', ')}], no_advertise: true }`;
}

/** The pings are those of the shipped `nats-server.conf`. They decide when a server gives up a silent gateway. */
function gatewayBlock(routes: readonly string[], own: number): string {
  const all = routes.map((route, place) => `{ name: region${place + 1}, url: "nats://${route}" }`);
  const gateway = `gateway { name: region${own + 1}, listen: "${routes[own]}", gateways: [${all.join(', ')}] }`;
  return [gateway, 'ping_interval: "3s"', 'ping_max: 2'].join('\n');
}

/** Checks that a message from each server reaches each other server. */
export async function routed(addresses: readonly string[]): Promise<true | undefined> {
  const connections: NatsConnection[] = [];
  try {
    // A server may not listen yet. Connections to the others must be closed then too, or the process never ends.
    for (const servers of addresses) connections.push(await connect({ servers }));
    const heard = connections.map((connection) => {
      const subscription = connection.subscribe('bench.routed', { max: addresses.length });
      return (async () => {
        for await (const _ of subscription);
      })();
    });
    await Promise.all(connections.map((connection) => connection.flush()));
    for (const connection of connections) connection.publish('bench.routed');
    const late = new Promise<undefined>((resolve) => setTimeout(() => resolve(undefined), ROUTED_TIMEOUT_MS));
    return await Promise.race([Promise.all(heard).then(() => true as const), late]);
  } finally {
    await Promise.all(connections.map((connection) => connection.close()));
  }
}
