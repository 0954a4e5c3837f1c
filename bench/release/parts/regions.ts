import { layNetwork } from '../../network/network.ts';
import { measureArrivals, RATES } from '../../network/regions/arrivals.ts';
import type { Stage } from '../../network/regions/clients.ts';
import { REGIONS_MS } from '../../network/regions/compare.ts';
import { sum } from '../../network/regions/figures.ts';
import { measureLoad } from '../../network/regions/load.ts';
import { measureLone } from '../../network/regions/lone.ts';
import { homeLeads } from '../../network/regions/pauses.ts';
import { type Figures, record, SYSTEMS } from '../results.ts';
import { type Run, startAll } from './run.ts';

/** The lone requests of each kind in a round. They mostly wait for the network, and vary little. */
const LONE_COUNT = 5;

/** Measures three regions: under full load, under random arrivals, and with one request at a time. */
export async function measureRegions(run: Run): Promise<Figures> {
  const { client, extent, warmSeconds, stele } = run;
  const network = await layNetwork(run.site);
  const roundTripMs = await network.setRoundTrip(REGIONS_MS);
  const site = { ...run.site, ...network };
  const contenders = await startAll({ ...run, site }, SYSTEMS, true);
  await homeLeads(site, contenders[0]);
  const stage: Stage = { site, client, contenders, warmSeconds, failures: [] };
  const figures: Figures = {};
  const recordTrips = (name: string, system: string, ...timesMs: number[]) => {
    const trips = timesMs.map((ms) => ms / roundTripMs);
    record(figures, `regions.${name}`, system, trips);
  };

  for (const { contender, rounds } of await measureLoad(stage, extent)) {
    record(figures, 'regions.perSecond', contender, rounds.map(sum));
  }
  const plan = { stele, rates: RATES, rounds: extent.rounds, seconds: extent.seconds };
  for (const { contender, perSecond, rounds } of await measureArrivals(stage, plan)) {
    recordTrips(`${perSecond}.p50`, contender, ...rounds.map(({ p50Ms }) => p50Ms));
    recordTrips(`${perSecond}.p99`, contender, ...rounds.map(({ p99Ms }) => p99Ms));
  }
  for (let round = 0; round < extent.rounds; round += 1) {
    for (const { kind, contender, p50Ms } of await measureLone({ ...stage, warmSeconds: 0 }, run, LONE_COUNT)) {
      recordTrips(`${kind}.fastest`, contender, Math.min(...p50Ms));
      recordTrips(`${kind}.slowest`, contender, Math.max(...p50Ms));
    }
  }
  return figures;
}
