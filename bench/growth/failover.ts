import { setTimeout as sleep } from 'node:timers/promises';
import { drive, type Figure, LIBRARY_TRIES } from '../harness/client.ts';
import { freshPrefix } from '../harness/prepare.ts';
import { type Setting, startCluster } from './clusters.ts';

const IN_FLIGHT = 256;
/** How many turns long a phase is: the effects of a kill take a while to show. */
const TURNS_A_PHASE = 3;
const BINS_PER_SECOND = 10;
const WARMUP_SECONDS = 1;
/** The time after the kill by which the stand-in should write in one round trip. */
const REPLACED_SECONDS = 10;

export interface Failover {
  readonly inFlight: number;
  readonly phaseSeconds: number;
  /** How long the home is down. */
  readonly downSeconds: number;
  /** Undefined for the library's default. */
  readonly tryTimeoutSeconds?: number | undefined;
  /** Registers a second with all members up, with the home killed, ten seconds later, and after its restart. */
  readonly before: number;
  readonly during: number;
  readonly replaced: number;
  readonly after: number;
  /** The longest time from a request's first try to the answer that settled it. */
  readonly slowestMs: number;
  readonly retries: number;
  readonly figure: Figure;
}

/** Kills the home, which takes all writes, with SIGKILL under load, and starts it again later. */
export async function measureFailover(setting: Setting, tryTimeoutSeconds?: number): Promise<Failover> {
  const { site, client, extent } = setting;
  const cluster = await startCluster(setting, 'failover', 3);
  const phaseSeconds = Math.ceil(extent.seconds * TURNS_A_PHASE);
  const downSeconds = REPLACED_SECONDS + phaseSeconds;
  const [member] = cluster.members;
  if (member === undefined) throw new Error('a cluster without members');
  site.tell(
    `${IN_FLIGHT} in flight; ${member.id} is killed after ${phaseSeconds} s, and started ${downSeconds} s later`,
  );
  const driven = drive(
    client,
    {
      ...cluster.load,
      operation: 'create',
      prefix: freshPrefix(),
      inFlight: IN_FLIGHT,
      warmup: `${WARMUP_SECONDS}s`,
      duration: `${2 * phaseSeconds + downSeconds}s`,
      retry: true,
      ...(tryTimeoutSeconds === undefined ? LIBRARY_TRIES : { tryTimeout: `${tryTimeoutSeconds}s` }),
      timeline: true,
    },
    site.signal,
  );
  const faults = async () => {
    await sleep((WARMUP_SECONDS + phaseSeconds) * 1_000, undefined, { signal: site.signal });
    await member.server().kill();
    await sleep(downSeconds * 1_000, undefined, { signal: site.signal });
    member.start();
  };
  const [figure] = await Promise.all([driven, faults()]);
  const rate = (fromSeconds: number) => perSecond(figure, fromSeconds, fromSeconds + phaseSeconds);
  return {
    inFlight: IN_FLIGHT,
    phaseSeconds,
    downSeconds,
    tryTimeoutSeconds,
    before: rate(0),
    during: rate(phaseSeconds),
    replaced: rate(phaseSeconds + REPLACED_SECONDS),
    after: rate(phaseSeconds + downSeconds),
    slowestMs: figure.maxMs,
    retries: figure.retries,
    figure,
  };
}

function perSecond({ timeline = [] }: Figure, fromSeconds: number, toSeconds: number): number {
  const bins = timeline.slice(Math.round(fromSeconds * BINS_PER_SECOND), Math.round(toSeconds * BINS_PER_SECOND));
  return bins.reduce((sum, { operations }) => sum + operations, 0) / (toSeconds - fromSeconds);
}
