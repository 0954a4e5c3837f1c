import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/**
 * The longest tests begin first, so that none of them is left for the end, alone. Those that compute take turns with those that wait.
 */
const FIRST = [
  'torture/torture',
  'simulation/controls',
  'power-cut/',
  'contract/pulse',
  'explore/epochs',
  'node/long-lives',
  'client/long-lives',
  'node/stopping',
  'simulation/',
  'upgrade/',
  'explore/',
  'system/',
  'deploy/',
  'store/',
  'cli/',
];

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const placeOf = ({ moduleId }: TestSpecification) => {
      const place = FIRST.findIndex((path) => moduleId.includes(`/test/${path}`));
      return place === -1 ? FIRST.length : place;
    };
    return (await super.sort(files)).toSorted((a, b) => placeOf(a) - placeOf(b));
  }
}

export default defineConfig({
  test: {
    include: ['test/**/*.test.ts'],
    globalSetup: 'test/support/global-setup.ts',
    setupFiles: 'test/support/setup.ts',
    reporters: ['default', './test/support/skipped.ts'],
    // Real servers and processes take a while to come up where the machine is small or busy.
    testTimeout: 120_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
    pool: 'forks',
    // Files share the modules that a worker has loaded: loading them anew took half of the time.
    isolate: false,
    // Most tests wait for processes rather than for the processor.
    maxWorkers: 4,
    sequence: { sequencer: LongestFirst },
  },
});
