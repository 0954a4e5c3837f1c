import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Argument, Command, InvalidArgumentError, Option } from 'commander';
import { asError } from '../../../src/common/thrown.ts';
import { Undo } from '../../support/undo.ts';
import { deployWithCompose } from './compose.ts';
import { findDocker, startDocker } from './docker.ts';
import { goThroughIncidents } from './incidents.ts';
import { runScenarios, SCENARIO_NAMES } from './kubernetes/scenarios.ts';
import { startSite } from './kubernetes/site.ts';
import { soak } from './kubernetes/soak.ts';
import { gatherSupplies, type Supplies } from './supplies.ts';
import { deployWithSystemd } from './systemd.ts';

const DEPLOYMENTS = ['systemd', 'compose', 'kubernetes'];

const program = new Command('deployments')
  .description(
    "Runs the commands of docs/DEPLOY.md and of the runbook, taken from the pages, under systemd, Compose and Kubernetes. Compose uses this machine's Docker if there is one. Otherwise, and for the others, it makes a sandbox from Debian's packages, which needs root on Debian and installs nothing. Kubernetes also needs micromamba, and cgroups of version 1.",
  )
  .addArgument(new Argument('[deployments...]').choices(DEPLOYMENTS).default(DEPLOYMENTS, 'all'))
  .addOption(new Option('--only <scenarios...>', 'the scenarios to run on Kubernetes').choices(SCENARIO_NAMES))
  .option('--minutes <number>', 'run a soak of this length on Kubernetes, in place of its scenarios', minutesIn)
  .option('--sandbox', "never use this machine's Docker")
  .option('--keep', 'keep the files and logs of the run')
  .addHelpText('after', '\nExit codes:\n  0  every command worked, and no register was lost\n  1  otherwise')
  .parse();
const options = program.opts<{ sandbox?: true; keep?: true; only?: string[]; minutes?: number }>();
if ((options.only ?? options.minutes) !== undefined && program.args.join() !== 'kubernetes')
  program.error('error: --only and --minutes are for the deployment kubernetes alone. Name it before them.');
if (options.only !== undefined && options.minutes !== undefined)
  program.error('error: give --only or --minutes, not both.');

const directory = await mkdtemp(join(tmpdir(), 'stele-deployments-'));
const undo = new Undo();
let stopped = Promise.resolve();
let supplies: Supplies | undefined;

async function supplied(): Promise<Supplies> {
  if (process.getuid?.() !== 0) throw new Error('The sandbox needs root.');
  if (supplies === undefined) console.log('  download what the cache lacks, and pack the code');
  supplies ??= await gatherSupplies(directory);
  return supplies;
}

function minutesIn(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('It must be a whole number above 0.');
  return Number(text);
}

async function run(deployment: string): Promise<void> {
  const work = join(directory, deployment);
  await mkdir(work);
  if (deployment === 'kubernetes') {
    const site = await startSite(work, await supplied(), undo);
    return await (options.minutes === undefined ? runScenarios(site, options.only) : soak(site, options.minutes));
  }
  if (deployment === 'systemd') return await goThroughIncidents(await deployWithSystemd(work, await supplied(), undo));
  const found = options.sandbox ? undefined : await findDocker();
  const docker = found ?? (await startDocker(work, await supplied(), undo));
  await goThroughIncidents(await deployWithCompose(work, docker, undo));
}

/** Waits for an earlier call too, since a signal may arrive during one. */
function stopAll(): Promise<void> {
  stopped = stopped.then(() => undo.all());
  return stopped;
}

async function cleanUp(): Promise<void> {
  await stopAll();
  if (options.keep) console.log(`The files are in ${directory}.`);
  else await rm(directory, { recursive: true, force: true });
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => cleanUp().finally(() => process.exit(1)));
for (const deployment of new Set<string>(program.processedArgs[0])) {
  console.log(deployment);
  try {
    await run(deployment);
    console.log(`${deployment}: passed`);
  } catch (error) {
    console.error(`${deployment}: failed. ${asError(error).message}`);
    process.exitCode = 1;
  }
  await stopAll();
}
await cleanUp();
