import { drive, type Load } from '../harness/client.ts';
import { peakMemoryBytes } from '../harness/cpu.ts';
import type { SystemId } from '../harness/gather.ts';
import { median } from '../harness/median.ts';
import { freshPrefix } from '../harness/prepare.ts';
import { endedOf } from '../harness/servers.ts';
import { until } from '../harness/site.ts';
import { type Run, startWarm } from '../release/parts/run.ts';
import type { Flood, Sample } from './rows.ts';

export const TIMES_THE_CAPACITY = 2;
export const IN_FLIGHT_MAX = 40_000;
/** A system has worked off a flood when a new write wins within this time. */
const RECOVERED_SECONDS = 0.5;
const RECOVERY_MAX_MS = 180_000;
const MIB_BYTES = 1_048_576;

/** Measures the capacity of a new cluster, and then sends it a multiple of that, whatever it answers. */
export async function measureFlood(run: Run, system: SystemId, row: Flood): Promise<Sample[]> {
  const { valueBytes, inFlight, times = TIMES_THE_CAPACITY, unansweredMax = IN_FLIGHT_MAX } = row;
  const { client, site, extent, warmSeconds } = run;
  const [{ load, servers, replicas = [] }] = await startWarm(run, [system]);
  const { rounds, seconds, warmupSeconds } = extent;
  const write = (skipped: number, counted: number, shape: Pick<Load, 'inFlight' | 'valueBytes' | 'rate'>) => {
    const periods = { warmup: `${skipped}s`, duration: `${counted}s` };
    const writes = { operation: 'create', prefix: freshPrefix(), flood: true } as const;
    return drive(client, { ...load, ...writes, ...periods, ...shape }, site.signal);
  };
  const wonPerSecond = async (...how: Parameters<typeof write>) => (await write(...how)).perSecond;
  const hasRecovered = async () => (await wonPerSecond(0, RECOVERED_SECONDS, { inFlight: 1 })) > 0 || undefined;

  await wonPerSecond(0, warmSeconds - warmupSeconds, { valueBytes, inFlight });
  // All of these come first: a capacity that a flood has lowered would flatter the share.
  const capacities: number[] = [];
  while (capacities.length < rounds)
    capacities.push(await wonPerSecond(warmupSeconds, seconds, { valueBytes, inFlight }));
  const flood = { valueBytes, rate: Math.ceil(times * median(capacities)), inFlight: unansweredMax };
  const samples: Sample[] = [];
  for (const capacity of capacities) {
    await until(`a write to ${system} between two floods`, site.signal, hasRecovered, RECOVERY_MAX_MS);
    const { perSecond, bySecond = [] } = await write(2 * warmupSeconds, seconds, flood);
    const percentOf = (won: number) => (100 * won) / median(capacities);
    const worst = Math.min(perSecond, ...bySecond.slice(1).map(({ won }) => won));
    samples.push({ system, figures: { capacity, keptPercent: percentOf(perSecond), worstPercent: percentOf(worst) } });
  }
  const ended = endedOf(servers);
  if (ended !== undefined) throw new Error(ended);
  const memoryMib = Math.max(...replicas.map(({ server }) => peakMemoryBytes(server().pid))) / MIB_BYTES;
  return [...samples, { system, figures: { memoryMib } }];
}
