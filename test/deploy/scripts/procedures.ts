import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type FakeSite, writeStore } from './fake-site.ts';

/** A script in one situation. By default three members of the cluster `old` serve before it. */
export interface Procedure {
  readonly command: string;
  readonly given?: (site: FakeSite) => void;
  /** The right end: a part of the site's summary, with a `code` unless it is 0, or a refusal that changes nothing. */
  readonly end: Partial<ReturnType<FakeSite['summary']> & { code: number }> | RegExp;
  /** The number of members that must run at every moment. */
  readonly upMin?: number;
  /** The member whose store it may delete. */
  readonly drops?: string;
  /** The calls that may keep failing, because another one does their work. */
  readonly replaceable?: RegExp;
}

const IDS = ['n1', 'n2', 'n3'];
const all = (state: string) => IDS.map((id) => `${id} ${state}`);
const SERVERS_PEM = { 'servers.pem': btoa('servers.pem') };

function put(file: string, text = ''): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

function wipe(site: FakeSite, ...ids: readonly string[]): void {
  for (const id of ids) {
    rmSync(site.dataOf(id), { recursive: true });
    mkdirSync(site.dataOf(id));
    site.pods.delete(id);
  }
}

/** Makes the site that the procedures begin with. */
export function prepare(site: FakeSite): void {
  for (const member of IDS) writeStore(site.dataOf(member), { member, cluster: 'old' });
  const keys = [...IDS, 'operator', 'admin'].flatMap((user) => [`${user}.pem`, `${user}.key`]);
  for (const file of ['servers.pem', ...keys]) put(join(site.directory, 'nats/certificates', file), file);
  const certificates = [...IDS, 'n4'].map((id) => [`${id}.pem`, 'earlier']);
  site.secrets.set('stele-certificates', { ...SERVERS_PEM, ...Object.fromEntries(certificates) });
}

const putSet = (site: FakeSite) => put(site.toolbox('backups/latest/n1.backup'));

function loseMost(site: FakeSite): void {
  wipe(site, 'n1', 'n2');
  putSet(site);
}

function stopN3(site: FakeSite): void {
  site.stopped = new Set(['n3']);
  site.pods.delete('n3');
}

function addN4(site: FakeSite): void {
  site.replicas = 4;
  site.settle();
  writeStore(site.dataOf('n4'), { member: 'n4', cluster: 'old' });
  site.voters.push('n4');
}

