import { Command, InvalidArgumentError } from 'commander';
import { faultIn, isRightIn, lastRelease } from './last-releases.ts';
import { startReleases } from './releases.ts';
import type { Scenario } from './scenario.ts';
import { drawsOf } from './selection.ts';
import { violationIn } from './trial.ts';

/** A release may pass a scenario by winning a race. It serves the scenario only if it passes this often again. */
const REPEATS = 10;

function amount(text: string): number {
  if (!/^\d+(\.\d+)?$/.test(text)) throw new InvalidArgumentError('It must be a number from 0.');
  return Number(text);
}

const { seed, minutes, build, only, patienceMs } = new Command('test:middleware')
  .description(
    'Checks the properties of the idempotency middleware in generated services, one for each seed, and compares it with the last release.',
  )
  .option('--seed <n>', 'the first seed', amount, Math.floor(Math.random() * 2 ** 31))
  .option('--minutes <n>', 'how long to go on; 0 plays only the first seed', amount, 1)
  .option('--build <folder>', 'a built release to check in place of these sources')
  .option('--only <pattern>', 'plays only the scenarios whose JSON matches', (text) => new RegExp(text))
  .option('--patience-ms <n>', 'the time for a result to be stored', amount, 20_000)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .parse()
  .opts<{ seed: number; minutes: number; build?: string; only?: RegExp; patienceMs: number }>();

const releases = await startReleases();
const release = build === undefined ? releases.present : await releases.builtIn(build);
const last = await lastRelease(releases);
const endMs = performance.now() + minutes * 60_000;
const counts = { played: 0, violations: 0, limits: 0, served: 0 };
let current = seed;
/** Undefined while the last release plays a scenario that may crash it. */
let playing: Scenario | undefined;
let crashes = 0;

const isChosen = (scenario: Scenario) => only?.test(JSON.stringify(scenario)) ?? true;

function report(violation: string, scenario: Scenario): void {
  counts.violations += 1;
  console.log(`seed ${current}: ${violation}\n  ${JSON.stringify(scenario)}`);
}

async function isRightInLast(scenario: Scenario): Promise<boolean> {
  const before = crashes;
  playing = undefined;
  return (await isRightIn(scenario, last)) && crashes === before;
}

async function play(scenario: Scenario): Promise<void> {
  counts.played += 1;
  playing = scenario;
  const violation = await faultIn(scenario, release, last, patienceMs);
  if (violation === undefined) return;
  report(`${violation} (${(await isRightInLast(scenario)) ? 'right' : 'also wrong'} in the last release)`, scenario);
}

async function playLimit(scenario: Scenario): Promise<void> {
  counts.limits += 1;
  if (!(await isRightInLast(scenario))) return;
  counts.served += 1;
  playing = scenario;
  const violation = await violationIn(scenario, release, patienceMs);
  if (violation === undefined) return;
  for (let repeat = 0; repeat < REPEATS; repeat += 1) {
    if (await isRightInLast(scenario)) continue;
    counts.served -= 1;
    console.log(`seed ${current}: a limit, which the last release passes only at times: ${violation}`);
    return;
  }
  report(`${violation} (no limit, because it is right in the last release)`, scenario);
}

process.on('uncaughtException', (error) => {
  crashes += 1;
  if (playing !== undefined) report(`the service would have crashed: ${error.stack}`, playing);
});
do {
  const { scenario, limits } = drawsOf(current);
  for (const limit of limits.filter(isChosen)) await playLimit(limit);
  if (isChosen(scenario)) await play(scenario);
  current += 1;
} while (performance.now() < endMs);

console.log(`${counts.limits} scenarios were left out as limits; ${counts.served} had to pass, as on the last release`);
console.log(`${counts.played} scenarios from seed ${seed}: ${counts.violations} violations`);
await releases.stop();
process.exit(counts.violations === 0 ? 0 : 1);
