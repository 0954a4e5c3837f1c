import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'nats';
import { gatherStatus } from '../../../src/cli/admin/cluster/gather.ts';
import { type Figure, LIBRARY_TRIES } from '../../harness/client.ts';
import { freshPrefix } from '../../harness/prepare.ts';
import { type Site, until } from '../../harness/site.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import type { Network } from '../network.ts';
import { attempt, driveIn, everywhere, REGIONS, type Stage } from './clients.ts';

const HOME = 'n1';
const BIN_MS = 100;
/** A client that has had no answer for this long at the end is still in a pause. It is more than one try takes. */
const SILENT_MS = 1_500;
/** The time for a client to stop measuring before the network is mended. */
const STOP_MS = 300;
/** The time for the members to learn of each other's regions, once they are all up. */
const SETTLE_MS = 1_500;
const STATUS_TIMEOUT_MS = 1_000;

interface Fault {
  readonly words: string;
  /** The regions whose links to the home's region are cut. */
  readonly cut: readonly number[];
  /** The regions that still reach a majority. */
  readonly majority: readonly number[];
}

const FAULTS: readonly Fault[] = [
  { words: 'the link between regions 1 and 2 is cut', cut: [1], majority: REGIONS },
  { words: 'the link between regions 1 and 3 is cut', cut: [2], majority: REGIONS },
  { words: 'region 1 is lost', cut: [1, 2], majority: [1, 2] },
];

/** The longest time that a client waited for a write. */
export interface Pause {
  readonly ms: number;
  /** False if the client was still waiting when the measurement ended. */
  readonly hasEnded: boolean;
}

/** The pauses under a fault, by region: null outside the majority. It is empty if the measurement failed. */
export interface Pauses {
  readonly fault: string;
  readonly contender: string;
  readonly regions: readonly (Pause | null)[];
}

/** Measures the pauses of stele under each fault, which lasts for `seconds`. */
export async function measurePauses(stage: Stage, network: Network, seconds: number): Promise<Pauses[]> {
  const measured: Pauses[] = [];
  for (const contender of stage.contenders.filter(({ load }) => load.system === 'stele')) {
    for (const fault of FAULTS) {
      const regions = await attempt(stage, `${fault.words}: ${contender.label}`, async () => {
        await homeLeads(stage.site, contender);
        return writeThrough(stage, network, contender, fault, seconds);
      });
      measured.push({ fault: fault.words, contender: contender.id, regions: regions ?? [] });
    }
  }
  return measured;
}

/** Lets each region write one register after another, and repeat a write as the library does, while the fault lasts. */
async function writeThrough(stage: Stage, network: Network, contender: Contender, fault: Fault, seconds: number) {
  const enough = new AbortController();
  const writing = new Set<number>();
  let hasEnded = false;
  const work = { operation: 'create', inFlight: 1, warmup: '0s', duration: '1h', ...LIBRARY_TRIES } as const;
  const driven = everywhere((region) => {
    const load = { ...work, prefix: freshPrefix(), retry: true, timeline: true } as const;
    return driveIn(stage, region, contender, load, () => writing.add(region), enough.signal).finally(() => {
      hasEnded = true;
    });
  });
  // Its failure is thrown below.
  driven.catch(() => undefined);
  const { signal } = stage.site;
  try {
    await until(
      'a client in each region',
      signal,
      async () => hasEnded || writing.size === REGIONS.length || undefined,
    );
    for (const region of fault.cut) network.cut(0, region);
    await sleep(seconds * 1_000, undefined, { signal });
  } finally {
    enough.abort();
    await sleep(STOP_MS);
    network.mend();
  }
  return (await driven).map((figure, region) => (fault.majority.includes(region) ? pauseOf(figure) : null));
}

/** Finds the longest pause of a client with one write in flight. Its timeline ends with the last answer. */
export function pauseOf({ seconds, maxMs, timeline = [] }: Pick<Figure, 'seconds' | 'maxMs' | 'timeline'>): Pause {
  const silentMs = seconds * 1_000 - timeline.length * BIN_MS;
  return { ms: Math.max(maxMs, silentMs), hasEnded: silentMs < SILENT_MS };
}

/** Waits until all members hear each other, and the home alone is the leader and writes in one round trip. */
export async function homeLeads(site: Site, { load }: Contender): Promise<void> {
  const connection = await connect({ servers: [...load.servers] });
  try {
    await until(`${HOME} is in charge`, site.signal, async () => {
      const statuses = await gatherStatus(connection, STATUS_TIMEOUT_MS);
      const ready = statuses.filter(
        ({ member, takesWrites, oneRoundTrip, peers }) =>
          peers.every(({ up }) => up) && (member === HOME ? oneRoundTrip : !takesWrites),
      );
      return ready.length === REGIONS.length || undefined;
    });
  } finally {
    await connection.close();
  }
  await sleep(SETTLE_MS);
}
