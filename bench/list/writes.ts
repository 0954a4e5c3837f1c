import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createRegisters } from '../../src/index.ts';
import { type Cluster, startCluster } from '../../test/support/cluster.ts';
import { SHIPPED_MAIN } from '../../test/support/command.ts';
import type { Site } from '../harness/site.ts';
import { nameOf, untilIndexed, VALUE } from './stores.ts';

const IN_FLIGHT = 1_024;

/** The index cannot be switched off, so these variants patch it before the command line starts. */
const PATCHES = {
  without: 'Indexer.prototype.wake = () => undefined;',
  burst: '',
  // The backlog is at its bound from the start, as it is under a load that never ends.
  endless: `const { get } = Object.getOwnPropertyDescriptor(NameIndex.prototype, 'backlog');
    Object.defineProperty(NameIndex.prototype, 'backlog', { get() { return get.call(this) + BACKLOG_MAX; } });`,
};
type Variant = keyof typeof PATCHES;

/** Measures writes a second in a cluster of each variant, in turns. */
export async function measureWrites(site: Site, writes: number, rounds: number): Promise<Record<Variant, number[]>> {
  const rates: Record<Variant, number[]> = { without: [], burst: [], endless: [] };
  const clusters: [Variant, Cluster][] = [];
  for (const variant of Object.keys(PATCHES) as Variant[]) clusters.push([variant, await startVariant(site, variant)]);
  // Round 0 warms up.
  for (let round = 0; round <= rounds; round += 1) {
    for (const [variant, cluster] of round % 2 === 0 ? clusters : clusters.toReversed()) {
      site.signal.throwIfAborted();
      const rate = await writesPerSecond(cluster, `round-${round}`, writes);
      if (round > 0) rates[variant].push(rate);
      await untilIndexed(cluster.members.map(cluster.dataDir));
    }
  }
  return rates;
}

async function startVariant(site: Site, variant: Variant): Promise<Cluster> {
  const urlOf = (path: string) => JSON.stringify(new URL(path, pathToFileURL(SHIPPED_MAIN)));
  const main = join(site.directory, `${variant}.mjs`);
  const lines = [
    `import { BACKLOG_MAX, Indexer } from ${urlOf('../store/names/indexer.js')};`,
    `import { NameIndex } from ${urlOf('../store/names/name-index.js')};`,
    PATCHES[variant],
    `await import(${urlOf('main.js')});`,
  ];
  await writeFile(main, lines.join('\n'));
  const cluster = await startCluster({ main });
  site.undo.add(() => cluster.stop());
  await cluster.ready();
  return cluster;
}

async function writesPerSecond(cluster: Cluster, scope: string, writes: number): Promise<number> {
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const startedMs = performance.now();
  let next = 0;
  const writer = async () => {
    while (next < writes) await registers.write(`${scope}.${nameOf(next++, writes)}`, VALUE);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, writer));
  return (1_000 * writes) / (performance.now() - startedMs);
}
