import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { peakMemoryBytes } from '../harness/cpu.ts';
import { measureRequests } from '../harness/requests.ts';
import type { Contender } from '../harness/systems/contender.ts';
import type { Stele } from '../harness/systems/stele.ts';
import type { Cell } from '../harness/turns.ts';
import { prefill, type Setting, startCluster } from './clusters.ts';

/** Reads need some registers, even in a store that is otherwise empty. */
const READABLE_MIN = 10_000;
const PREFIX = 'exists';
const STATUS_TIMEOUT_MS = 3_000;

export interface RegistersPart {
  readonly rows: readonly { readonly id: string; readonly label: string; readonly registers: number }[];
  readonly cells: readonly Cell[];
  readonly stores: readonly StoreFigures[];
}

/** Memory, disk and start time of the largest member of a cluster. */
export interface StoreFigures {
  /** Registers in the store when its size on disk was taken, before the turns. */
  readonly registers: number;
  readonly diskBytes: number;
  /** The time from the start of a killed member's process until it serves, to about a fifth of a second. */
  readonly restartMs: number;
  /** The peak from the start of the cluster to the end of the turns. */
  readonly peakMemoryBytes: number;
}

/** Measures clusters that already hold different numbers of registers, in turns. */
export async function measureRegisters(setting: Setting, sizes: readonly number[]): Promise<RegistersPart> {
  const clusters: (Omit<StoreFigures, 'peakMemoryBytes'> & { contender: Contender; cluster: Stele; size: number })[] =
    [];
  for (const size of sizes) {
    const cluster = await startCluster(setting, `registers-${size}`, 3);
    const keys = Math.max(size, READABLE_MIN);
    await prefill(setting, cluster, PREFIX, keys);
    const label = `${size.toLocaleString('en')} registers`;
    const store = await storeFigures(setting, cluster);
    clusters.push({ cluster, size, ...store, contender: { ...cluster, label, reads: { prefix: PREFIX, keys } } });
  }
  const contenders = clusters.map(({ contender }) => contender);
  const { site, client, extent } = setting;
  const cells = await measureRequests({ site, client, contenders, everyone: contenders, ...extent });
  const stores = clusters.map(({ cluster, registers, diskBytes, restartMs }) => {
    const peaks = cluster.members.map(({ server }) => peakMemoryBytes(server().pid));
    return { registers, diskBytes, restartMs, peakMemoryBytes: Math.max(...peaks) };
  });
  const rows = clusters.map(({ contender: { id, label }, size }) => ({ id, label, registers: size }));
  return { rows, cells, stores };
}

async function storeFigures({ site }: Setting, cluster: Stele): Promise<Omit<StoreFigures, 'peakMemoryBytes'>> {
  const statuses = await gatherStatus(cluster.connection, STATUS_TIMEOUT_MS);
  const sizes = await Promise.all(cluster.members.map(({ dataDir }) => bytesIn(dataDir)));
  const [member] = cluster.members;
  if (member === undefined) throw new Error('a cluster without members');
  await member.server().kill();
  const startedMs = performance.now();
  member.start();
  await cluster.serving([member.id]);
  const restartMs = performance.now() - startedMs;
  const registers = Math.max(...statuses.map((status) => status.registers));
  site.tell(`${cluster.id}: ${member.id} served ${(restartMs / 1_000).toFixed(1)} s after its start`);
  return { registers, diskBytes: Math.max(...sizes), restartMs };
}

async function bytesIn(directory: string): Promise<number> {
  const files = await readdir(directory);
  const sizes = await Promise.all(files.map(async (file) => (await stat(join(directory, file))).size));
  return sizes.reduce((sum, size) => sum + size, 0);
}
