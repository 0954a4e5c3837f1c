import { setTimeout as sleep } from 'node:timers/promises';
import { headers, type NatsConnection } from 'nats';
import { OP_ID_HEADER, OUTCOME_HEADER } from '../../src/common/contract/headers.ts';
import { peakMemoryBytes } from '../harness/cpu.ts';
import { type Site, until } from '../harness/site.ts';
import { startStele } from '../harness/systems/stele.ts';
import { measure } from '../load.ts';
import { type Flooded, runFlood } from './flooded.ts';
import { Probe } from './probe.ts';
import type { Scenario } from './scenarios.ts';

const IN_FLIGHT = 256;
/** Larger values are fewer in flight. */
const IN_FLIGHT_BYTES = 4_194_304;
const WARMUP_MS = 3_000;
const MEASURED_MS = 1_000;
const CALM_MS = 2_000;
const REQUEST_TIMEOUT_MS = 10_000;
const RETRY_PAUSE_MS = 500;

export interface Options {
  readonly seconds: number;
  readonly stele: string;
  readonly natsServer: string;
}

export interface Result {
  readonly title: string;
  /** The writes a second that the cluster carried before, with 256 in flight, or 4 MiB. */
  readonly capacity: number;
  readonly flooded: Flooded;
  /** The duration that 95 of 100 lone writes kept to before the load. */
  readonly normalMs: number;
  /** The time from the last write of the load until lone writes took no longer than that. */
  readonly recoveredMs: number;
  /** That of the member that needed most. */
  readonly memoryPeakBytes: number;
}

/** Overloads a cluster of its own, and follows it until it is back to normal. */
export async function overload(site: Site, name: string, scenario: Scenario, options: Options): Promise<Result> {
  const { title, load, valueBytes, commandOf, beside } = scenario;
  const { stele: main, natsServer, seconds } = options;
  site.tell(`${name}: ${title}`);
  const own = commandOf === undefined ? {} : { commandOf: commandOf(main) };
  const stele = await startStele(site, { name, main, natsServer, members: 3, ...own });
  const capacity = await capacityOf(stele.connection, valueBytes);
  const probe = new Probe(stele.connection);
  site.undo.add(() => probe.stop());
  await sleep(CALM_MS);
  const { normalMs } = probe;
  const end = await beside?.(stele);
  const extent =
    'atOnce' in load
      ? { count: load.atOnce, seconds: 0 }
      : { count: Math.round(load.times * capacity * seconds), seconds };
  let sentMs = Number.POSITIVE_INFINITY;
  const flood = { servers: stele.load.servers, prefix: 'flood', valueBytes, ...extent };
  const flooding = runFlood(flood, site.signal, () => {
    end?.();
    sentMs = performance.now();
  });
  const recovering = until('lone writes as quick as before', site.signal, async () =>
    probe.recoveredAfterMs(sentMs, normalMs),
  );
  const [flooded, recoveredMs] = await Promise.all([flooding, recovering]);
  await probe.stop();
  const memoryPeakBytes = Math.max(...stele.members.map(({ server }) => peakMemoryBytes(server().pid)));
  for (const { kill } of stele.servers) await kill();
  return { title, capacity, flooded, normalMs, recoveredMs, memoryPeakBytes };
}

async function capacityOf(connection: NatsConnection, valueBytes: number): Promise<number> {
  const value = Buffer.alloc(valueBytes, 'x');
  const stretch = {
    inFlight: Math.min(IN_FLIGHT, IN_FLIGHT_BYTES / valueBytes),
    warmupMs: WARMUP_MS,
    durationMs: MEASURED_MS,
  };
  const { perSecond } = await measure(stretch, async (n) => {
    const opId = headers();
    opId.set(OP_ID_HEADER, 'calm');
    const write = () =>
      connection.request(`register.write.calm.${n}`, value, { timeout: REQUEST_TIMEOUT_MS, headers: opId });
    // A member that has just started may refuse some.
    while ((await write()).headers?.get(OUTCOME_HEADER) !== 'won') await sleep(RETRY_PAUSE_MS);
  });
  return perSecond;
}
