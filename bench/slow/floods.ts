import { drive, type Load } from '../harness/client.ts';
import { peakMemoryBytes } from '../harness/cpu.ts';
import type { SystemId } from '../harness/gather.ts';
import { freshPrefix } from '../harness/prepare.ts';
import { endedOf } from '../harness/servers.ts';
import { type Run, startAll } from '../release/parts/run.ts';
import type { Flood, Sample } from './rows.ts';

const TIMES_THE_CAPACITY = 2;
const IN_FLIGHT_MAX = 40_000;
/** The long warm-up has small values, since large ones would fill the disk. */
const WARM_IN_FLIGHT = 64;
const MIB_BYTES = 1_048_576;

/** Measures the capacity of a new cluster, and then sends it twice as many writes, whatever it answers. */
export async function measureFlood(run: Run, system: SystemId, { valueBytes, inFlight }: Flood): Promise<Sample> {
  const { client, site, extent, warmSeconds } = run;
  const [{ load, servers, replicas = [] }] = await startAll(run, [system]);
  const wonPerSecond = async (seconds: number, shape: Pick<Load, 'inFlight' | 'valueBytes' | 'rate'>) => {
    const times = { warmup: `${2 * extent.warmupSeconds}s`, duration: `${seconds}s` };
    const writes = { operation: 'create', prefix: freshPrefix(), flood: true } as const;
    return (await drive(client, { ...load, ...writes, ...times, ...shape }, site.signal)).perSecond;
  };
  await wonPerSecond(2 * warmSeconds, { inFlight: WARM_IN_FLIGHT });
  const capacity = await wonPerSecond(extent.seconds / 2, { valueBytes, inFlight });
  const rate = Math.ceil(TIMES_THE_CAPACITY * capacity);
  const kept = await wonPerSecond(extent.seconds, { valueBytes, rate, inFlight: IN_FLIGHT_MAX });
  const ended = endedOf(servers);
  if (ended !== undefined) throw new Error(ended);
  const memoryMib = Math.max(...replicas.map(({ server }) => peakMemoryBytes(server().pid))) / MIB_BYTES;
  return { system, figures: { capacity, keptPercent: (100 * kept) / capacity, memoryMib } };
}
