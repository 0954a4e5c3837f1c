import { Command, InvalidArgumentError } from 'commander';
import { earlierReleases, faultIn } from './earlier-releases.ts';
import { startReleases } from './releases.ts';
import { scenarioOf } from './scenario.ts';
import { violationIn } from './trial.ts';

function amount(text: string): number {
  if (!/^\d+(\.\d+)?$/.test(text)) throw new InvalidArgumentError('It must be a number from 0.');
  return Number(text);
}

const { seed, minutes, build, patienceMs } = new Command('test:middleware')
  .description(
    'Checks the properties of the idempotency middleware in generated services, one for each seed, and compares it with earlier releases.',
  )
  .option('--seed <n>', 'the first seed', amount, Math.floor(Math.random() * 2 ** 31))
  .option('--minutes <n>', 'how long to go on; 0 plays only the first seed', amount, 1)
  .option('--build <folder>', 'a built release to check alone, in place of these sources')
  .option('--patience-ms <n>', 'the time for a result to be stored', amount, 20_000)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .parse()
  .opts<{ seed: number; minutes: number; build?: string; patienceMs: number }>();

const releases = await startReleases();
const release = build === undefined ? releases.present : await releases.builtIn(build);
const earlier = build === undefined ? await earlierReleases(releases) : undefined;
const endMs = performance.now() + minutes * 60_000;
let [current, violations] = [seed, 0];

function report(violation: string): void {
  violations += 1;
  console.log(`seed ${current}: ${violation}\n  ${JSON.stringify(scenarioOf(current))}`);
}

process.on('uncaughtException', (error) => report(`the service would have crashed: ${error.stack}`));
do {
  const scenario = scenarioOf(current);
  const violation = await (earlier === undefined
    ? violationIn(scenario, release, patienceMs)
    : faultIn(scenario, release, earlier, patienceMs));
  if (violation !== undefined) report(violation);
  current += 1;
} while (performance.now() < endMs);

console.log(`${current - seed} scenarios from seed ${seed}: ${violations} violations`);
await releases.stop();
process.exit(violations === 0 ? 0 : 1);
