import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type ProjectConfig, type TestSpecification } from 'vitest/node';

const SLOW = 'test/**/*.slow.test.ts';

/** The tests of the command line that start no command. */
const PURE_CLI =
  'environment|failure|log|log-opening|reconnect-pause|retired|servers|status-regions|status-report|switches|values';

/** `npm run test:unit`: tests that need no build, no server and no SQLite. */
const UNIT = [
  'test/{protocol,faults/mutation}/**/*.test.ts',
  'test/common/!(nats-libraries)/**/*.test.ts',
  'test/node/!(embedded|nats)/**/*.test.ts',
  'test/{common,node}/*.test.ts',
  'test/*.test.ts',
  `test/cli/@(${PURE_CLI}).test.ts`,
];

/** The system tests that run whole programs of the manual, or the cluster of `stele/testing`. */
const PROGRAMS = 'test/{docs/pages,recipes/examples,recipes/languages,testing/cluster}.test.ts';

/** `npm run test:system`: the fault tools, clusters of processes, the command line, deployments and upgrades. */
const SYSTEM = [
  'test/faults/{simulation,explore,torture,power-cut,doubles/store}/**/!(smoke).test.ts',
  'test/{system,deploy,compatibility/{upgrade,releases,programs,recorded/releases},package,page,bench}/**/*.test.ts',
  `test/cli/!(${PURE_CLI}).test.ts`,
  PROGRAMS,
  SLOW,
];

/** The system tests that `.ci/long` runs in place of CI. Most take a tested feature to a larger size, or to another setting. */
const EXTENDED = [
  'test/store/{erasing-costs,erasing-traces,old-damage,round-trip,snapshots,start-checks}.slow.test.ts',
  'test/system/{catch-up,damaged-block,floors,members-verify,publish-burst,retire-slips}.test.ts',
  'test/{client/long-lives,node/embedded/long-lives,common/nats-libraries/keepalive}.slow.test.ts',
  'test/{node/nats/stream-erasure,node/nats/stream-failed-overwrite,recipes/middleware/known-faults}.slow.test.ts',
  'test/recipes/nightly-job.slow.test.ts',
  'test/compatibility/{releases/manual,upgrade/next-version,upgrade/regions}.test.ts',
  'test/faults/{torture/regions,power-cut/erasing}.test.ts',
  'test/deploy/{features-dev,image,regions,runbook-systemd}.test.ts',
  'test/{package/runners,package/second-copy,cli/driver-missing,cli/export-rules}.test.ts',
  'test/{page/simulated-page,bench/network,bench/regions}.test.ts',
];

function filesWithLongTests(): string[] {
  return readdirSync(join(import.meta.dirname, 'test'), { recursive: true, encoding: 'utf8' })
    .flatMap((path) => (path.endsWith('.test.ts') ? `test/${path}` : []))
    .filter((path) => readFileSync(join(import.meta.dirname, path), 'utf8').includes('/support/long.ts'));
}

/** These projects run files of the tiers again, in another way. Each exists only if `--project` names it. */
const VARIANTS: Record<string, () => ProjectConfig> = {
  long: () => ({ include: filesWithLongTests(), env: { LONG_TESTS: '1' } }),
  // The store on Node's own driver. The keydir uses no SQLite.
  'node-sqlite': () => ({
    include: ['test/{store,faults/doubles/store,faults/power-cut}/**/*.test.ts'],
    exclude: ['test/store/keydir.test.ts', ...(process.env.LONG_TESTS === '1' ? [] : [SLOW, '**/power-cut/**'])],
    env: { NODE_OPTIONS: `--require "${join(import.meta.dirname, 'test/support/without-sqlite3.cjs')}"` },
  }),
  // The system tests of the stream and of routing, where stele works around faults of old NATS servers.
  'old-server': () => ({
    include: [
      'test/node/nats/*.slow.test.ts',
      'test/client/{deleted-pending,loops}.slow.test.ts',
      'test/system/{decisions-stream,erased,leaf-regions,stream-backup,stream-size}.test.ts',
      'test/{cli/dev,cli/tls,deploy/cluster,deploy/pings}.test.ts',
      // A new user runs these on whatever the machine has.
      PROGRAMS,
    ],
  }),
  // Everything that takes a caller's connection, over connections that add tracing headers. The slow tests only add time.
  traced: () => ({
    include: ['test/{client,common/nats-libraries,node/nats,node/embedded}/**/*.test.ts', 'test/recipes/*.test.ts'],
    exclude: [SLOW],
    env: { TRACE_CONNECTIONS: '1' },
  }),
};

const namedProjects = process.argv.join(' ').match(/(?<=--project[ =])\S+/g);

/** The longest files start first, so that none runs alone at the end. Files that compute alternate with files that wait. */
const FIRST = [
  'torture/torture',
  'torture/regions',
  'deploy/regions',
  'deploy/runbook',
  'deploy/signals',
  'stream-failed-overwrite',
  'simulation/controls',
  'power-cut/',
  'programs/',
  'releases/commands',
  'package/runners',
  'nats-libraries/keepalive',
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

// Projects do not extend the root, because `--maxWorkers` would then have no effect on them.
const shared: ProjectConfig = {
  // These limits only end a test that hangs, and are long because a busy machine is five times slower than a quiet one.
  // Some tests set their own, longer or shorter.
  testTimeout: 180_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 60_000 } },
  // A spy of `beforeAll` keeps its calls for the whole file.
  clearMocks: false,
  pool: 'forks',
  // Files share the modules that a worker has loaded: loading them for each file takes half of the time.
  isolate: false,
};
const withRealParts = { ...shared, globalSetup: 'test/support/global-setup.ts', setupFiles: 'test/support/setup.ts' };

export default defineConfig({
  test: {
    ...shared,
    projects: [
      { name: 'unit', include: UNIT, exclude: SYSTEM, ...shared },
      // `npm test` adds all the rest: one part at a time, with a real server and real files.
      { name: 'integration', include: ['test/**/*.test.ts'], exclude: [...UNIT, ...SYSTEM], ...withRealParts },
      { name: 'system', include: SYSTEM, exclude: EXTENDED, ...withRealParts },
      { name: 'extended', include: EXTENDED, ...withRealParts },
      ...Object.entries(VARIANTS)
        .filter(([name]) => namedProjects?.includes(name))
        .map(([name, settings]) => ({ name, ...settings(), ...withRealParts })),
    ].map((test) => ({ test })),
    reporters: ['default', './test/support/skipped.ts'],
    // Most tests wait for processes rather than for the processor.
    maxWorkers: 4,
    sequence: { sequencer: LongestFirst },
  },
});
