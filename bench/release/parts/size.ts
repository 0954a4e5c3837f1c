import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { startCluster } from '../../growth/clusters.ts';
import { peakMemoryBytes } from '../../harness/cpu.ts';
import { LARGE_IN_FLIGHT, readAtRandom } from '../../harness/large-loads.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import { type Figures, record } from '../results.ts';
import { figuresOf } from './requests.ts';
import { type Run, startAll, withBefore } from './run.ts';

const MIB_BYTES = 1_048_576;

/**
 * Fills each system, and measures its reads, disk and memory. Each of the three servers gives one sample of its size.
 * @param name begins the names of the figures.
 */
export async function measureSize(run: Run, name: string, keys: number): Promise<Figures> {
  const { site, client, extent, warmSeconds } = run;
  const stele = await startCluster(run, 'stele', 3);
  const contenders = [stele, ...(await startAll(run, withBefore(run, ['jetstream-durable', 'etcd'])))];
  const turns = { site, client, contenders, everyone: contenders, ...extent, warmSeconds };
  const cells = await readAtRandom({ ...turns, inFlight: [LARGE_IN_FLIGHT] }, keys);
  const figures = { ...figuresOf(name, cells), ...memoryOf(name, contenders) };
  for (const { id, replicas = [] } of contenders) {
    record(figures, `${name}.keys`, id, [keys]);
    for (const { dataDir } of replicas)
      record(figures, `${name}.diskMib`, id, [(await bytesBelow(dataDir)) / MIB_BYTES]);
  }
  for (const { id, server, start } of stele.members) {
    await server().kill();
    const startedMs = performance.now();
    start();
    await stele.serving([id]);
    record(figures, `${name}.restartMs`, stele.id, [performance.now() - startedMs]);
  }
  return figures;
}

/** Reads the peak memory of each server that still runs. */
export function memoryOf(name: string, contenders: readonly Contender[]): Figures {
  const figures: Figures = {};
  for (const { id, replicas = [] } of contenders) {
    const running = replicas.map(({ server }) => server()).filter(({ ended }) => ended() === undefined);
    const peaksMib = running.map(({ pid }) => peakMemoryBytes(pid) / MIB_BYTES);
    record(figures, `${name}.memoryMib`, id, peaksMib);
  }
  return figures;
}

async function bytesBelow(directory: string): Promise<number> {
  let bytes = 0;
  for (const path of await readdir(directory, { recursive: true })) {
    // A running server may delete a file meanwhile.
    const file = await stat(join(directory, path)).catch(() => undefined);
    if (file?.isFile()) bytes += file.size;
  }
  return bytes;
}
