import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { findPlaces } from '../hosts.ts';
import { endedOf, type Server, startServer } from '../servers.ts';
import { type Site, until } from '../site.ts';
import type { Contender } from './contender.ts';

const MEMBERS = 3;
/** More space than any benchmark fills. When it is full, etcd takes no more writes. */
const QUOTA_BYTES = 8_589_934_592;

/** Starts three members of etcd with its defaults. */
export async function startEtcd(site: Site, binary: string, version: string): Promise<Contender> {
  const places = await findPlaces(site, MEMBERS);
  const clients = places.map(({ address }) => address);
  const peers = (await findPlaces(site, MEMBERS)).map(({ address }) => `http://${address}`);
  const cluster = peers.map((peer, index) => `e${index + 1}=${peer}`).join();
  const dataDirOf = (index: number) => join(site.directory, 'etcd', `e${index + 1}`);
  const servers: Server[] = [];
  for (const [index, { host, address: client }] of places.entries()) {
    const name = `e${index + 1}`;
    const directory = dataDirOf(index);
    // etcd 3.5 refuses a directory that other users can read.
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const peer = peers[index] ?? '';
    const where = ['--name', name, '--data-dir', directory, '--listen-peer-urls', peer];
    const told = ['--listen-client-urls', `http://${client}`, '--advertise-client-urls', `http://${client}`];
    const others = ['--initial-advertise-peer-urls', peer, '--initial-cluster', cluster];
    const more = ['--initial-cluster-state', 'new', '--quota-backend-bytes', String(QUOTA_BYTES)];
    const quiet = ['--logger', 'zap', '--log-level', 'error'];
    const args = [...where, ...told, ...others, ...more, ...quiet];
    servers.push(startServer(site, `etcd ${name}`, binary, args, host));
  }
  await until('etcd: three healthy members', site.signal, async () => {
    const ended = endedOf(servers);
    if (ended !== undefined) throw new Error(ended);
    const answers = await Promise.all(clients.map((client) => fetch(`http://${client}/health`)));
    const bodies = await Promise.all(answers.map((answer) => answer.text()));
    return bodies.every((body) => /"health":\s*"true"/.test(body)) || undefined;
  });
  return {
    id: 'etcd',
    label: `etcd ${version}`,
    note: 'durable when it answers; reads are linearizable',
    servers,
    replicas: servers.map((server, index) => ({ dataDir: dataDirOf(index), server: () => server })),
    leader: async () => {
      const pages = await Promise.all(clients.map(async (client) => (await fetch(`http://${client}/metrics`)).text()));
      return pages.findIndex((page) => /^etcd_server_is_leader 1$/m.test(page));
    },
    load: { system: 'etcd', servers: clients },
  };
}
