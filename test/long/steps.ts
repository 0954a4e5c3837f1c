import manifest from '../../package.json' with { type: 'json' };
import { LAST_RELEASE, LAST_VERSION } from '../compatibility/releases/last-release.ts';
import * as read from './findings.ts';

export interface Step {
  readonly name: string;
  /** One command for the shell. */
  readonly command: string;
  readonly read: read.Reader;
  /** Whether the command takes `--minutes` and `--seed`. Otherwise it runs to its end, and `minutes` is its limit. */
  readonly isTimed: boolean;
  readonly minutes: number;
  /** Whether it measures speed, and so runs after the other steps, with none beside it. */
  readonly isAlone?: true;
}

/** The time that a timed step gets to finish its last seed. */
const OVERTIME_MINUTES = 10;

export function limitMinutesOf({ isTimed, minutes }: Step): number {
  return isTimed ? minutes + OVERTIME_MINUTES : minutes;
}

const stepOf =
  (isTimed: boolean) =>
  (name: string, minutes: number, reader: read.Reader, command: string): Step => ({
    name,
    minutes,
    read: reader,
    command,
    isTimed,
  });
const [timed, whole] = [stepOf(true), stepOf(false)];

// The scripts run without npm, which would repeat a signal, and so end a tool while it cleans up.
const { scripts } = manifest;
const NEWEST = 'scripts/with-newest.sh';
const newest = (script: keyof typeof scripts, flags = '') => `${NEWEST} env ${scripts[script]} ${flags}`.trimEnd();

const LIBRARY_TESTS =
  'test/client/ test/nats-libraries/ test/node/embedded/ test/recipes/ --exclude "**/{earlier-release,simulated}.*"';

export const STEPS: readonly Step[] = [
  whole('explore', 90, read.search, newest('explore')),
  timed('simulate', 20, read.simulation, newest('simulate')),
  timed('simulate-regions', 20, read.simulation, newest('simulate', '--regions')),
  timed('simulate-slow', 20, read.simulation, newest('simulate', '--slow')),
  timed('simulate-minority', 10, read.simulation, newest('simulate', '--minority')),
  timed('simulate-tools', 10, read.simulation, newest('simulate', '--tools')),
  whole('simulate-one-fault', 45, read.simulation, newest('simulate', '--one-fault')),
  whole(
    'simulate-mistakes',
    30,
    read.testedMistakes,
    newest('test:long', 'faults/simulation/ -t "a planted mistake is caught|the judge finds"'),
  ),
  timed('power-cut', 10, read.powerCuts, newest('power-cut')),
  whole('power-cut-mistakes', 20, read.listedMistakes, newest('power-cut', '--controls')),
  timed('torture', 20, read.torture, newest('torture')),
  whole('torture-mistakes', 15, read.testedMistakes, newest('test:long', 'faults/torture/ -t "are found out"')),
  timed('middleware', 20, read.middleware, newest('test:middleware')),
  timed('lead', 20, read.elections, newest('test:lead')),
  whole('lead-mistakes', 20, read.listedMistakes, newest('test:lead', '--mistakes')),
  whole('signals', 60, read.tests, newest('test:signals')),
  whole('extended', 30, read.tests, `${NEWEST} npx vitest run --project extended`),
  whole('repetitions', 60, read.tests, newest('test:long')),
  whole('last-release', 45, read.lastRelease, scripts['test:last-release']),
  whole(
    'upgrade',
    15,
    read.always(`from ${LAST_VERSION} and back, under load`),
    newest('upgrade', `--from ${LAST_RELEASE}`),
  ),
  whole('old-server', 20, read.tests, scripts['test:old-server']),
  whole('node-24', 20, read.tests, newest('verify:tests')),
  whole('node-22', 20, read.tests, `NODE_MAJOR=22 ${newest('verify:tests', '--project node-sqlite test/store/')}`),
  whole('node-sqlite', 30, read.tests, `LONG_TESTS=1 ${newest('test:node-sqlite')}`),
  whole(
    'newest-libraries',
    30,
    read.testsWithLibraries,
    `${NEWEST} scripts/with-newest-libraries.sh npx vitest run ${LIBRARY_TESTS}`,
  ),
  whole('traced', 20, read.tests, newest('test:traced')),
  whole('installs', 30, read.always('npm, pnpm and Yarn'), scripts.installs),
  whole('deployments', 60, read.always('systemd and Compose'), scripts.deployments),
  whole('mutate', 240, read.mutants, scripts.mutate),
  { ...whole('speed', 40, read.comparison, newest('bench', 'compare')), isAlone: true },
];
