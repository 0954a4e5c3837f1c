import { drive, type Load, type LoadClient } from '../harness/client.ts';
import type { Extent } from '../harness/options.ts';
import { inNewSite, type Site } from '../harness/site.ts';
import { type Stele, startStele } from '../harness/systems/stele.ts';

/** The surroundings of each part of the growth benchmark. */
export interface Setting {
  readonly site: Site;
  readonly client: LoadClient;
  readonly extent: Extent;
  readonly stele: string;
  readonly natsServer: string;
}

const PREFILL_BATCH = 1_000;
/** A number that keeps the members busy. */
const PREFILL_IN_FLIGHT = 6;
const PREFILL_TRY_TIMEOUT = '10s';
const PROGRESS_EVERY_S = 5;

/** Runs a part on its own site, and ends its clusters before the next part begins. */
export function aside<Own extends Setting, T>(setting: Own, part: (setting: Own) => Promise<T>): Promise<T> {
  return inNewSite(setting.site, (site) => part({ ...setting, site }));
}

/** @param name is unique in this run. */
export async function startCluster(setting: Setting, name: string, members: number): Promise<Stele> {
  const { site, stele: main, natsServer } = setting;
  const cluster = await startStele(site, { name, main, natsServer, members });
  site.tell(`up: ${cluster.label} (${name})`);
  return cluster;
}

/** Writes registers in batches, as fast as the cluster takes them. Their names are `prefix` and a number. */
export async function prefill(
  { site, client }: Setting,
  { load, id }: Stele,
  prefix: string,
  registers: number,
): Promise<void> {
  const startedMs = performance.now();
  let seconds = 0;
  const progress = (batches: number) => {
    seconds += 1;
    if (seconds % PROGRESS_EVERY_S !== 0) return;
    const written = batches * PREFILL_BATCH;
    const rate = Math.round(written / ((performance.now() - startedMs) / 1_000));
    const left = rate > 0 ? `, about ${Math.round((registers - written) / rate)} s left` : '';
    site.tell(`${id}: ${written.toLocaleString('en')} registers, ${rate.toLocaleString('en')}/s${left}`);
  };
  const batch = Math.min(PREFILL_BATCH, registers);
  const count = Math.ceil(registers / batch);
  // A slow member answers some writes with `unknown`. The same operation ids settle them.
  const patience = { retry: true, tryTimeout: PREFILL_TRY_TIMEOUT } as const;
  const work: Load = { ...load, operation: 'batch', prefix, batch, count, inFlight: PREFILL_IN_FLIGHT, ...patience };
  const { seconds: took } = await drive(client, work, site.signal, progress);
  site.tell(`${id}: ${registers.toLocaleString('en')} registers written in ${took.toFixed(1)} s`);
}
