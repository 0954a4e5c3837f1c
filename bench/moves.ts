import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { createRegisters } from '../src/index.ts';
import { type Cluster, exitOf, startCluster } from '../test/support/cluster.ts';
import { wholeNumbers } from './harness/options.ts';

const [MOVES] = new Command('npm run bench -- moves')
  .description('Measures the bytes that a move of marks adds to the files of a store, in an idle cluster of three.')
  .argument('[moves]', 'how many moves to make', (text) => wholeNumbers(1)(text)[0], 300)
  .parse().processedArgs as [number];
const MARKS = [1, 1_000];

async function entriesOf(cluster: Cluster): Promise<number> {
  return Math.min(...(await cluster.ready()).map(({ retirement }) => retirement?.entries ?? 0));
}

/** Stops the members, so that their files are complete, and returns the size of the largest store. */
async function stoppedBytes(cluster: Cluster): Promise<number> {
  const bytesOf = async (id: string) => {
    cluster.process(id).signal('SIGTERM');
    await exitOf(cluster.process(id));
    const directory = cluster.dataDir(id);
    const files = await Promise.all((await readdir(directory)).map((file) => stat(join(directory, file))));
    return files.reduce((sum, { size }) => sum + size, 0);
  };
  return Math.max(...(await Promise.all(cluster.members.map(bytesOf))));
}

/** Lets the marks move, and returns the entries and the bytes that there are then. */
async function after(cluster: Cluster, moves: number): Promise<{ entries: number; bytes: number }> {
  const wanted = (await entriesOf(cluster)) + moves;
  while ((await entriesOf(cluster)) < wanted) await sleep(1_000);
  return { entries: await entriesOf(cluster), bytes: await stoppedBytes(cluster) };
}

async function measure(marks: number): Promise<string> {
  const cluster = await startCluster();
  try {
    await cluster.ready();
    const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
    const names = Array.from({ length: marks }, (_, at) => `tenants.${String(at).padStart(4, '0')}.pay`);
    await Promise.all(names.map((name) => registers.retire(name, { keep: '1s' })));
    // By then the stores have saved a snapshot of the rules, which later ones only replace.
    const first = await after(cluster, 64);
    for (const id of cluster.members) cluster.start(id);
    const last = await after(cluster, MOVES);
    const entries = last.entries - first.entries;
    return `${marks} marks: ${Math.round((last.bytes - first.bytes) / entries)} bytes for each of ${entries} moves`;
  } finally {
    await cluster.stop();
  }
}

const runs = MARKS.map(measure);
// A failure ends this process, which would leave the members of the other cluster running.
await Promise.allSettled(runs);
console.log((await Promise.all(runs)).join('\n'));
