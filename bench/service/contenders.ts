import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { LoadClient } from '../harness/client.ts';
import type { SystemId, Where } from '../harness/gather.ts';
import { READS } from '../harness/prepare.ts';
import type { Contender } from '../harness/systems/contender.ts';

export const SYSTEMS = ['stele', 'before', 'jetstream-durable', 'etcd'] as const satisfies readonly SystemId[];
export const ROUTE_IN_FLIGHT = 256;
const PLUGIN = 'stele-route';
const PLUGIN_BEFORE = 'before-route';
const BY_HAND = 'jetstream-route';
const ROUTES: Record<string, Pick<Contender, 'id' | 'label' | 'note'>> = {
  stele: { id: PLUGIN, label: 'Fastify with the plugin', note: 'a route behind `fastifyIdempotency`' },
  before: { id: PLUGIN_BEFORE, label: 'Fastify with the earlier plugin', note: 'the same route on the earlier build' },
  'jetstream-durable': {
    id: BY_HAND,
    label: 'Fastify with JetStream KV',
    note: 'the same route, which creates a claim and updates it with the result',
  },
};

/** More heap than this ends the load process, and with it the turn. */
const HEAP_MAX_MIB = 1_024;
const MAIN = fileURLToPath(new URL('./load/main.ts', import.meta.url));

/** The process that stands for a service. Each turn has a new one. */
export const SERVICE: LoadClient = [
  process.execPath,
  `--max-old-space-size=${HEAP_MAX_MIB}`,
  '--import',
  import.meta.resolve('tsx'),
  MAIN,
];

/**
 * Lets the service call a system, and stele through the library of the build that is measured.
 * @param builds the `main.js` of each build.
 * @param inFlightMax the most calls at once. A read of stele must meet a key again only long after the cache has dropped it.
 */
export function throughLibrary(
  contender: Contender,
  { stele, before = stele }: Pick<Where, 'stele' | 'before'>,
  inFlightMax: number,
): Contender {
  // The other load client writes other values to its keys.
  const reads = { ...READS, prefix: 'called' };
  if (contender.load.system !== 'stele') return { ...contender, reads };
  const library = resolve(contender.id === 'before' ? before : stele, '../../index.js');
  const keys = Math.max(reads.keys, 4 * inFlightMax);
  return { ...contender, load: { ...contender.load, library }, reads: { ...reads, keys } };
}

/** The same servers, behind a Fastify route that takes idempotency keys. Only stele and durable JetStream have one. */
export function behindRoute(contender: Contender): Contender[] {
  const route = ROUTES[contender.id];
  if (route === undefined) return [];
  return [{ ...contender, ...route, load: { ...contender.load, system: route.id === BY_HAND ? BY_HAND : PLUGIN } }];
}
