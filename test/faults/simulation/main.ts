import { Command, InvalidArgumentError } from 'commander';
import { attempt } from './controls/catch.ts';
import type { Control } from './controls/control.ts';
import { CONTROLS } from './controls/controls.ts';
import { writeFailure } from './failure-recording.ts';
import { simulateMinority } from './minority.ts';
import { drawOptions, inRegions } from './options.ts';
import { explain, Tally } from './report.ts';
import { runServiceSeededBugs, ServiceRuns } from './service/command.ts';
import { shrink } from './shrink.ts';
import { type Run, simulate } from './simulate.ts';
import { simulateSlowness } from './slow/run.ts';
import { runTools } from './tools/command.ts';

/** The number of seeds for each seeded bug. */
const CONTROL_RUNS = 10;

interface Flags {
  readonly seed: number;
  readonly runs?: number;
  readonly minutes?: number;
  readonly trace: boolean;
  readonly controls: boolean | string;
  readonly shrink: boolean;
  readonly minority: boolean;
  readonly slow: boolean;
  readonly regions: boolean;
  readonly tools: boolean;
  readonly oneFault: boolean | string;
  /** Undefined for runs of both kinds. */
  readonly service?: boolean;
}

const flags = new Command('simulate')
  .description(
    'Runs whole members over a simulated network, disk and clock, with faults of every kind, and checks the runs.',
  )
  .option('--seed <number>', 'the seed of the first run; the next ones follow', wholeNumber, 1)
  .option('--runs <number>', 'how many runs (200, unless --minutes is given)', wholeNumber)
  .option('--minutes <number>', 'for how long to go on', Number)
  .option('--trace', 'print everything that happened in the first run', false)
  .option('--minority', 'let a minority fail without end, and check that the majority serves', false)
  .option('--slow', 'keep disks, links and event loops slow, and check that each operation ends in time', false)
  .option('--regions', 'spread the members over regions with every seed, and not only with every fifth', false)
  .option('--service', 'only runs of the library against the service, over a simulated NATS')
  .option(
    '--one-fault [name]',
    'run the service with each single fault in turn, or those that match; one seed by default',
    false,
  )
  .option('--tools', "damage clusters, and judge the verdicts of the operator's tools", false)
  .option('--no-service', 'only runs of the members')
  .option('--no-shrink', 'do not look for a smaller failing run')
  .option(
    '--controls [name]',
    'count the seeds that catch each planted mistake, or those with this in their name',
    false,
  )
  .parse()
  .opts<Flags>();

process.exitCode = (await runChosen(flags)) ? 0 : 1;

function runChosen(flags: Flags): Promise<boolean> {
  if (flags.tools) return runTools(seedsOf(flags), flags.trace);
  return flags.controls ? runControls(flags) : runSeeds(flags);
}

/** Yields seeds until the runs or the minutes are used up. */
function* seedsOf({ seed, runs, minutes, oneFault }: Flags): Generator<number> {
  const runsByDefault = oneFault ? 1 : 200;
  const runsMax = runs ?? (minutes === undefined ? runsByDefault : Number.POSITIVE_INFINITY);
  const endMs = Date.now() + (minutes ?? Number.POSITIVE_INFINITY) * 60_000;
  for (let index = 0; index < runsMax && Date.now() < endMs; index += 1) yield seed + index;
}

async function runSeeds(flags: Flags): Promise<boolean> {
  const { trace, minority, slow, service, oneFault } = flags;
  const tally = new Tally(Date.now());
  const failed: Run[] = [];
  const withLibrary = new ServiceRuns();
  const [runsLibrary, runsMembers] = [service ?? !(minority || slow), !service && !oneFault];
  for (const seed of seedsOf(flags)) {
    if (runsLibrary) await runService(seed, flags, withLibrary, trace && !runsMembers && seed === flags.seed);
    if (runsMembers) await runMembers(seed, flags, tally, failed);
  }
  if (runsMembers) print(tally.text(Date.now()));
  print(withLibrary.text());
  const seeds = [...failed.map(({ options }) => options.seed), ...new Set(withLibrary.failedSeeds)];
  console.log(seeds.length === 0 ? 'no violation' : `VIOLATIONS with seeds ${seeds.join(', ')}`);
  return seeds.length === 0;
}

function hasRegions(seed: number, { regions }: Flags): boolean {
  return regions || seed % 5 === 0;
}

async function runService(seed: number, flags: Flags, runs: ServiceRuns, isTraced: boolean): Promise<void> {
  const { oneFault } = flags;
  const isSpread = hasRegions(seed, flags);
  if (oneFault) await runs.runQuiet(seed, isSpread, oneFault === true ? /./ : new RegExp(oneFault), isTraced);
  else await runs.run(seed, isSpread, isTraced);
}

async function runMembers(seed: number, flags: Flags, tally: Tally, failed: Run[]): Promise<void> {
  const { trace, shrink: shrinks, minority, slow } = flags;
  const isSpread = hasRegions(seed, flags);
  const options = isSpread ? inRegions(drawOptions(seed)) : drawOptions(seed);
  const ofMode = slow ? simulateSlowness : minority && simulateMinority;
  const run = ofMode ? await ofMode(seed, isSpread) : await simulate({ ...options, hasObserver: seed % 3 === 0 });
  tally.add(run);
  if (trace && tally.runs === 1) print(run.trace.text());
  if (run.violations.length === 0) return;
  print(explain(run));
  if (failed.length === 0 && !ofMode) await show(run, shrinks);
  failed.push(run);
}

async function printSmaller(run: Run): Promise<Run> {
  console.log('looking for a smaller run that fails the same way…');
  const onSmaller = ({ calls, moments }: Run) => console.log(`  ${calls.length} operations, ${moments} events`);
  const smaller = await shrink(run, onSmaller);
  print(explain(smaller));
  return smaller;
}

/** Writes a page that shows a failed run, or a smaller one that fails the same way. */
async function show(run: Run, shrinks: boolean): Promise<void> {
  const file = await writeFailure(shrinks ? await printSmaller(run) : run);
  console.log(`To see it happen, open ${file} in a browser.`);
}

function print(lines: Iterable<string>): void {
  for (const line of lines) console.log(line);
}

/** Counts how many seeds catch each seeded bug. Returns whether each was caught at all. */
async function runControls(flags: Flags): Promise<boolean> {
  const { controls, service, seed, runs = CONTROL_RUNS } = flags;
  if (service) return await runServiceSeededBugs(controls === true ? '' : `${controls}`, seed, runs);
  const selected = CONTROLS.filter(({ name }) => controls === true || name.includes(`${controls}`));
  if (selected.length === 0) console.log(`No planted mistake has "${controls}" in its name.`);
  let isEachCaught = selected.length > 0;
  for (const control of selected) if (!(await runControl(control, flags))) isEachCaught = false;
  return isEachCaught;
}

async function runControl(control: Control, { seed, runs = CONTROL_RUNS, trace }: Flags): Promise<boolean> {
  const properties: string[] = [];
  for (let index = 0; index < runs; index += 1) {
    const { run, honest, isCaught } = await attempt(control, seed + index);
    if (trace && index === 0) print(run.trace.text());
    if (honest !== undefined) print(explain(honest));
    if (isCaught) properties.push(run.violations[0]?.property ?? '');
  }
  const verdict = properties.length === 0 ? 'SURVIVED' : `caught in ${properties.length} of ${runs}`;
  console.log(`${verdict}: ${control.name} [${[...new Set(properties)].join('; ')}]`);
  return properties.length > 0;
}

function wholeNumber(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0) throw new InvalidArgumentError('It must be a whole number from 0.');
  return value;
}
