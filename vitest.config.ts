import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** `npm run test:unit`: tests that need no build, no server and no SQLite. */
const UNIT = [
  'test/{codec,contract,core,follow,formats,members,faults/mutation,observe,protocol,retire,stream,timing}/**/*.test.ts',
  'test/node/*.test.ts',
  'test/*.test.ts',
];

/** `npm run test:system`: the proofs, clusters of processes, the command line, deployments, upgrades, and slow files. */
const SYSTEM = [
  'test/faults/{simulation,explore,torture,power-cut}/**/*.test.ts',
  'test/{system,cli,deploy,compatibility/upgrade,compatibility/releases,package,page,bench}/**/*.test.ts',
  'test/**/*.slow.test.ts',
];

/** The longest files start first, so that none runs alone at the end. Files that compute alternate with files that wait. */
const FIRST = [
  'torture/torture',
  'torture/regions',
  'deploy/regions',
  'simulation/controls',
  'power-cut/',
  'releases/commands',
  'package/runners',
  'nats-libraries/pulse',
  'explore/epochs',
  'embedded/long-lives',
  'client/long-lives',
  'embedded/stopping',
  'simulation/',
  'upgrade/',
  'explore/',
  'system/',
  'deploy/',
  'store/',
  'cli/',
  '.slow.',
];

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const placeOf = ({ moduleId }: TestSpecification) => {
      const place = FIRST.findIndex((path) => moduleId.includes(path));
      return place === -1 ? FIRST.length : place;
    };
    return (await super.sort(files)).toSorted((a, b) => placeOf(a) - placeOf(b));
  }
}

const withRealParts = { globalSetup: 'test/support/global-setup.ts', setupFiles: 'test/support/setup.ts' };

export default defineConfig({
  test: {
    projects: [
      { extends: true, test: { name: 'unit', include: UNIT, exclude: SYSTEM } },
      // `npm test` adds all the rest: one part at a time, with a real server and real files.
      {
        extends: true,
        test: { name: 'integration', include: ['test/**/*.test.ts'], exclude: [...UNIT, ...SYSTEM], ...withRealParts },
      },
      { extends: true, test: { name: 'system', include: SYSTEM, ...withRealParts } },
    ],
    reporters: ['default', './test/support/skipped.ts'],
    // These limits only end a test that hangs. No test sets a shorter one: a busy machine is five times slower than a quiet one.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 60_000 } },
    pool: 'forks',
    // Files share the modules that a worker has loaded: loading them for each file takes half of the time.
    isolate: false,
    // Most tests wait for processes rather than for the processor.
    maxWorkers: 4,
    sequence: { sequencer: LongestFirst },
  },
});
