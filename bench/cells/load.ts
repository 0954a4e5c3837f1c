import type { Figure } from '../harness/client.ts';
import { measure } from '../load.ts';
import { parseOptions } from '../service/load/options.ts';
import { CONNECT } from './stores.ts';
import { WORKLOADS, type WorkloadId } from './workloads.ts';

const MS_PER_SECOND = 1_000;

const options = parseOptions();
const { prefix, inFlight } = options;
const workload = WORKLOADS[process.argv[2] as WorkloadId];
const connect = CONNECT[options.system as keyof typeof CONNECT];
const stores = await Promise.all(Array.from({ length: workload.connections }, () => connect(options)));
try {
  const { operation, verify } = await workload.prepare(stores, prefix, inFlight);
  const stretch = { inFlight, warmupMs: options.warmup * MS_PER_SECOND, durationMs: options.duration * MS_PER_SECOND };
  const { cores, ...measured } = await measure(stretch, operation);
  await verify?.();
  console.log(JSON.stringify({ ...measured, retries: 0, clientCpu: cores } satisfies Figure));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
} finally {
  await Promise.all(stores.map((store) => store.close()));
}
