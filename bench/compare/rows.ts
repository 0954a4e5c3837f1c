import { aside } from '../growth/clusters.ts';
import { fillForReads, KEYS, LARGE_IN_FLIGHT, repeating, VALUE_BYTES, writeValues } from '../harness/large-loads.ts';
import { median } from '../harness/median.ts';
import { withSyncDelay } from '../harness/sync-delay.ts';
import { startStele } from '../harness/systems/stele.ts';
import { type Cell, COLD_FACTOR, inOrderOf, type Plan, type Turn, takeTurns } from '../harness/turns.ts';
import { pauseMs } from '../release/parts/failover.ts';
import { throughService } from '../release/parts/requests.ts';
import { memoryOf } from '../release/parts/size.ts';
import { MIXED, SYNC_DELAY_MS } from '../release/parts/syncs.ts';
import { behindRoute, ROUTE_IN_FLIGHT } from '../service/contenders.ts';
import { IN_FLIGHT_MAX, TIMES_THE_CAPACITY } from '../slow/floods.ts';
import { BUILDS, type Build, type RunOfBoth } from './builds.ts';
import { recovery } from './recovery.ts';
import type { Comparison } from './verdict.ts';

type Turns = Omit<Plan, 'operation'>;
type Row = (run: RunOfBoth) => Promise<Comparison[]>;

const PLAIN = { members: 3, syncDelayMs: 0 };
const NETWORK_DISK = { members: 3, syncDelayMs: SYNC_DELAY_MS };
/** One member gets all reads and all writes. */
const SLOW_DISK = { members: 1, syncDelayMs: 20 };
type Cluster = typeof PLAIN;

const SMALL = { ...MIXED, keys: KEYS[0], valueBytes: 64 };
const LARGE = { ...MIXED, keys: 10_000, valueBytes: 4_096, readers: 32 };
/** Reads that every build keeps up with, so that both have the same work. */
const STEADY_READS_PER_SECOND = 200;
/** The capacity is measured with this many writes in flight. A flood fills the queues in its first seconds. */
const FLOOD = { valueBytes: VALUE_BYTES[0], inFlight: 256, warmupSeconds: 2 };
const LIBRARY_IN_FLIGHT = 256;
/** Each sample of a failover needs a new cluster, so it gets only this share of the warm-up. */
const FAILOVER_WARM_SHARE = 0.1;

/** The rows by their names. Each starts new servers. */
export const ROWS = {
  writes: (run) => writes(run, PLAIN, [1, 64, 1_024]),
  'writes-2ms': (run) => writes(run, NETWORK_DISK, [1, 64]),
  'writes-60kb': largeWrites,
  flood,
  reads,
  'reads-64b-2ms': (run) => readsAndWrites(run, NETWORK_DISK, SMALL),
  'reads-1kb-2ms': (run) => readsAndWrites(run, NETWORK_DISK, MIXED),
  'reads-4kb-2ms': (run) => readsAndWrites(run, NETWORK_DISK, LARGE),
  'reads-64b-20ms': (run) => readsAndWrites(run, SLOW_DISK, SMALL),
  'reads-1kb-20ms': (run) => readsAndWrites(run, SLOW_DISK, MIXED),
  'reads-4kb-20ms': (run) => readsAndWrites(run, SLOW_DISK, LARGE),
  'reads-1kb-paced': pacedReads,
  library,
  middleware,
  failover,
  recovery,
} satisfies Record<string, Row>;

async function writes(run: RunOfBoth, cluster: Cluster, inFlight: readonly number[]): Promise<Comparison[]> {
  const turns = await startBoth(run, cluster);
  const contenders = turns.contenders.map((one) => ({ ...one, load: repeating(one.load) }));
  const cells = await takeTurns({ ...turns, contenders, operation: 'create', inFlight });
  const figures = inFlight.map((count) => {
    const own = cells.filter((cell) => cell.inFlight === count);
    return count === 1 ? p50Of('a lone write', own) : rateOf(`${count} in flight`, own);
  });
  return [...figures, peakMemoryOf(turns)];
}

async function largeWrites(run: RunOfBoth): Promise<Comparison[]> {
  const turns = { ...(await startBoth(run, PLAIN)), inFlight: [LARGE_IN_FLIGHT] };
  return [rateOf(`${LARGE_IN_FLIGHT} in flight`, await writeValues(turns, VALUE_BYTES[1])), peakMemoryOf(turns)];
}

/** Sends both builds the same multiple of their capacity, whatever they answer, and counts the writes that win. */
async function flood(run: RunOfBoth): Promise<Comparison[]> {
  const { valueBytes, inFlight, warmupSeconds } = FLOOD;
  const turns = { ...(await startBoth(run, PLAIN)), inFlight: [inFlight] };
  const capacity = rateOf('capacity', await writeValues(turns, valueBytes));
  const flooded = await takeTurns({
    ...turns,
    contenders: turns.contenders.map((one) => ({ ...one, load: { ...one.load, valueBytes, flood: true } })),
    operation: 'create',
    inFlight: [IN_FLIGHT_MAX],
    rate: Math.ceil(TIMES_THE_CAPACITY * median([...capacity.stele, ...capacity.before])),
    warmupSeconds,
    isWarm: true,
  });
  return [capacity, rateOf('won at twice that rate', flooded), peakMemoryOf(turns)];
}

async function reads(run: RunOfBoth): Promise<Comparison[]> {
  const plan = await fillForReads(await startBoth(run, PLAIN), run.keys[0]);
  const cells = await takeTurns({ ...plan, inFlight: [LARGE_IN_FLIGHT], warmSeconds: COLD_FACTOR * run.warmSeconds });
  const name = `${LARGE_IN_FLIGHT} in flight`;
  return [rateOf(name, cells), p99Of(name, cells), peakMemoryOf(plan)];
}

