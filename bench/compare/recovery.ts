import { gatherStatus } from '../../src/cli/admin/cluster/gather.ts';
import { drive } from '../harness/client.ts';
import { repeating } from '../harness/large-loads.ts';
import { freshPrefix } from '../harness/prepare.ts';
import { until } from '../harness/site.ts';
import { type Member, type Stele, startStele } from '../harness/systems/stele.ts';
import { inOrderOf } from '../harness/turns.ts';
import type { Run } from '../release/parts/run.ts';
import { bytesBelow } from '../release/parts/size.ts';
import { MIXED } from '../release/parts/syncs.ts';
import { BUILDS, type Build, type RunOfBoth } from './builds.ts';
import type { Comparison } from './verdict.ts';

/** The writes that a member misses in each round. Five rounds make 80 MB of values. */
const MISSED = { operation: 'create', count: 14_500, valueBytes: MIXED.valueBytes, inFlight: 500 } as const;
const STATUS_TIMEOUT_MS = 100;

/** Measures how soon a killed member serves again and has caught up, and the size of the stores afterwards. */
export async function recovery(run: RunOfBoth): Promise<Comparison[]> {
  const { site, natsServer, extent } = run;
  const start = (name: Build) => startStele(site, { name, main: run[name], natsServer, members: 3 });
  const clusters = { stele: await start('stele'), before: await start('before') };
  const starts = figureNamed('start after a kill, ms');
  const catchUps = figureNamed('catching up, ms');
  const disks = figureNamed('disk for each register, bytes');
  for (let round = 0; round < extent.rounds; round += 1) {
    for (const build of inOrderOf(round, BUILDS)) {
      const { startMs, catchUpMs } = await missWrites(run, clusters[build], (round + 1) * MISSED.count);
      starts[build].push(startMs);
      catchUps[build].push(catchUpMs);
    }
  }
  for (const build of BUILDS) {
    for (const { dataDir } of clusters[build].members)
      disks[build].push((await bytesBelow(dataDir)) / (extent.rounds * MISSED.count));
  }
  return [starts, catchUps, disks];
}

function figureNamed(name: string): Comparison & Record<Build, number[]> {
  return { name, better: 'lower', stele: [], before: [] };
}

/** @param total the registers of the cluster after these writes. */
async function missWrites({ site, client }: Run, cluster: Stele, total: number) {
  const { id, server, start } = cluster.members.at(-1) as Member;
  await server().kill();
  await drive(client, { ...repeating(cluster.load), ...MISSED, prefix: freshPrefix() }, site.signal);
  const startedMs = performance.now();
  start();
  await cluster.serving([id]);
  const servingMs = performance.now();
  await until(`${id} catches up`, site.signal, async () => {
    const statuses = await gatherStatus(cluster.connection, STATUS_TIMEOUT_MS);
    return statuses.find(({ member, registers }) => member === id && registers >= total);
  });
  return { startMs: servingMs - startedMs, catchUpMs: performance.now() - servingMs };
}
