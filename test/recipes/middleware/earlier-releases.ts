import { builtRelease } from '../../compatibility/upgrade/releases.ts';
import type { Release } from './kits/kit.ts';
import type { Releases } from './releases.ts';
import { endingOf, has, leavesDoubt, type Scenario, uses } from './scenario.ts';
import { violationIn } from './trial.ts';

const VERSIONS = ['0.4.1', '0.5.0'] as const;
type Version = (typeof VERSIONS)[number];
export type Earlier = Record<Version, Release>;

/** A difference from earlier releases, which the changelog lists. */
interface Correction {
  readonly of: readonly Version[];
  readonly applies: (scenario: Scenario) => boolean;
}

const isCutOff = ({ story }: Scenario) => story === 'leaves' || story === 'times out';
const GIVING_UP = ['tRPC', 'Yoga', 'pipe', 'pipeline', 'sendFile', 'a missing file'];

/**
 * The wrong results of earlier releases. In every other scenario, their clients must see what ours see. The further
 * corrections of 0.5.0 are not repeated here: 0.4.1 is compared wherever it keeps the properties.
 */
const CORRECTED: Record<string, Correction> = {
  'a handler gave up once its connection had closed': {
    of: VERSIONS,
    applies: (one) =>
      isCutOff(one) &&
      (GIVING_UP.includes(one.ending) ||
        /from a (pool|driver), until finished/.test(one.ending) ||
        (endingOf(one).usesPool === true && one.ending.includes('pipeline')) ||
        one.stopsOn !== 'nothing'),
  },
  "a deadline's response without 408 or 5xx was stored": {
    of: VERSIONS,
    applies: (one) => uses(one, 'timeout: a timer with'),
  },
  'a logger got a Uint8Array': {
    of: VERSIONS,
    applies: (one) => has(one.before, 'logger') || (one.mount === 'two scopes' && has(one.after, 'logger')),
  },
  'a response under two scopes lost the changes of hooks, was lost to a timeout, or freed one key early': {
    of: VERSIONS,
    applies: (one) =>
      one.mount === 'two scopes' &&
      (one.framework === 'Fastify' || one.story === 'times out' || Boolean(endingOf(one).lingers)),
  },
  'a response was stored before a hook had failed it, or without its Location': {
    of: VERSIONS,
    applies: (one) => one.ending === 'a commit that fails' || uses(one, 'location'),
  },
  'a response of unknown origin was lost': {
    of: ['0.5.0'],
    applies: (one) =>
      one.ending === 'a 502 through a function of a hook' ||
      (one.framework !== 'Fastify' &&
        Boolean(endingOf(one).usesPool) &&
        (one.story === 'times out' || one.ending.includes('502'))),
  },
  // The guess was right in these scenarios. It was wrong where the handler itself had sent the error.
  'returning nothing after an error of unknown origin was taken for a success': {
    of: ['0.5.0'],
    applies: (one) => one.story === 'times out' && leavesDoubt(one),
  },
  // No wrong result: such an error now looks like a timeout's, so it frees its key only with the lease. See EXCEPTIONS.md.
  'an error from a pool freed its key at once': {
    of: VERSIONS,
    applies: (one) => /502 (from a pool|in a queue)/.test(one.ending) && one.releases === 'on 5xx',
  },
  'an array was sent as a body, or an invalid status text was stored': {
    of: VERSIONS,
    applies: (one) => ['an invalid body', 'an invalid status text'].includes(one.ending),
  },
  'the handler got a proxy of its reply': { of: ['0.5.0'], applies: (one) => uses(one, 'state by reply') },
  "the error page for a missing view was taken for the handler's response, and lost its compression": {
    of: ['0.4.1'],
    applies: (one) => one.ending === 'a missing view' && has(one.after, 'compression'),
  },
  "a timeout's response was stored, a second mounting waited for the first, or an upload froze the process": {
    of: ['0.4.1'],
    applies: (one) => one.story === 'times out' || one.mount === 'twice' || uses(one, 'uploads: parts'),
  },
};

export async function earlierReleases(releases: Releases): Promise<Earlier> {
  const load = async (version: Version) => await releases.builtIn(await builtRelease(version));
  return { '0.4.1': await load('0.4.1'), '0.5.0': await load('0.5.0') };
}

/** Plays a scenario on this build and on the earlier releases. Returns a violation, or a difference that is not listed. */
export async function faultIn(
  scenario: Scenario,
  release: Release,
  earlier: Earlier,
  patienceMs?: number,
): Promise<string | undefined> {
  const ours: string[] = [];
  const violation = await violationIn(scenario, release, patienceMs, ours);
  if (violation !== undefined) return violation;
  for (const version of VERSIONS) {
    if (Object.values(CORRECTED).some(({ of, applies }) => of.includes(version) && applies(scenario))) continue;
    const theirs: string[] = [];
    const wrong = await violationIn(
      { ...scenario, reuse: 'never', mutex: 'none' },
      earlier[version],
      version === '0.4.1' ? 300 : patienceMs,
      theirs,
    );
    if (wrong !== undefined && version === '0.4.1') continue;
    if (wrong !== undefined) return `${version} has a wrong result that is not listed: ${wrong}`;
    const place = ours.findIndex((one, index) => one !== theirs[index]);
    if (place !== -1) return `${version} differs: ${theirs[place]}, and not ${ours[place]}`;
  }
  return undefined;
}
