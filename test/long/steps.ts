import manifest from '../../package.json' with { type: 'json' };
import { LAST_RELEASE, LAST_VERSION } from '../compatibility/releases/last-release.ts';
import { HARMLESS } from '../faults/mutation/harmless.ts';
import { PARTS, type Part } from '../faults/mutation/parts.ts';
import { filesOf } from '../faults/mutation/source-file.ts';
import * as read from './findings.ts';
import type { Inputs } from './inputs.ts';

export interface Step {
  readonly name: string;
  /** One command for the shell. */
  readonly command: string;
  readonly read: read.Reader;
  /** Whether the command takes `--minutes` and `--seed`. Otherwise it runs to its end, and `minutes` is its limit. */
  readonly isTimed: boolean;
  readonly minutes: number;
  /** The flags that make the command run one seed, if these are not `--runs 1`. */
  readonly once?: string;
  /** Whether it runs after the other steps, with none beside it. */
  readonly isAlone?: true;
  /** Without these, any change of `src/` voids its result. */
  readonly inputs?: Inputs;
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
  'test/client/ test/common/nats-libraries/ test/node/embedded/ test/recipes/ --exclude "**/{known-faults,simulated}.*"';

/** These long tests have steps of their own. Most of those count the seeded bugs among them. */
const APART = {
  simulation: 'test/faults/simulation/**',
  torture: 'test/faults/torture/**',
  salvage: 'test/cli/admin/salvage/seeds.test.ts',
  programs: 'test/compatibility/programs/known.test.ts',
  // It gives a member a fifth of the time on a processor. Beside other tests, that member would get far less.
  slowHome: 'test/system/slow-home.test.ts',
};
const NOT_APART = Object.values(APART).map((files) => `--exclude '${files}'`);

function mistakesOf(name: string, minutes: number, files: string, words: RegExp, flags = ''): Step {
  const command = newest('test:long', `${files.replace('**', '')} --reporter verbose ${flags}`);
  return whole(name, minutes, read.testedMistakes(words), command);
}

function mutationOf(name: string, part: Part): Step {
  const tool = 'test/faults/mutation';
  const files = filesOf(part);
  const sources = files.map((path) => `src/${path}`);
  const entries = [
    `${tool}/{main.ts,runner.ts,setup.ts,vitest.config.ts,ignorer.mjs}`,
    ...sources,
    ...part.tests.map((pattern) => `test/${pattern}.test.ts`),
  ];
  const reasons = Object.entries(HARMLESS).filter(([path]) => files.includes(path));
  const shares = { [`${tool}/parts.ts`]: part, [`${tool}/harmless.ts`]: reasons };
  const command = `${scripts.mutate} --workers 1 --cache "$(git rev-parse HEAD:src)" ${sources.join(' ')}`;
  return { ...whole(`mutate-${name}`, 120, read.mutants, command), inputs: { entries, shares } };
}

/** Each of these keeps one processor busy, and has no bound in real time. */
const SHARING: readonly Step[] = [
  { ...whole('explore', 90, read.search, newest('explore')), inputs: { entries: ['test/faults/explore/main.ts'] } },
  timed('simulate', 10, read.simulation, newest('simulate', '--no-service')),
  timed('simulate-library', 10, read.simulation, newest('simulate', '--service')),
  timed('simulate-regions', 10, read.simulation, newest('simulate', '--regions --no-service')),
  timed('simulate-regions-library', 10, read.simulation, newest('simulate', '--regions --service')),
  timed('simulate-slow', 10, read.simulation, newest('simulate', '--slow')),
  timed('simulate-minority', 10, read.simulation, newest('simulate', '--minority')),
  timed('simulate-tools', 10, read.simulation, newest('simulate', '--tools')),
  whole('simulate-one-fault', 45, read.simulation, newest('simulate', '--one-fault')),
  mistakesOf('simulate-mistakes', 60, APART.simulation, /a seeded bug is caught|the checker finds/, '--maxWorkers 1'),
  { ...timed('power-cut', 10, read.powerCuts, newest('power-cut')), once: '--minutes 1' },
  whole('power-cut-mistakes', 20, read.listedMistakes, newest('power-cut', '--controls')),
  mistakesOf('salvage', 60, APART.salvage, /the checker finds/),
  { ...timed('middleware', 10, read.middleware, newest('test:middleware')), once: '--minutes 0' },
  { ...timed('programs', 10, read.programs, newest('test:programs')), once: '--minutes 0' },
  mistakesOf('programs-mistakes', 30, APART.programs, /the checker finds/),
  timed('lead', 10, read.elections, newest('test:lead')),
  whole('lead-mistakes', 20, read.listedMistakes, newest('test:lead', '--mistakes')),
  ...Object.entries(PARTS).map(([name, part]) => mutationOf(name, part)),
];

/** These give clusters of real processes bounds in real time, or measure their speed. */
const ALONE: readonly Step[] = [
  { ...timed('torture', 10, read.torture, newest('torture')), once: '--minutes 0' },
  mistakesOf('torture-mistakes', 25, APART.torture, /are found out/),
  whole('signals', 60, read.tests, newest('test:signals')),
  whole('extended', 30, read.tests, `${NEWEST} npx vitest run --project extended`),
  whole('repetitions', 60, read.tests, newest('test:long', NOT_APART.join(' '))),
  whole('slow-home', 10, read.tests, newest('test:long', APART.slowHome)),
  whole('upgrade', 15, read.upgradeFrom(LAST_VERSION), newest('upgrade', `--from ${LAST_RELEASE}`)),
  whole('old-server', 20, read.tests, scripts['test:old-server']),
  whole('newest-server', 20, read.tests, `${NEWEST} npx vitest run --project integration`),
  whole('node-sqlite', 30, read.tests, `LONG_TESTS=1 ${newest('test:node-sqlite')}`),
  whole(
    'newest-libraries',
    30,
    read.testsWithLibraries,
    `${NEWEST} scripts/with-newest-libraries.sh npx vitest run ${LIBRARY_TESTS}`,
  ),
  whole('traced', 20, read.tests, newest('test:traced')),
  whole('installs', 30, read.always('npm, pnpm and Yarn'), scripts.installs),
  whole('deployments', 60, read.always('systemd and Compose'), newest('deployments', 'systemd compose')),
  whole('kubernetes', 25, read.always('the manual, on four nodes'), newest('deployments', 'kubernetes')),
  whole('speed', 90, read.comparison, newest('bench', 'compare')),
];

export const STEPS: readonly Step[] = [...SHARING, ...ALONE.map((step) => ({ ...step, isAlone: true as const }))];
