import { builtRelease } from '../../compatibility/upgrade/releases.ts';
import type { Release } from './kits/kit.ts';
import type { Releases } from './releases.ts';
import type { Scenario } from './scenario.ts';
import { violationIn } from './trial.ts';

const VERSIONS = ['0.7.0', '0.6.0'] as const;
export type Last = ReadonlyMap<string, Release>;

/** Most of these trials fail by waiting. On a busy machine a right release may go unnoticed, but nothing fails. */
const PATIENCE_MS = 300;
const SLACK_MS = 1_500;

export async function lastReleases(releases: Releases): Promise<Last> {
  const last = new Map<string, Release>();
  for (const version of VERSIONS) last.set(version, await releases.builtIn(await builtRelease(version)));
  return last;
}

/** Returns the newest of the last releases that keeps the properties in a scenario. */
export async function rightReleaseFor(scenario: Scenario, last: Last): Promise<string | undefined> {
  for (const [version, release] of last) {
    if ((await violationIn(scenario, release, PATIENCE_MS, [], SLACK_MS)) === undefined) return version;
  }
  return undefined;
}
