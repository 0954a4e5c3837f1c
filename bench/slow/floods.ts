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

/** Measures the capacity of a new cluster, and then sends it twice as many writes, whatever it answers. */
export async function measureFlood(run: Run, system: SystemId, { valueBytes, inFlight }: Flood): Promise<Sample[]> {
  const { client, site, extent, warmSeconds } = run;
  const [{ load, servers, replicas = [] }] = await startWarm(run, [system]);
  const { rounds, seconds, warmupSeconds } = extent;
  const wonPerSecond = async (
    skipped: number,
    counted: number,
    shape: Pick<Load, 'inFlight' | 'valueBytes' | 'rate'>,
  ) => {
    const times = { warmup: `${skipped}s`, duration: `${counted}s` };
    const writes = { operation: 'create', prefix: freshPrefix(), flood: true } as const;
    return (await drive(client, { ...load, ...writes, ...times, ...shape }, site.signal)).perSecond;
  };
  const hasRecovered = async () => (await wonPerSecond(0, RECOVERED_SECONDS, { inFlight: 1 })) > 0 || undefined;

  await wonPerSecond(0, warmSeconds - warmupSeconds, { valueBytes, inFlight });
  // All of these come first: a capacity that a flood has lowered would flatter the share.
  const capacities: number[] = [];
  while (capacities.length < rounds)
    capacities.push(await wonPerSecond(warmupSeconds, seconds, { valueBytes, inFlight }));
  const flood = { valueBytes, rate: Math.ceil(TIMES_THE_CAPACITY * median(capacities)), inFlight: IN_FLIGHT_MAX };
  const samples: Sample[] = [];
  for (const capacity of capacities) {
    await until(`a write to ${system} between two floods`, site.signal, hasRecovered, RECOVERY_MAX_MS);
    const kept = await wonPerSecond(2 * warmupSeconds, seconds, flood);
    samples.push({ system, figures: { capacity, keptPercent: (100 * kept) / median(capacities) } });
  }
  const ended = endedOf(servers);
  if (ended !== undefined) throw new Error(ended);
  const memoryMib = Math.max(...replicas.map(({ server }) => peakMemoryBytes(server().pid))) / MIB_BYTES;
  return [...samples, { system, figures: { memoryMib } }];
}
