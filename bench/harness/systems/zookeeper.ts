import { mkdir, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { findPlaces, type Place } from '../hosts.ts';
import { endedOf, type Server, startServer } from '../servers.ts';
import { type Site, until } from '../site.ts';
import type { Contender } from './contender.ts';

const SERVERS = 3;
const HEAP = '-Xmx1g';
const MAIN = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
/** ZooKeeper handles the requests of a session one after another, so it needs several sessions to each server. */
const SESSIONS = 4;

export interface ZooKeeperOptions {
  readonly java: string;
  /** The jar of ZooKeeper, or a class path. */
  readonly jar: string;
}

/** Starts three ZooKeeper servers with the usual configuration, which syncs every write. */
export async function startZooKeeper(site: Site, { java, jar }: ZooKeeperOptions): Promise<Contender> {
  const clients = await findPlaces(site, SERVERS);
  const peers = await findPlaces(site, 2 * SERVERS);
  const quorum = clients.map((_, index) => {
    return `server.${index + 1}=${peers[index]?.address}:${peers[index + SERVERS]?.port}`;
  });
  const servers: Server[] = [];
  for (const [index, { host, port }] of clients.entries()) {
    const directory = join(site.directory, 'zookeeper', `z${index + 1}`);
    await mkdir(directory, { recursive: true });
    await writeFile(join(directory, 'myid'), `${index + 1}`);
    const lines = [
      `dataDir=${directory}`,
      `clientPort=${port}`,
      `clientPortAddress=${host.address}`,
      'tickTime=2000',
      'initLimit=10',
      'syncLimit=5',
      'maxClientCnxns=0',
      'admin.enableServer=false',
      '4lw.commands.whitelist=srvr',
      ...quorum,
    ];
    const file = join(directory, 'zoo.cfg');
    await writeFile(file, lines.join('\n'));
    servers.push(startServer(site, `zookeeper ${index + 1}`, java, [HEAP, '-cp', jar, MAIN, file], host));
  }
  const states = await until('ZooKeeper: three servers with a leader', site.signal, async () => {
    const ended = endedOf(servers);
    if (ended !== undefined) throw new Error(ended);
    const answers = await Promise.all(clients.map(stateOf));
    return answers.every((answer) => /Mode: (leader|follower)/.test(answer)) ? answers : undefined;
  });
  const [, version = '?'] = /version: ([\d.]+)/.exec(states[0] ?? '') ?? [];
  return {
    id: 'zookeeper',
    label: `ZooKeeper ${version}`,
    note: 'durable when it answers; a read may be stale',
    servers,
    startsCold: true,
    load: { system: 'zookeeper', servers: clients.map(({ address }) => address), sessions: SESSIONS },
  };
}

/** Asks a server for its status; empty while it does not answer. */
function stateOf({ host, port }: Place): Promise<string> {
  return new Promise((resolve) => {
    let said = '';
    const socket = connect(port, host.address, () => socket.write('srvr'));
    socket.setEncoding('utf8').setTimeout(1_000, () => socket.destroy());
    socket.on('data', (text) => {
      said += text;
    });
    socket.on('error', () => undefined);
    socket.on('close', () => resolve(said));
  });
}
