import { drive, type Figure, type Load, type LoadClient } from '../../harness/client.ts';
import { hostOf } from '../../harness/hosts.ts';
import type { Site } from '../../harness/site.ts';
import type { Contender } from '../../harness/systems/contender.ts';

/** The regions, by their places. The first one has the home. */
export const REGIONS = [0, 1, 2];

/** The systems in their regions, and the client that loads them. */
export interface Stage {
  readonly site: Site;
  readonly client: LoadClient;
  readonly contenders: readonly Contender[];
  readonly warmSeconds: number;
  /** Collects a sentence for each measurement with a wrong or missing answer. */
  readonly failures: string[];
}

/** A load without its system and servers. */
export type Work = Omit<Load, 'system' | 'servers'>;

/** Runs a client on the host of a region, against the server on that host. The last two arguments are those of `drive`. */
export function driveIn(
  { site, client }: Stage,
  region: number,
  { load }: Contender,
  work: Work,
  onProgress?: () => void,
  enough?: AbortSignal,
): Promise<Figure> {
  const [program = '', ...args] = [...hostOf(site, region).enter, ...client];
  const servers = load.servers.slice(region, region + 1);
  return drive([program, ...args], { ...load, ...work, servers }, site.signal, onProgress, enough);
}

/** Runs something in all regions at once. Waits for all of them also if one fails, so that no load meets the next turn. */
export async function everywhere<T>(run: (region: number) => Promise<T>): Promise<T[]> {
  const runs = REGIONS.map(run);
  await Promise.allSettled(runs);
  return Promise.all(runs);
}

/** Returns the result of a measurement; undefined if it failed, which the stage then notes. */
export async function attempt<T>(stage: Stage, what: string, measure: () => Promise<T>): Promise<T | undefined> {
  stage.site.tell(what);
  try {
    return await measure();
  } catch (error) {
    stage.site.signal.throwIfAborted();
    stage.failures.push(`${what}: ${error instanceof Error ? error.message.trim() : error}`);
    stage.site.tell(`FAILED ${stage.failures.at(-1)}`);
    return undefined;
  }
}
