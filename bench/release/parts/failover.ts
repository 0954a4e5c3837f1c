import { setTimeout as sleep } from 'node:timers/promises';
import { aside } from '../../growth/clusters.ts';
import { drive, LIBRARY_TRIES } from '../../harness/client.ts';
import type { SystemId } from '../../harness/gather.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import { NATS_SERVER } from '../../harness/servers.ts';
import { until } from '../../harness/site.ts';
import { withSyncDelay } from '../../harness/sync-delay.ts';
import { pauseOf } from '../../network/regions/pauses.ts';
import { throughLibrary } from '../../service/contenders.ts';
import { connectWriter, VALUE } from '../../service/load/libraries.ts';
import { type Figures, record, SYSTEMS } from '../results.ts';
import { leaderOf, type Run, startWarm, withBefore } from './run.ts';
import { SYNC_DELAY_MS } from './syncs.ts';

export const FAILOVER_IN_FLIGHT = 256;
const PROBE_MS = 20;
/** The time for which the measured load runs before the kill. */
const CALM_MS = 2_000;
/** The load goes on for this long after the kill. If the answers have not resumed by then, there is no figure. */
const AFTER_MS = 4_000;

/** Kills the process that leads the writes, or the NATS server of stele's home, in a new cluster for each sample. */
export async function measureFailover(plain: Run): Promise<Figures> {
  const run = { ...plain, site: withSyncDelay(plain.site, SYNC_DELAY_MS) };
  const figures: Figures = {};
  for (let round = 0; round < run.extent.rounds; round += 1) {
    for (const system of withBefore(run, SYSTEMS)) {
      const tookMs = await aside(run, (own) => pauseMs(own, system, 'leader'));
      record(figures, 'failover.pauseMs', system, [tookMs]);
    }
    for (const build of withBefore(run, ['stele'])) {
      record(figures, 'failover.serverPauseMs', build, [await aside(run, (own) => pauseMs(own, build, 'nats'))]);
      record(figures, 'failover.slowestMs', build, [await aside(run, (own) => slowestMs(own, build))]);
    }
  }
  return figures;
}

/** Returns the time from the kill until a write that began after it has succeeded. */
export async function pauseMs(run: Run, system: SystemId, victim: 'leader' | 'nats'): Promise<number> {
  const { signal, undo } = run.site;
  const [contender] = await startWarm(run, [system]);
  const { place, server: leader } = await leaderOf(run, contender);
  const server =
    victim === 'leader' ? leader : contender.servers.filter(({ name }) => name.startsWith(NATS_SERVER))[place];
  if (server === undefined) throw new Error(`The leader of ${contender.label} has no NATS server.`);
  const { load } = throughLibrary(contender, run, 1);
  const store = await connectWriter({ ...load, servers: load.servers.filter((_, other) => other !== place) });
  undo.add(() => store.close());
  const write = () => store.create(`probe.${freshPrefix()}`, VALUE);
  for (const endMs = performance.now() + CALM_MS; performance.now() < endMs; await sleep(PROBE_MS)) await write();

  const killedMs = performance.now();
  await server.kill();
  let tookMs: number | undefined;
  const onWon = () => {
    tookMs ??= performance.now() - killedMs;
  };
  // Writes fail or hang until there is a new leader.
  const probes = setInterval(() => write().then(onWon, () => undefined), PROBE_MS);
  undo.add(() => clearInterval(probes));
  return until(`a write to ${contender.label} after the kill`, signal, async () => tookMs);
}

/** Returns the slowest write of stele under load, where the client has to repeat those that the home took with it. */
async function slowestMs(run: Run, build: SystemId): Promise<number> {
  const { client, site } = run;
  const [stele] = await startWarm(run, [build]);
  const { server } = await leaderOf(run, stele);
  const work = { operation: 'create', prefix: freshPrefix(), inFlight: FAILOVER_IN_FLIGHT, retry: true } as const;
  const times = { ...LIBRARY_TRIES, warmup: `${CALM_MS / 2}ms`, duration: `${CALM_MS / 2 + AFTER_MS}ms` };
  const [figure] = await Promise.all([
    drive(client, { ...stele.load, ...work, ...times, timeline: true }, site.signal),
    sleep(CALM_MS).then(server.kill),
  ]);
  const { ms, hasEnded } = pauseOf(figure);
  return hasEnded ? ms : Number.NaN;
}
