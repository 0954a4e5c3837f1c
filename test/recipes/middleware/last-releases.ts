import { LAST_VERSION } from '../../compatibility/releases/last-release.ts';
import { builtRelease } from '../../compatibility/upgrade/releases.ts';
import type { Release } from './kits/kit.ts';
import type { Releases } from './releases.ts';
import type { Scenario } from './scenario.ts';
import { violationIn } from './trial.ts';

/** Most of these trials fail by waiting. On a busy machine a right release may go unnoticed, but nothing fails. */
const PATIENCE_MS = 300;
const SLACK_MS = 1_500;

export async function lastRelease(releases: Releases): Promise<Release> {
  return await releases.builtIn(await builtRelease(LAST_VERSION));
}

/** Returns whether the last release keeps the properties in a scenario. */
export async function isRightIn(scenario: Scenario, last: Release): Promise<boolean> {
  return (await violationIn(scenario, last, PATIENCE_MS, [], SLACK_MS)) === undefined;
}

/** Plays a scenario on a build and on the last release. Returns a violation, or a difference that a client would see. */
export async function faultIn(scenario: Scenario, release: Release, last: Release, patienceMs: number) {
  const ours: string[] = [];
  const theirs: string[] = [];
  const violation = await violationIn(scenario, release, patienceMs, ours);
  if (violation !== undefined) return violation;
  if ((await violationIn(scenario, last, patienceMs, theirs)) !== undefined) return undefined;
  const place = ours.findIndex((one, index) => one !== theirs[index]);
  return place === -1 ? undefined : `${LAST_VERSION} differs: ${theirs[place]}, and not ${ours[place]}`;
}
