import { existsSync } from 'node:fs';
import { canSyncAlways, versionOf } from './machine.ts';
import type { Site } from './site.ts';
import type { Contender } from './systems/contender.ts';
import { startEtcd } from './systems/etcd.ts';
import { startJetStream } from './systems/jetstream.ts';
import { startStele } from './systems/stele.ts';

export const NO_ETCD_LIBRARY = 'the client in Go lacks the library of etcd (Debian: golang-etcd-server-dev).';
export const SYSTEMS = ['stele', 'before', 'jetstream-durable', 'jetstream', 'etcd'] as const;
export type SystemId = (typeof SYSTEMS)[number];

export interface Where {
  readonly stele: string;
  /** The `main.js` of an earlier build of stele, to compare with. */
  readonly before?: string;
  readonly natsServer: string;
  readonly etcd: string;
  readonly speaksEtcd: boolean;
  /** Whether gateways join the NATS servers of stele. A stream of JetStream cannot span them. */
  readonly hasGateways?: boolean;
}

export interface Gathered {
  readonly contenders: readonly Contender[];
  /** A sentence for each system that is missing, with the reason. */
  readonly missing: readonly string[];
}

/** Starts the wanted systems, as far as this machine has them. */
export async function gather(site: Site, wanted: readonly SystemId[], where: Where): Promise<Gathered> {
  const contenders: Contender[] = [];
  const missing: string[] = [];
  for (const id of wanted) {
    const started = await START[id](site, where).catch((error: unknown) => {
      site.signal.throwIfAborted();
      // Without stele there is nothing to compare. Any other system that does not start is left out, and the report says so.
      if (id === 'stele') throw error;
      return `No ${id}: it did not start: ${error instanceof Error ? error.message : String(error)}`;
    });
    if (typeof started === 'string') missing.push(started);
    else contenders.push(started);
    site.tell(typeof started === 'string' ? started : `up: ${started.label}`);
  }
  return { contenders, missing };
}

type Start = (site: Site, where: Where) => Promise<Contender | string>;

/** The starters of the systems. Each returns its system, or a sentence that says why it cannot be measured. */
const START: Record<SystemId, Start> = {
  stele: async (site, { stele: main, natsServer, hasGateways = false }) => {
    const version = await versionOf(natsServer);
    if (version === undefined)
      throw new Error(`There is no nats-server at ${natsServer}: apt-get install nats-server, or give --nats-server.`);
    if (!existsSync(main)) throw new Error(`There is no ${main}: run npm run build first.`);
    const stele = await startStele(site, { name: 'stele', main, natsServer, members: 3, hasGateways });
    return { ...stele, note: `over three NATS servers ${version}; ${stele.note}` };
  },
  before: async (site, { before: main, natsServer, hasGateways = false }) => {
    if (main === undefined) return 'No earlier stele: give --before.';
    if (!existsSync(main)) return `No earlier stele: there is no ${main}.`;
    const before = await startStele(site, { name: 'before', main, natsServer, members: 3, hasGateways });
    return { ...before, label: 'stele before' };
  },
  'jetstream-durable': async (site, { natsServer: binary }) => {
    const version = await versionOf(binary);
    if (version === undefined) return `No durable JetStream: there is no nats-server at ${binary}.`;
    if (canSyncAlways(version)) return startJetStream(site, { binary, version, isDurable: true });
    return `No durable JetStream: nats-server ${version} does not know \`sync_interval: always\`; 2.10 and later do.`;
  },
  jetstream: async (site, { natsServer: binary }) => {
    const version = await versionOf(binary);
    if (version === undefined) return `No JetStream: there is no nats-server at ${binary}.`;
    return startJetStream(site, { binary, version, isDurable: false });
  },
  etcd: async (site, { etcd, speaksEtcd }) => {
    const version = await versionOf(etcd);
    if (version === undefined) return `No etcd: there is none at ${etcd} (Debian: etcd-server).`;
    if (!speaksEtcd) return `No etcd: ${NO_ETCD_LIBRARY}`;
    return startEtcd(site, etcd, version);
  },
};
