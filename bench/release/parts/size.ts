import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { aside, startCluster } from '../../growth/clusters.ts';
import { peakMemoryBytes } from '../../harness/cpu.ts';
import type { SystemId } from '../../harness/gather.ts';
import { LARGE_IN_FLIGHT, readAtRandom } from '../../harness/large-loads.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import { COLD_FACTOR } from '../../harness/turns.ts';
import { type Figures, record, SYSTEMS } from '../results.ts';
import { figuresOf } from './requests.ts';
import { type Run, startAll, withBefore } from './run.ts';

const MIB_BYTES = 1_048_576;

/**
 * Fills one system at a time, so that each has the whole page cache, and measures its reads, disk and memory.
 * @param name begins the names of the figures.
 */
export async function measureSize(run: Run, name: string, keys: number): Promise<Figures> {
  const figures: Figures = {};
  for (const system of withBefore(run, SYSTEMS)) {
    const own = await aside(run, (alone) => measureAlone(alone, system, name, keys));
    for (const [figure, samples] of Object.entries(own)) figures[figure] = { ...figures[figure], ...samples };
  }
  return figures;
}

/** Each of the three servers gives one sample of its size. */
async function measureAlone(run: Run, system: SystemId, name: string, keys: number): Promise<Figures> {
  const { site, client, extent } = run;
  const stele = system === 'stele' ? await startCluster(run, system, 3) : undefined;
  const contenders = stele === undefined ? await startAll(run, [system]) : [stele];
  // These are the first reads of the servers.
  const warmSeconds = COLD_FACTOR * run.warmSeconds;
  const turns = { site, client, contenders, everyone: contenders, ...extent, warmSeconds };
  const cells = await readAtRandom({ ...turns, inFlight: [LARGE_IN_FLIGHT] }, keys);
  const figures = { ...figuresOf(name, cells), ...memoryOf(name, contenders) };
  for (const { id, replicas = [] } of contenders) {
    record(figures, `${name}.keys`, id, [keys]);
    for (const { dataDir } of replicas)
      record(figures, `${name}.diskMib`, id, [(await bytesBelow(dataDir)) / MIB_BYTES]);
  }
  if (stele === undefined) return figures;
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

export async function bytesBelow(directory: string): Promise<number> {
  let bytes = 0;
  for (const path of await readdir(directory, { recursive: true })) {
    // A running server may delete a file meanwhile.
    const file = await stat(join(directory, path)).catch(() => undefined);
    if (file?.isFile()) bytes += file.size;
  }
  return bytes;
}
