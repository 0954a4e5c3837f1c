import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { NatsConnection } from 'nats';
import { gatherStatus } from '../../../src/cli/admin/cluster/gather.ts';
import { DEFAULT_PREFIX } from '../../../src/common/contract/subjects.ts';
import { hostOf } from '../hosts.ts';
import { endedOf, startServer } from '../servers.ts';
import { type Site, until } from '../site.ts';
import type { Contender, Replica } from './contender.ts';
import { type NatsCluster, startNatsCluster } from './nats-cluster.ts';

const run = promisify(execFile);
const STATUS_TIMEOUT_MS = 300;

export interface SteleOptions {
  /** A word that names the directory. */
  readonly name: string;
  /** The `dist/cli/main.js` of the build to measure. */
  readonly main: string;
  readonly natsServer: string;
  readonly members: number;
  /** The prefix of the subjects; `register` unless given. */
  readonly prefix?: string;
  /** Running NATS servers; new ones are started unless given. */
  readonly nats?: NatsCluster;
  /** Whether the new NATS servers are joined by gateways. */
  readonly hasGateways?: boolean;
  /** Makes the command that runs a member; `node` with these arguments unless given. */
  readonly commandOf?: (member: MemberCommand) => readonly [string, ...string[]];
}

export interface MemberCommand {
  readonly id: string;
  readonly dataDir: string;
  readonly url: string;
  /** The arguments of `node` for a process that is only this member. */
  readonly args: readonly string[];
}

/** A cluster of members. Each is a process with its own one of three NATS servers; five members share them. */
export interface Stele extends Contender {
  readonly members: readonly Member[];
  readonly connection: NatsConnection;
  /** Makes a new store for a member, without a vote, and starts it. */
  readonly learn: (id: string) => Promise<Member>;
  /** Changes the members: runs `stele members` with these arguments. */
  readonly change: (...args: readonly string[]) => Promise<void>;
  /** Runs a command of stele against the cluster. */
  readonly run: (...args: readonly string[]) => Promise<unknown>;
  /** Waits until these members serve, or all of them. */
  readonly serving: (ids?: readonly string[]) => Promise<void>;
}

export interface Member extends Replica {
  readonly id: string;
  /** Starts a member again that was killed. */
  readonly start: () => void;
}

export async function startStele(site: Site, options: SteleOptions): Promise<Stele> {
  const { name, main, natsServer, members: count, prefix = DEFAULT_PREFIX, hasGateways = false } = options;
  site.undo.add(() => rm(join(site.directory, name), { recursive: true, force: true }));
  const nats = options.nats ?? (await startNatsCluster(site, { binary: natsServer, name, hasGateways }));
  const ids = Array.from({ length: count }, (_, index) => `n${index + 1}`);
  const members: Member[] = [];
  const stele = (...args: readonly string[]) => run(process.execPath, [main, ...args]);
  const dataDirOf = (id: string) => join(site.directory, name, id);
  const onNats = ['--nats', nats.addresses.map((address) => `nats://${address}`).join(), '--prefix', prefix];
  const startOn = (id: string, index: number): Member => {
    const dataDir = dataDirOf(id);
    const place = index % nats.addresses.length;
    const url = `nats://${nats.addresses[place]}`;
    const log = ['--log-format', 'json', '--log-level', 'warn'];
    const args = [main, 'node', '--data', dataDir, '--nats', url, '--prefix', prefix, ...log];
    const [command, ...rest] = options.commandOf?.({ id, dataDir, url, args }) ?? [process.execPath, ...args];
    const launch = () => startServer(site, `member ${id}`, command, rest, hostOf(site, place));
    let server = launch();
    const start = () => {
      server = launch();
    };
    return { id, dataDir, server: () => server, start };
  };
  for (const [index, id] of ids.entries()) {
    await stele('init', '--id', id, '--members', ids.join(), '--data', dataDirOf(id));
    members.push(startOn(id, index));
  }
  const serving = async (wanted: readonly string[] = ids) => {
    const startMs = Date.now();
    await until(`members ${wanted} serve`, site.signal, async () => {
      const ended = endedOf(members.filter(({ id }) => wanted.includes(id)).map(({ server }) => server()));
      if (ended !== undefined) throw new Error(ended);
      // All must answer the same request, so a slow machine gets more and more time for it.
      const timeoutMs = Math.max(STATUS_TIMEOUT_MS, (Date.now() - startMs) / 8);
      const statuses = await gatherStatus(nats.connection, timeoutMs, { prefixes: [prefix] });
      const own = statuses.filter((status) => status.prefix === prefix);
      const up = own.filter(({ member, state }) => wanted.includes(member) && state === 'serving');
      if (up.length === wanted.length) return true;
      throw new Error(
        `The members that answered are: ${own.map(({ member, state }) => `${member} ${state}`).join(', ')}.`,
      );
    });
  };
  await serving();
  return {
    id: name,
    label: `stele, ${count} members`,
    note: 'durable when it answers; a read of what is decided is linearizable',
    get servers() {
      return [...nats.servers, ...members.map(({ server }) => server())];
    },
    load: { system: 'stele', servers: nats.addresses, frame: true },
    members,
    replicas: members,
    leader: async () => {
      const statuses = await gatherStatus(nats.connection, STATUS_TIMEOUT_MS, { prefixes: [prefix] });
      return ids.indexOf(statuses.find(({ oneRoundTrip, takesWrites }) => oneRoundTrip && takesWrites)?.member ?? '');
    },
    connection: nats.connection,
    learn: async (id) => {
      await stele('init', '--learner', '--id', id, '--data', dataDirOf(id), ...onNats);
      return startOn(id, Number(id.slice(1)) - 1);
    },
    change: async (...args) => void (await stele('members', ...args, ...onNats)),
    run: (...args) => stele(...args, ...onNats),
    serving,
  };
}