async function readsAndWrites(run: RunOfBoth, cluster: Cluster, load: typeof MIXED): Promise<Comparison[]> {
  const { keys, valueBytes, readers, writesPerSecond } = load;
  const turns = { ...(await startBoth(run, cluster)), inFlight: [readers] };
  const plan = await fillForReads(turns, Math.min(keys, run.keys[0]), valueBytes);
  const alone = await takeTurns(plan);
  const mixed = await takeTurns({ ...plan, writesPerSecond, warmSeconds: 0 });
  const steady = await takeTurns({ ...plan, writesPerSecond, warmSeconds: 0, rate: STEADY_READS_PER_SECOND });
  return [
    rateOf('alone', alone),
    rateOf('beside writes', mixed),
    p50Of('beside writes', mixed),
    p99Of('beside writes', mixed),
    writesOf('those writes', mixed),
    ...(cluster.members > 1
      ? [p50Of(`${STEADY_READS_PER_SECOND} a second beside writes`, steady), peakMemoryOf(plan)]
      : [writesOf(`writes beside ${STEADY_READS_PER_SECOND} reads a second`, steady)]),
  ];
}

/**
 * Offers both builds the reads that the slower one can answer. Clients that read as fast as they can give the faster
 * build more work, so the other rows cannot tell slower writes from a busier machine.
 */
async function pacedReads(run: RunOfBoth): Promise<Comparison[]> {
  const { keys, valueBytes, readers, writesPerSecond } = MIXED;
  const turns = { ...(await startBoth(run, NETWORK_DISK)), inFlight: [readers] };
  const plan = { ...(await fillForReads(turns, Math.min(keys, run.keys[0]), valueBytes)), writesPerSecond };
  const capacity = rateOf('capacity', await takeTurns(plan));
  const rate = Math.ceil(Math.min(median(capacity.stele), median(capacity.before)));
  const paced = await takeTurns({ ...plan, warmSeconds: 0, rate });
  return [rateOf('beside writes', paced), p50Of('beside writes', paced), writesOf('those writes', paced)];
}

async function library(run: RunOfBoth): Promise<Comparison[]> {
  const turns = { ...throughService(run, await startBoth(run, PLAIN)), inFlight: [LIBRARY_IN_FLIGHT] };
  const read = await takeTurns(await fillForReads(turns, run.keys[0]));
  const written = await takeTurns({ ...turns, operation: 'create', isWarm: true });
  return [rateOf('reads', read), rateOf('writes', written), peakMemoryOf(turns)];
}

async function middleware(run: RunOfBoth): Promise<Comparison[]> {
  const turns = throughService(run, await startBoth(run, PLAIN));
  const contenders = turns.contenders.flatMap((one) => behindRoute(one).map((route) => ({ ...route, id: one.id })));
  const load = { operation: 'create', inFlight: [ROUTE_IN_FLIGHT], warmSeconds: run.warmSeconds } as const;
  return [rateOf('first requests', await takeTurns({ ...turns, ...load, contenders, isWarm: true }))];
}

async function failover(run: RunOfBoth): Promise<Comparison[]> {
  const brief = { ...run, warmSeconds: FAILOVER_WARM_SHARE * run.warmSeconds };
  const pausesMs: Record<Build, number[]> = { stele: [], before: [] };
  for (let round = 0; round < run.extent.rounds; round += 1) {
    for (const build of inOrderOf(round, BUILDS))
      pausesMs[build].push(await aside(brief, (own) => pauseMs(own, build, 'leader')));
  }
  return [{ name: 'pause after the home is killed, ms', better: 'lower', ...pausesMs }];
}

async function startBoth(run: RunOfBoth, { members, syncDelayMs }: Cluster): Promise<Turns> {
  const { client, natsServer, extent, warmSeconds } = run;
  const site = withSyncDelay(run.site, syncDelayMs);
  const contenders = [];
  for (const name of BUILDS) {
    const cluster = await startStele(site, { name, main: run[name], natsServer, members });
    // Requests go only to the NATS servers that have a member.
    const load = { ...cluster.load, servers: cluster.load.servers.slice(0, members) };
    contenders.push({ ...cluster, label: name, load });
  }
  return { site, client, contenders, everyone: contenders, ...extent, warmSeconds };
}

function rateOf(name: string, cells: readonly Cell[]): Comparison {
  return ofTurns(`${name}, per second`, 'higher', cells, ({ figure }) => figure.perSecond);
}

function p50Of(name: string, cells: readonly Cell[]): Comparison {
  return ofTurns(`${name}, p50 in ms`, 'lower', cells, ({ figure }) => figure.p50Ms);
}

function p99Of(name: string, cells: readonly Cell[]): Comparison {
  return ofTurns(`${name}, p99 in ms`, 'lower', cells, ({ figure }) => figure.p99Ms);
}

function writesOf(name: string, cells: readonly Cell[]): Comparison {
  return ofTurns(`${name}, p50 in ms`, 'lower', cells, ({ writes }) => writes?.p50Ms ?? Number.NaN);
}

function ofTurns(
  name: string,
  better: Comparison['better'],
  cells: readonly Cell[],
  sampleOf: (turn: Turn) => number,
): Comparison {
  const samplesOf = (build: Build) => cells.find(({ contender }) => contender === build)?.turns.map(sampleOf) ?? [];
  return { name, better, stele: samplesOf('stele'), before: samplesOf('before') };
}

/** Each member gives one sample. */
function peakMemoryOf({ contenders }: Turns): Comparison {
  const { stele = [], before = [] } = memoryOf('member', contenders)['member.memoryMib'] ?? {};
  return { name: 'peak memory of a member, MiB', better: 'lower', stele, before };
}
