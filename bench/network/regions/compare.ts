import { buildClient } from '../../harness/client-build.ts';
import { gather } from '../../harness/gather.ts';
import { machineWords } from '../../harness/machine.ts';
import { extentOf, warmSecondsOf } from '../../harness/options.ts';
import { json, save } from '../../harness/save.ts';
import type { Site } from '../../harness/site.ts';
import { FULL, type Options } from '../compare.ts';
import { layNetwork } from '../network.ts';
import { measureArrivals, RATES } from './arrivals.ts';
import type { Stage } from './clients.ts';
import { measureLoad } from './load.ts';
import { measureLone } from './lone.ts';
import { homeLeads, measurePauses } from './pauses.ts';
import { type RegionsReport, regionsMarkdown } from './report.ts';

export const REGION_PARTS = ['load', 'arrivals', 'lone', 'pauses'] as const;
/** The usual round trip between two regions. */
export const REGIONS_MS = 60;
/** A fault outlasts the 9 s after which NATS gives up a silent gateway, since that may cause a second pause. */
const SIZES = { loneCount: 21, faultSeconds: 12 };
const QUICK_SIZES = { loneCount: 5, faultSeconds: 4 };

/** Starts the systems in three regions, and measures them with a client in each. */
export async function compareRegions(local: Site, options: Options): Promise<void> {
  const startedAt = new Date().toISOString();
  const { only, parts, quick, out, rates = RATES, roundTrip: [roundTripMs = REGIONS_MS] = [] } = options;
  const extent = extentOf(options, FULL);
  const sizes = quick ? QUICK_SIZES : SIZES;
  const { client, speaksEtcd } = await buildClient(local.tell, only.includes('etcd'));
  const network = await layNetwork(local);
  const measuredMs = await network.setRoundTrip(roundTripMs);
  const site = { ...local, ...network };
  const { contenders, missing } = await gather(site, only, { ...options, speaksEtcd, hasGateways: true });
  if (contenders.length === 0) throw new Error('There is no system to measure.');
  await Promise.all(contenders.filter(({ load }) => load.system === 'stele').map((one) => homeLeads(site, one)));
  const stage: Stage = { site, client, contenders, warmSeconds: warmSecondsOf(options), failures: [] };
  const report: RegionsReport = {
    ...{ startedAt, machine: machineWords(), measuredMs, extent, ...sizes, missing },
    contenders: contenders.map(({ id, label, note }) => ({ id, label, note })),
    rates: parts.includes('load') ? await measureLoad(stage, extent) : [],
    arrivals: parts.includes('arrivals') ? await measureArrivals(stage, { ...options, ...extent, rates }) : [],
    latencies: parts.includes('lone') ? await measureLone(stage, options, sizes.loneCount) : [],
    pauses: parts.includes('pauses') ? await measurePauses(stage, network, sizes.faultSeconds) : [],
    failures: stage.failures,
  };
  await save(out, { 'regions.md': regionsMarkdown(report), 'regions.json': json(report) });
  site.tell(`\n${regionsMarkdown(report)}\nSaved in ${out}`);
  if (report.failures.length > 0) throw new Error('Some figures are missing: see above, Failed.');
}
