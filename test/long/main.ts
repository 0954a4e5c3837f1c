import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { Command } from 'commander';
import { wholeNumber } from '../../src/cli/options.ts';
import { hashOf } from './inputs.ts';
import { runStep } from './run-step.ts';
import { type Source, writeWhole } from './runs.ts';
import { limitMinutesOf, STEPS, type Step } from './steps.ts';
import { withSummary } from './summary.ts';
import { cellsOf, rowOf, withTable } from './table.ts';

const RECORDS = 'test/long/records';
const LOGS = '.long';
const TABLE = 'test/long/RESULTS.md';
const SUMMARY = 'docs/internals/RELIABILITY.md';
const MINUTE_MS = 60_000;
const MINUTES_MAX = 10_000;

const budgetOf = (steps: readonly Step[]) => Math.ceil(steps.reduce((sum, step) => sum + limitMinutesOf(step), 0));

const MORE = `
Steps, which take at most ${budgetOf(STEPS)} minutes together:
${STEPS.map(({ name, isTimed, minutes, isAlone }) => `  ${name.padEnd(26)} ${isTimed ? 'runs for' : 'may take'} ${minutes} minutes${isAlone ? ', alone' : ''}`).join('\n')}

Results are kept in ${RECORDS}/, and logs in ${LOGS}/. A step that has passed on its source is skipped. So once the
results are committed, the same command continues on any machine. The steps that run alone come last, whatever --jobs says.

Example:
  .ci/long explore simulate=5 torture=5

Exit codes: 0 every chosen step has passed, 1 one has not, 2 bad usage.`;

const program = new Command('.ci/long')
  .description(`Runs the long tests, and writes their results into ${TABLE} and ${SUMMARY}.`)
  .argument('[steps...]', 'each as name or name=minutes, in the order in which they begin (default: all)')
  .option('--jobs <number>', 'how many steps run at once', wholeNumber(1, 8), 2)
  .option('--budget <minutes>', 'stop after this long (default: the limits of the steps)', wholeNumber(1, MINUTES_MAX))
  .option('--again', 'also run the steps that have passed')
  .option('--table', 'only write the tables')
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .parse();
const flags = program.opts<{ jobs: number; budget?: number; again?: true; table?: true }>();

function stepNamed(word: string): Step {
  const [name, given] = word.split('=');
  const step = STEPS.find((one) => one.name === name) ?? program.error(`There is no step "${name}". See --help.`);
  const minutes = Number(given ?? step.minutes);
  if (!(minutes > 0 && minutes <= MINUTES_MAX)) program.error(`"${word}" needs minutes above 0, up to ${MINUTES_MAX}.`);
  return { ...step, minutes };
}

const git = (...args: string[]) => execFileSync('git', ['--no-optional-locks', ...args], { encoding: 'utf8' }).trim();

/** Names the checked-out `src/`. A `+` marks changes that are not committed. */
const tree = () =>
  git('rev-parse', 'HEAD:src').slice(0, 8) + (git('status', '--porcelain', '--', 'src') === '' ? '' : '+');

const source = ({ inputs }: Step): Source => ({ tree: tree(), ...(inputs && { inputs: hashOf(inputs) }) });

const chosen = program.args.length === 0 ? STEPS : program.args.map(stepNamed);
const tested = tree();
if (tested.endsWith('+')) program.error('Commit the changes in src/ first: each result names its source.');

const rowNow = (step: Step) => rowOf(step, RECORDS, step.inputs ? hashOf(step.inputs) : tested);
const isDone = (step: Step) => rowNow(step).hasPassed;

function resultOf(step: Step): string {
  const row = rowNow(step);
  return cellsOf(row.runs, row.source).filter(Boolean).join(' | ');
}

function writeTables(): void {
  const rows = STEPS.map(rowNow);
  writeWhole(TABLE, withTable(readFileSync(TABLE, 'utf8'), rows));
  writeWhole(SUMMARY, withSummary(readFileSync(SUMMARY, 'utf8'), rows));
}

async function runAll(waiting: Step[]): Promise<void> {
  const budget = flags.budget ?? budgetOf(waiting);
  const say = (line: string) => console.log(`[${Math.floor(process.uptime() / 60)} of ${budget} min] ${line}`);
  say(`Steps to run on ${tested}: ${waiting.length}. Passed already: ${chosen.length - waiting.length}.`);
  mkdirSync(LOGS, { recursive: true });
  // Another command may be fetching and building the same.
  const prepare = ['scripts/with-newest.sh', 'node', 'scripts/build.mjs', '--if-changed'];
  execFileSync('flock', [LOGS, ...prepare], { stdio: 'inherit' });

  const ending = new AbortController();
  const { signal } = ending;
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => ending.abort());
  setTimeout(() => ending.abort(), budget * MINUTE_MS).unref();
  const running = new Set<string>();
  setInterval(() => say(`Running: ${[...running].join(', ')}. Waiting: ${waiting.length}.`), MINUTE_MS).unref();

  const next = (mayRun: (step: Step) => boolean) => {
    const at = waiting.findIndex(mayRun);
    return at === -1 || signal.aborted || tree() !== tested ? undefined : waiting.splice(at, 1)[0];
  };
  const work = async (mayRun: (step: Step) => boolean) => {
    for (let step = next(mayRun); step !== undefined; step = next(mayRun)) {
      const { name } = step;
      running.add(name);
      await runStep(step, { records: RECORDS, logs: LOGS, signal, source, say: (line) => say(`${name}: ${line}`) });
      running.delete(name);
      say(`${name}: ${resultOf(step)}`);
      writeTables();
    }
  };
  await Promise.all(Array.from({ length: flags.jobs }, () => work(({ isAlone }) => !isAlone)));
  await work(() => true);
}

writeTables();
if (!flags.table) {
  await runAll(chosen.filter((step) => flags.again || !isDone(step)));
  const open = chosen.filter((step) => !isDone(step)).map(({ name }) => name);
  console.log(open.length === 0 ? 'Every chosen step has passed.' : `Not passed: ${open.join(', ')}`);
  process.exitCode = open.length === 0 ? 0 : 1;
}
