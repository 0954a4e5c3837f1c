import { fileURLToPath, pathToFileURL } from 'node:url';
import { connect, type KV, type NatsConnection } from 'nats';
import type { RegisterClient } from '../../src/index.ts';
import { drive, type LoadClient } from '../harness/client.ts';
import { gather } from '../harness/gather.ts';
import { repeating } from '../harness/large-loads.ts';
import type { CommonOptions } from '../harness/options.ts';
import { freshPrefix } from '../harness/prepare.ts';
import type { Site } from '../harness/site.ts';
import type { Contender } from '../harness/systems/contender.ts';
import { startNatsCluster } from '../harness/systems/nats-cluster.ts';
import { type Stele, startStele } from '../harness/systems/stele.ts';
import { PATIENCE_MS } from '../service/load/store.ts';

/** Holds two or three registers, so that reads go to the members. */
const COLD_CACHE_BYTES = 1_024;
/** Few writes in flight make many batches, and the number of batches decides when Node compiles a member's code. */
const WARM_IN_FLIGHT = 16;

export interface Setup extends Pick<CommonOptions, 'stele' | 'natsServer'> {
  readonly client: LoadClient;
  /** How long new members get small writes before any row. */
  readonly warmSeconds: number;
}

export interface Systems {
  readonly stele: Stele;
  readonly jetStream: Contender;
}

/** The systems of a row, and its connections to them, which end with its site. */
export interface Rig extends Systems {
  readonly site: Site;
  readonly setup: Setup;
  /** The `index.js` of the measured build. */
  readonly library: string;
  readonly recipes: typeof import('../../src/recipes/index.ts');
  readonly registers: RegisterClient;
  /** A client on a second connection, which has no cache to speak of. */
  readonly other: RegisterClient;
  readonly kv: KV;
  readonly kvConnection: NatsConnection;
  /** The same bucket on a second connection. */
  readonly otherKv: KV;
}

export async function startSystems(site: Site, setup: Setup, hasStream: boolean): Promise<Systems> {
  const where = { ...setup, etcd: '', speaksEtcd: false };
  const { contenders, missing } = await gather(site, ['jetstream-durable'], where);
  const [jetStream] = contenders;
  if (jetStream === undefined) throw new Error(missing.join());
  const stele = await startMembers(site, setup, hasStream);
  await warm(site, setup, stele, setup.warmSeconds);
  // A NATS server compiles nothing while it runs.
  await warm(site, setup, jetStream, setup.warmSeconds / 8);
  return { stele, jetStream };
}

/** Starts three members on NATS servers of their own. A stream of decisions syncs as the bucket does. */
export async function startMembers(site: Site, { stele: main, natsServer }: Setup, hasStream = false): Promise<Stele> {
  const name = `stele-${freshPrefix()}`;
  const jetstream = hasStream ? { jetstream: ['sync_interval: always'] } : {};
  const nats = await startNatsCluster(site, { binary: natsServer, name, ...jetstream });
  const stele = await startStele(site, { name, main, natsServer, members: 3, nats });
  if (hasStream) await stele.run('stream', 'create');
  return stele;
}

export async function warm(site: Site, { client }: Setup, { load }: Contender, seconds: number): Promise<void> {
  const writes = { operation: 'create', inFlight: WARM_IN_FLIGHT, warmup: '0s', duration: `${seconds}s` } as const;
  await drive(client, { ...repeating(load), ...writes, prefix: freshPrefix() }, site.signal);
}

export async function connectRig(site: Site, setup: Setup, { stele, jetStream }: Systems): Promise<Rig> {
  const url = new URL('../index.js', pathToFileURL(setup.stele));
  const { createRegisters }: typeof import('../../src/index.ts') = await import(url.href);
  const connectTo = async ({ load }: Contender, place: number) => {
    const connection = await connect({ servers: load.servers.slice(place, place + 1) });
    site.undo.add(() => connection.close());
    return connection;
  };
  const bucketOn = (connection: NatsConnection) =>
    connection.jetstream({ timeout: PATIENCE_MS }).views.kv(jetStream.load.bucket ?? '');
  // Each client writes through the server of its system's leader, and the other one listens on the next.
  const [home = 0, leader = 0] = await Promise.all([stele, jetStream].map(placeOfLeader));
  const kvConnection = await connectTo(jetStream, leader);
  const options = { timeoutMs: PATIENCE_MS };
  return {
    site,
    setup,
    stele,
    jetStream,
    library: fileURLToPath(url),
    recipes: await import(new URL('recipes/index.js', url).href),
    registers: createRegisters(await connectTo(stele, home), options),
    other: createRegisters(await connectTo(stele, (home + 1) % 3), { ...options, cacheBytesMax: COLD_CACHE_BYTES }),
    kv: await bucketOn(kvConnection),
    kvConnection,
    otherKv: await bucketOn(await connectTo(jetStream, (leader + 1) % 3)),
  };
}

async function placeOfLeader({ leader }: Contender): Promise<number> {
  return Math.max(0, (await leader?.()) ?? 0);
}

/** Returns what the load clients in Node need to reach a system. */
export function targetOf({ library }: Rig, { load }: Contender) {
  return { system: load.system, servers: [...load.servers], bucket: load.bucket ?? '', library };
}

/** Lets both inputs of a row share what is costly to start and to warm. */
export function oncePerRig<T>(start: (rig: Rig) => T): (rig: Rig) => T {
  const started = new WeakMap<Rig, T>();
  return (rig) => started.getOrInsertComputed(rig, start);
}
