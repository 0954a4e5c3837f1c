import type { Setting } from '../../growth/clusters.ts';
import { drive } from '../../harness/client.ts';
import { buildClient } from '../../harness/client-build.ts';
import { gather, NO_ETCD_LIBRARY, type SystemId } from '../../harness/gather.ts';
import { KEYS, QUICK_KEYS } from '../../harness/large-loads.ts';
import type { CommonOptions } from '../../harness/options.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import type { Server } from '../../harness/servers.ts';
import { type Site, until } from '../../harness/site.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import { COLD_FACTOR } from '../../harness/turns.ts';
import { SYSTEMS } from '../results.ts';

export const FULL = { rounds: 5, seconds: 5, warmupSeconds: 1, warmSeconds: 5, keys: KEYS };
const QUICK = { rounds: 1, seconds: 1, warmupSeconds: 0.1, warmSeconds: 1, keys: QUICK_KEYS };
const WARM_IN_FLIGHT = 64;

/** The surroundings and sizes of each part. */
export interface Run extends Setting {
  readonly etcd: string;
  /** The `main.js` of an earlier build of stele, which some parts are compared with. */
  readonly before?: string;
  readonly warmSeconds: number;
  /** The keys in the two stores whose size is measured. */
  readonly keys: readonly [smaller: number, larger: number];
}

export type RunOptions = CommonOptions & Pick<Run, 'etcd' | 'before'>;

/**
 * Builds the load client, and settles the sizes of a part.
 * @param full the sizes that differ from those of a release, unless the run is a quick one.
 */
export async function runOf(
  site: Site,
  options: RunOptions,
  systems: readonly SystemId[] = SYSTEMS,
  full: Partial<typeof FULL> = {},
): Promise<Run> {
  const wantsEtcd = systems.includes('etcd');
  const { client, speaksEtcd } = await buildClient(site.tell, wantsEtcd);
  if (wantsEtcd && !speaksEtcd) throw new Error(`No etcd: ${NO_ETCD_LIBRARY}`);
  const sizes = options.quick ? QUICK : { ...FULL, ...full };
  const { stele, before, natsServer, etcd, rounds = sizes.rounds, seconds = sizes.seconds } = options;
  const extent = { inFlight: [], rounds, seconds, warmupSeconds: sizes.warmupSeconds };
  return { ...sizes, site, client, stele, natsServer, etcd, extent, ...(before === undefined ? {} : { before }) };
}

/** Adds the earlier build to some systems, if the run has one. */
export function withBefore({ before }: Pick<Run, 'before'>, systems: readonly SystemId[]): readonly SystemId[] {
  return before === undefined ? systems : [...systems, 'before'];
}

/** Starts all of these systems, or throws. */
export async function startAll(run: Run, systems: readonly SystemId[], hasGateways = false) {
  const { contenders, missing } = await gather(run.site, systems, { ...run, speaksEtcd: true, hasGateways });
  if (missing.length > 0) throw new Error(missing.join('\n'));
  return contenders as readonly [Contender, ...Contender[]];
}

/** Like `startAll`, and gives each system the warm-up for new servers. It has small values, as large ones would fill the disk. */
export async function startWarm(run: Run, systems: readonly SystemId[]) {
  const contenders = await startAll(run, systems);
  const duration = `${COLD_FACTOR * run.warmSeconds}s`;
  const writes = { operation: 'create', inFlight: WARM_IN_FLIGHT, flood: true, warmup: '0s', duration } as const;
  for (const { load } of contenders)
    await drive(run.client, { ...load, ...writes, prefix: freshPrefix() }, run.site.signal);
  return contenders;
}

/** Waits until a replica leads the writes. */
export function leaderOf(
  { site }: Run,
  { label, leader, replicas }: Contender,
): Promise<{ place: number; server: Server }> {
  return until(`the leader of ${label}`, site.signal, async () => {
    const place = (await leader?.()) ?? -1;
    const server = replicas?.[place]?.server();
    return server && { place, server };
  });
}
