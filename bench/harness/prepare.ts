import { drive, type Load, type LoadClient } from './client.ts';
import type { Site } from './site.ts';
import type { Contender, Keys } from './systems/contender.ts';

/** The usual keys for reads. */
export const READS: Keys = { prefix: 'exists', keys: 10_000 };
const PREPARE_IN_FLIGHT = 256;

/** Writes the keys for reads of all contenders. Leaves out one that does not answer, and keeps the others. */
export async function prepare(site: Site, client: LoadClient, all: readonly Contender[]) {
  const contenders: Contender[] = [];
  const missing: string[] = [];
  for (const contender of all) {
    try {
      await prepareReads(site, client, contender);
      contenders.push(contender);
    } catch (error) {
      site.signal.throwIfAborted();
      missing.push(`No ${contender.label}: it did not answer: ${error instanceof Error ? error.message : error}`);
      site.tell(missing.at(-1) ?? '');
    }
  }
  return { contenders, missing };
}

/** Writes the keys for reads. */
export async function prepareReads(
  site: Site,
  client: LoadClient,
  { load, label, reads = READS }: Contender,
  inFlight = PREPARE_IN_FLIGHT,
): Promise<void> {
  site.tell(`writing ${reads.keys.toLocaleString('en')} keys to be read: ${label}`);
  const { prefix, keys: count } = reads;
  // Nothing is measured here, so writes with the outcome `unknown` are sent again, with their operation ids.
  const patience = load.system === 'stele' ? ({ retry: true } as const) : {};
  const fill: Load = { ...load, operation: 'create', prefix, inFlight, count, ...patience };
  await drive(client, fill, site.signal);
}

let prefixes = 0;

/** Makes a prefix that no key has had yet. */
export function freshPrefix(): string {
  prefixes += 1;
  return `w${prefixes}`;
}
