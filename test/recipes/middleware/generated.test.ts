import { afterAll, beforeAll, expect, test } from 'vitest';
import { IS_LONG } from '../../support/long.ts';
import { type Releases, startReleases } from './releases.ts';
import { endingOf, KITS } from './scenario.ts';
import { scenarioOf } from './selection.ts';
import { violationIn } from './trial.ts';

// `npm run test:middleware -- --seed <n> --minutes 0` plays one of these alone.
const SEEDS = Array.from({ length: IS_LONG ? 200 : 80 }, (_, index) => index + 1);

let releases: Releases;
beforeAll(async () => {
  releases = await startReleases();
});
afterAll(() => releases?.stop());

test.each(Object.keys(KITS))('the properties hold in generated services on %s', async (framework) => {
  for (const seed of SEEDS) {
    const scenario = scenarioOf(seed);
    if (scenario.framework !== framework || endingOf(scenario).adapter !== undefined) continue;
    expect(await violationIn(scenario, releases.present), `seed ${seed}: ${JSON.stringify(scenario)}`).toBeUndefined();
  }
});