export const PROCEDURES: Readonly<Record<string, Procedure>> = {
  'restore.sh beside a cluster that serves': {
    command: 'restore.sh',
    given: putSet,
    end: /The cluster old serves, so nothing was changed/,
  },
  'restore.sh after the loss of two members': {
    command: 'restore.sh',
    given: loseMost,
    end: { stores: all('restored up'), stopped: [] },
  },
  'restore.sh --force from too few backups': {
    command: 'restore.sh --force',
    given: (site) => put(site.toolbox('data/alone.backup')),
    end: /Add --accept-loss.*No member or volume was changed/s,
  },
  'restore.sh that outlasts the hour of a backup of the stream': {
    command: 'restore.sh',
    given: (site) => put(site.toolbox('data/ageing.backup')),
    end: /The cluster old serves, so nothing was changed/,
  },
  'restore.sh --accept-loss beside a cluster that serves': {
    command: 'restore.sh --accept-loss',
    given: (site) => put(site.toolbox('data/n3 alone.backup')),
    end: /The cluster old serves, so nothing was changed/,
  },
  'install-stores.sh --force': {
    command: 'install-stores.sh --force saved',
    given: (site) => {
      for (const member of IDS) writeStore(site.toolbox('data/saved', member), { member, cluster: 'saved' });
    },
    end: { stores: all('saved up'), stopped: [] },
  },
  'copy-stores.sh': {
    command: 'copy-stores.sh',
    given: (site) => wipe(site, 'n2'),
    end: { copies: ['old-n1', 'old-n3'], stopped: IDS },
  },
  'resize.sh to the present size': { command: 'resize.sh 3', end: { stores: all('old up') }, upMin: 3 },
  'resize.sh to four': {
    command: 'resize.sh 4',
    end: { stores: [...all('old up'), 'n4 joined up'], voters: [...IDS, 'n4'] },
    upMin: 3,
  },
  'resize.sh from four': {
    command: 'resize.sh 3',
    given: addN4,
    end: { stores: all('old up'), voters: IDS, claims: IDS },
    upMin: 3,
    drops: 'n4',
  },
  'init.sh for a new cluster': {
    command: 'init.sh new',
    given: (site) => wipe(site, ...IDS),
    end: { stores: all('new up') },
  },
  'init.sh after the loss of a disk': {
    command: 'init.sh new',
    given: (site) => wipe(site, 'n3'),
    end: /This cluster has served/,
  },
  'init.sh while the only member that has served is silent': {
    command: 'init.sh new',
    given: (site) => {
      wipe(site, 'n1', 'n3');
      writeStore(site.dataOf('n1'), { member: 'n1', cluster: 'new' });
      site.silent = ['n2'];
    },
    end: /n2 does not answer/,
  },
  'init.sh after the loss of all disks': {
    command: 'init.sh new',
    given: (site) => {
      wipe(site, ...IDS);
      putSet(site);
    },
    end: /The toolbox has backups/,
  },
  'new-store.sh --new-volume': {
    command: 'new-store.sh n3 --new-volume',
    given: stopN3,
    end: { stores: ['n1 old up', 'n2 old up', 'n3 joined learns'], stopped: [] },
    upMin: 2,
    replaceable: /^stele backup .* n1$/,
  },
  'new-store.sh for a member that is only slow': {
    command: 'new-store.sh n3',
    given: (site) => {
      site.silent = ['n3'];
    },
    end: /n3 does not answer, but its pod is ready/,
  },
  'new-store.sh on a dead node': {
    command: 'new-store.sh n3 --new-volume',
    given: (site) => site.nodes.set('node3', false),
    end: /node3, the node of n3, is not ready/,
  },
  'forget-node.sh for a node that is ready': {
    command: 'forget-node.sh node3',
    end: /is ready, so nothing was changed/,
  },
  'forget-node.sh for a dead node': {
    command: 'forget-node.sh node3',
    given: (site) => site.nodes.set('node3', false),
    end: { stores: ['n1 old up', 'n2 old up', 'n3 empty down'], nodes: ['node1', 'node2', 'node4'] },
    upMin: 2,
  },
  'member.sh stop, by a user who may not see nodes': {
    command: 'member.sh stop n3',
    given: (site) => {
      site.forbidden = ['get nodes'];
    },
    end: { stores: ['n1 old up', 'n2 old up', 'n3 old down'], stopped: ['n3'] },
    upMin: 2,
  },
  'member.sh start': { command: 'member.sh start n3', given: stopN3, end: { stores: all('old up') }, upMin: 2 },
  'restart.sh': {
    command: 'restart.sh',
    end: { stores: all('old up'), outdated: 0, done: [1, 2, 3].map((index) => `evict stele-${index}`) },
    upMin: 2,
  },
  'restart.sh while a member is stopped': { command: 'restart.sh', given: stopN3, end: /are stopped: n3/ },
  'restart.sh while a member without a pod is down': {
    command: 'restart.sh',
    given: (site) => site.voters.push('n4'),
    end: /A member is down/,
  },
  'restart.sh without a status': {
    command: 'restart.sh',
    given: (site) => {
      site.silent = IDS;
    },
    end: /gets no status from STELE_HTTP in stele-1 stele-2 stele-3/,
  },
  'restart.sh by a user who may not exec': {
    command: 'restart.sh',
    given: (site) => {
      site.forbidden = ['create pods'];
    },
    end: /You may not exec in pods/,
  },
  'secrets.sh': {
    command: 'secrets.sh',
    end: {
      secrets: {
        'stele-certificates': { 'n1.pem': btoa('n1.pem'), 'n4.pem': 'earlier' },
        'stele-operator': SERVERS_PEM,
      },
    },
  },
  'secrets.sh with another authority': {
    command: 'secrets.sh',
    given: (site) => site.secrets.set('stele-certificates', { 'servers.pem': 'another' }),
    end: /has another servers.pem/,
  },
  'back-up.sh': { command: 'back-up.sh', end: { done: ['job'] } },
  'as-admin.sh': { command: 'as-admin.sh import export.jsonl', end: { done: ['import'], keysInMemory: [] } },
};
