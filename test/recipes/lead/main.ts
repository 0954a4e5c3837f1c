import { Command, InvalidArgumentError } from 'commander';
import { Election } from './election.ts';
import { playWithProcesses } from './processes.ts';
import { underRandomFaults } from './random-faults.ts';
import { SCENES } from './scenes.ts';
import { SEEDED_BUGS, seedThatShows } from './seeded-bugs.ts';

function positive(text: string): number {
  if (!(Number(text) > 0)) throw new InvalidArgumentError('It must be a number above 0.');
  return Number(text);
}

const flags = new Command('npm run test:lead --')
  .description('Runs candidates of `lead` under seeded faults, on virtual time. Every third seed has regions.')
  .option('--minutes <minutes>', 'how long to go on', positive, 1)
  .option('--seed <seed>', 'the first seed', positive, 1)
  .option('--runs <runs>', 'stop after this many seeds', positive, Infinity)
  .option('--trace', 'print what happens')
  .option('--scenes', 'play each directed scene instead of random faults')
  .option('--processes', 'use real processes, members and NATS instead; run "npm run build" first')
  .option('--mistakes', 'only check that the checker finds each seeded bug')
  .parse()
  .opts<{ minutes: number; seed: number; runs: number; [flag: string]: unknown }>();

async function findSeededBugs(): Promise<void> {
  for (const mistake of SEEDED_BUGS) {
    const seed = await seedThatShows(mistake);
    console.log(`${seed === undefined ? 'NOT FOUND' : `found with seed ${seed}`}: ${mistake.name}`);
    if (seed === undefined) process.exitCode = 1;
  }
}

const counts = new Map<string, number>();

function count(name: string, times: number): void {
  counts.set(name, (counts.get(name) ?? 0) + times);
}

const trace = (line: string) => flags.trace && console.log(line);

function report(run: string, { stints, violations }: Pick<Election, 'stints' | 'violations'>): void {
  for (const { property, detail } of violations.slice(0, 3)) console.log(`${run}: ${property}: ${detail}`);
  count('runs', 1);
  count('runs with a violation', Math.sign(violations.length));
  count('terms', stints.length);
}

async function simulate(seed: number): Promise<void> {
  for (const [name, scene] of Object.entries(flags.scenes ? SCENES : { 'random faults': underRandomFaults })) {
    const election = await Election.play(seed, scene, { hasRegions: seed % 3 === 0 });
    trace([`seed ${seed}, ${name}: ${election.world.timeline.moments} moments`, ...election.world.log].join('\n'));
    for (const [fault, times] of election.world.faults) count(`fault: ${fault}`, times);
    report(`seed ${seed}, ${name}`, election);
  }
}

async function runSeeds(): Promise<void> {
  const endMs = Date.now() + flags.minutes * 60_000;
  for (let seed = flags.seed; seed < flags.seed + flags.runs && Date.now() < endMs; seed += 1) {
    if (flags.processes) report(`seed ${seed}`, await playWithProcesses(seed, /./, trace));
    else await simulate(seed);
  }
  for (const [name, times] of [...counts].sort()) console.log(`${name.padEnd(55)} ${String(times).padStart(8)}`);
  if (counts.get('runs with a violation') === 0) return;
  console.log('To repeat one, add: --seed <seed> --runs 1 --trace');
  process.exitCode = 1;
}

await (flags.mistakes ? findSeededBugs() : runSeeds());
