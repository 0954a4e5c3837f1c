import { drive, type Load, type LoadClient } from './client.ts';
import type { Site } from './site.ts';
import type { Contender, Keys } from './systems/contender.ts';

/** The usual keys for reads. */
export const READS: Keys = { prefix: 'exists', keys: 10_000 };
const PREPARE_IN_FLIGHT = 256;

/** The requests in flight while warming up, and for how many seconds each. */
const WARM_UP: readonly (readonly [inFlight: number, seconds: number])[] = [
  [64, 15],
  [1, 12],
];

/** Prepares the contenders. Leaves out one that does not answer, and keeps the others. */
export async function prepare(site: Site, client: LoadClient, all: readonly Contender[], isQuick: boolean) {
  const contenders: Contender[] = [];
  const missing: string[] = [];
  for (const contender of all) {
    try {
      await prepareReads(site, client, contender);
      if (!isQuick) await warmUp(site, client, contender);
      contenders.push(contender);
    } catch (error) {
      site.signal.throwIfAborted();
      missing.push(`No ${contender.label}: it did not answer: ${error instanceof Error ? error.message : error}`);
      site.tell(missing.at(-1) ?? '');
    }
  }
  return { contenders, missing };
}

/**
 * Sends requests for a while, without measuring. V8 and Java compile code only after it has run often, which takes longer
 * than a turn, and the figures are to be those of a service that has been up for a minute.
 */
async function warmUp(site: Site, client: LoadClient, { load, label }: Contender): Promise<void> {
  site.tell(`warming up: ${label}`);
  for (const [inFlight, seconds] of WARM_UP) {
    const warm: Load = { ...load, operation: 'create', prefix: freshPrefix(), inFlight, duration: `${seconds}s` };
    await drive(client, warm, site.signal);
  }
}

/** Writes the keys for reads. */
export async function prepareReads(
  site: Site,
  client: LoadClient,
  { load, label, reads = READS }: Contender,
): Promise<void> {
  site.tell(`writing ${reads.keys.toLocaleString('en')} keys to be read: ${label}`);
  const { prefix, keys: count } = reads;
  // Nothing is measured here, so writes with the outcome `unknown` are sent again, with their operation ids.
  const patience = load.system === 'stele' ? ({ retry: true } as const) : {};
  const fill: Load = { ...load, operation: 'create', prefix, inFlight: PREPARE_IN_FLIGHT, count, ...patience };
  await drive(client, fill, site.signal);
}

let prefixes = 0;

/** Makes a prefix that no key has had yet. */
export function freshPrefix(): string {
  prefixes += 1;
  return `w${prefixes}`;
}
