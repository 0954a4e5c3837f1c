import { buildClient } from '../harness/client-build.ts';
import { cpuSeconds } from '../harness/cpu.ts';
import { gather, NO_ETCD_LIBRARY, type Where } from '../harness/gather.ts';
import { machineWords } from '../harness/machine.ts';
import { type CommonOptions, type Extent, extentOf, type SystemOptions, warmSecondsOf } from '../harness/options.ts';
import { prepare } from '../harness/prepare.ts';
import { measureRequests, REQUEST_PARTS } from '../harness/requests.ts';
import { json, save } from '../harness/save.ts';
import type { Site } from '../harness/site.ts';
import { type Plan, takeTurns } from '../harness/turns.ts';
import { SERVICE, throughLibrary } from '../service/contenders.ts';
import { layNetwork, type Network } from './network.ts';
import { type Distance, type NetworkReport, networkMarkdown } from './report.ts';

/** What a run measures unless it is a quick one. */
export const FULL = { inFlight: [1, 16, 64, 1_024], seconds: 2 } satisfies Partial<Extent>;

export const ROUND_TRIPS_MS = [0.5, 2.5, 30];
export const PARTS = [...REQUEST_PARTS, 'calls'] as const;
export type Options = CommonOptions &
  Omit<Where, 'speaksEtcd'> &
  SystemOptions<string> & { readonly roundTrip?: readonly number[]; readonly rates?: readonly number[] };

/** The systems as the light client asks them, and as a service calls them. */
interface Plans {
  readonly requests: Omit<Plan, 'operation'>;
  readonly calls: Omit<Plan, 'operation'>;
}

/** Starts the systems on a network, and measures them over one round trip after another. */
export async function compareOverNetwork(local: Site, options: Options): Promise<void> {
  const startedAt = new Date().toISOString();
  const extent = extentOf(options, FULL);
  const network = await layNetwork(local);
  // Members believe a shorter round trip at once, and a longer one after minutes: it could be load.
  const longestFirst = (options.roundTrip ?? ROUND_TRIPS_MS).toSorted((a, b) => b - a);
  await network.setRoundTrip(longestFirst[0] ?? 0);
  const site = { ...local, ...network };
  const { plans, missing } = await start(site, options, extent);
  const contenders = plans.calls.everyone.map(({ id, label, note }) => ({ id, label, note }));
  const distances: Distance[] = [];
  const report: NetworkReport = { startedAt, machine: machineWords(), extent, contenders, missing, distances };
  for (const roundTripMs of longestFirst) {
    distances.unshift(await measureOver(roundTripMs, network, plans, options.parts));
    // Saves the figures so far, in case the next part fails.
    await save(options.out, { 'network.md': networkMarkdown(report), 'network.json': json(report) });
  }
  site.tell(`\n${networkMarkdown(report)}\nSaved in ${options.out}`);
  const cells = distances.flatMap(({ requests, calls }) => [...requests, ...calls]);
  if (cells.some(({ failure }) => failure !== undefined))
    throw new Error('Some figures are missing: see above, Failed.');
}

async function start(
  site: Site,
  options: Options,
  extent: Extent,
): Promise<{ readonly plans: Plans; readonly missing: readonly string[] }> {
  const { client, speaksEtcd } = await buildClient(site.tell, options.only.includes('etcd'));
  const { contenders: everyone, missing } = await gather(site, options.only, { ...options, speaksEtcd: true });
  const inFlightMax = Math.max(...extent.inFlight);
  // The service has a library of its own for etcd.
  const known = everyone.filter(({ id }) => speaksEtcd || id !== 'etcd');
  const unknown = everyone.filter((contender) => !known.includes(contender));
  const asked = options.parts.includes('reads')
    ? await prepare(site, client, known)
    : { contenders: known, missing: [] };
  const libraries = everyone.map((contender) => throughLibrary(contender, options, inFlightMax));
  const called = options.parts.includes('calls')
    ? await prepare(site, SERVICE, libraries)
    : { contenders: libraries, missing: [] };
  const plan = { site, everyone, ...extent, warmSeconds: warmSecondsOf(options) };
  return {
    plans: {
      requests: { ...plan, client, contenders: asked.contenders },
      calls: { ...plan, client: SERVICE, contenders: called.contenders, inFlight: [inFlightMax] },
    },
    missing: [
      ...missing,
      ...unknown.map(({ label }) => `${label} only through its library for Node: ${NO_ETCD_LIBRARY}`),
      ...asked.missing,
      ...called.missing,
    ],
  };
}

async function measureOver(
  roundTripMs: number,
  network: Network,
  { requests, calls }: Plans,
  parts: readonly string[],
): Promise<Distance> {
  const measuredMs = await network.setRoundTrip(roundTripMs);
  requests.site.tell(`a round trip of ${roundTripMs} ms, measured: ${measuredMs.toFixed(2)} ms`);
  const [startedMs, wireSeconds] = [performance.now(), cpuSeconds([network.wirePid])];
  const cells = {
    requests: await measureRequests(requests, parts),
    calls: parts.includes('calls')
      ? [...(await takeTurns({ ...calls, operation: 'create' })), ...(await takeTurns({ ...calls, operation: 'read' }))]
      : [],
  };
  const tookSeconds = (performance.now() - startedMs) / 1_000;
  const wireCores = (cpuSeconds([network.wirePid]) - wireSeconds) / tookSeconds;
  return { roundTripMs, measuredMs, wireCores, ...cells };
}
