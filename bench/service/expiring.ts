import { memoryBytes } from '../harness/cpu.ts';
import { NATS_SERVER } from '../harness/servers.ts';
import type { Site } from '../harness/site.ts';
import type { Contender } from '../harness/systems/contender.ts';
import { measure } from '../load.ts';
import { ROUTE_IN_FLIGHT } from './contenders.ts';
import { connectRoute } from './load/route.ts';

export const KEEP = '10s';
const SAMPLES = 10;

/** The memory after a number of keys. */
export interface MemorySample {
  readonly keys: number;
  /** The heap of the service, after a garbage collection. */
  readonly serviceBytes: number;
  /** The resident memory of the largest member. */
  readonly memberBytes: number;
}

/** Sends random keys to one process with the Fastify plugin and `keep`, and notes the memory after each tenth of them. */
export async function memoryOverKeys(site: Site, { load, servers }: Contender, keys: number): Promise<MemorySample[]> {
  const route = await connectRoute({ ...load, keep: KEEP });
  const members = servers.filter(({ name }) => !name.startsWith(NATS_SERVER));
  const count = Math.ceil(keys / SAMPLES);
  const samples: MemorySample[] = [];
  try {
    for (let sample = 1; sample <= SAMPLES; sample += 1) {
      await measure({ inFlight: ROUTE_IN_FLIGHT, warmupMs: 0, durationMs: 0, count }, async () => {
        site.signal.throwIfAborted();
        await route.create(crypto.randomUUID(), Buffer.alloc(0));
      });
      const memberBytes = Math.max(...members.map(({ pid }) => memoryBytes(pid)));
      samples.push({ keys: sample * count, serviceBytes: await route.heapBytes(), memberBytes });
      site.tell(`keys that expire: ${(sample * count).toLocaleString('en')}`);
    }
  } finally {
    route.close();
  }
  return samples;
}
