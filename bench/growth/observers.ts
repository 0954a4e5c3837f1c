import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gatherStatus } from '../../src/admin/cluster/gather.ts';
import { type Server, startServer } from '../harness/servers.ts';
import { until } from '../harness/site.ts';
import type { Contender } from '../harness/systems/contender.ts';
import type { Stele } from '../harness/systems/stele.ts';
import { type Setting, startCluster } from './clusters.ts';
import { createsAndReads, type Part } from './shapes.ts';

const COUNTS = [0, 3];
const STATUS_TIMEOUT_MS = 300;

const run = promisify(execFile);

/** Compares three members alone with three that have an observer each. These copy the registers while others are created. */
export async function measureObservers(setting: Setting): Promise<Part> {
  const contenders: Contender[] = [];
  for (const count of COUNTS) {
    const cluster = await startCluster(setting, `observers-${count}`, 3);
    const observers: Server[] = [];
    while (observers.length < count) observers.push(await startObserver(setting, cluster, observers.length));
    const label = count === 0 ? '3 members alone' : `with ${count} observers`;
    contenders.push({ ...cluster, label, servers: [...cluster.servers, ...observers] });
  }
  return await createsAndReads(setting, contenders);
}

/** Starts an observer next to one of the members, on the same NATS server. */
async function startObserver({ site, stele: main }: Setting, cluster: Stele, index: number): Promise<Server> {
  const id = `o${index + 1}`;
  const dataDir = join(site.directory, cluster.id, id);
  const place = ['--data', dataDir, '--nats', `nats://${cluster.load.servers[index]}`];
  await run(process.execPath, [main, 'init', '--learner', '--id', id, ...place]);
  const args = [main, 'node', '--observer', ...place, '--log-format', 'json', '--log-level', 'warn'];
  const server = startServer(site, `observer ${id}`, process.execPath, args);
  await until(`observer ${id} serves`, site.signal, async () => {
    const statuses = await gatherStatus(cluster.connection, STATUS_TIMEOUT_MS);
    return statuses.some(({ member, state }) => member === id && state === 'serving') || undefined;
  });
  return server;
}
