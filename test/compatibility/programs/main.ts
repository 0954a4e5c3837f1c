import { Command, InvalidArgumentError } from 'commander';
import { LAST_VERSION } from '../releases/last-release.ts';
import { buildOf } from './build.ts';
import { check, describe } from './checker.ts';
import { intendedFor } from './intended.ts';
import { programOf } from './program.ts';
import { run } from './run.ts';

function amount(text: string): number {
  if (!/^\d+(\.\d+)?$/.test(text)) throw new InvalidArgumentError('It must be a number from 0.');
  return Number(text);
}

const options = new Command('npm run test:programs --')
  .description(
    'Runs generated programs in the simulation, on the library and the recipes of two builds, and reports those that have got worse.',
  )
  .option('--seed <n>', 'the first seed', amount, Math.floor(Math.random() * 2 ** 31))
  .option('--minutes <n>', 'how long to go on; 0 runs only the first seed, and prints all its figures', amount, 1)
  .option('--before <source>', 'the earlier build: a release, or a folder with src/', LAST_VERSION)
  .option('--after <source>', 'the later build, in place of these sources')
  .option('--only <pattern>', 'runs only the programs whose JSON matches', (text) => new RegExp(text))
  .addHelpText('after', '\nExit codes:\n  0  nothing got worse, apart from the list in intended.ts\n  1  otherwise')
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .parse()
  .opts<{ seed: number; minutes: number; before: string; after?: string; only?: RegExp }>();

// The warnings of the library are about the programs, which are careless on purpose.
process.removeAllListeners('warning');
const builds = { before: await buildOf(options.before), after: await buildOf(options.after) };
const hasIntentions = options.before === LAST_VERSION;
const endMs = performance.now() + options.minutes * 60_000;
const counts = { programs: 0, worse: 0 };
const reasons = new Map<string, Set<number>>();

async function play(seed: number): Promise<void> {
  const program = programOf(seed);
  if (options.only?.test(JSON.stringify(program)) === false) return;
  counts.programs += 1;
  const differences = await check(program, builds, (figure) => {
    const { reason } = (hasIntentions && intendedFor(program, figure)) || {};
    if (reason !== undefined) reasons.set(reason, (reasons.get(reason) ?? new Set<number>()).add(seed));
    return reason !== undefined;
  });
  if (differences.length === 0) return;
  counts.worse += 1;
  console.log([`seed ${seed}: ${JSON.stringify(program)}`, ...differences.map(describe)].join('\n  '));
}

if (options.minutes === 0) {
  const program = programOf(options.seed);
  console.log(program, { before: await run(program, builds.before, 0), after: await run(program, builds.after, 0) });
}
let { seed } = options;
do await play(seed++);
while (performance.now() < endMs);

for (const [reason, seeds] of reasons) console.log(`Intended, in ${seeds.size}: ${reason}`);
console.log(
  `${counts.programs} programs from seed ${options.seed}, against ${options.before}: ${counts.worse} got worse`,
);
process.exit(counts.worse === 0 ? 0 : 1);
