import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Argument, Command } from 'commander';
import { asError } from '../../../src/contract/thrown.ts';
import { Undo } from '../../support/undo.ts';
import { deployWithCompose } from './compose.ts';
import type { Deployed } from './deployed.ts';
import { findDocker, startDocker } from './docker.ts';
import { goThroughIncidents } from './incidents.ts';
import { gatherSupplies, type Supplies } from './supplies.ts';
import { deployWithSystemd } from './systemd.ts';

const DEPLOYMENTS = ['systemd', 'compose'];

const program = new Command('deployments')
  .description(
    "Runs the commands of docs/DEPLOY.md and of the runbook, taken from the pages, under systemd and under Compose. Compose uses this machine's Docker if there is one. Otherwise, and for systemd, it makes a sandbox from Debian's packages, which needs root on Debian and installs nothing.",
  )
  .addArgument(new Argument('[deployments...]').choices(DEPLOYMENTS).default(DEPLOYMENTS, 'both'))
  .option('--sandbox', "never use this machine's Docker")
  .option('--keep', 'keep the files and logs of the run')
  .addHelpText('after', '\nExit codes:\n  0  every command worked, and no register was lost\n  1  otherwise')
  .parse();
const options = program.opts<{ sandbox?: true; keep?: true }>();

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

async function deploy(deployment: string): Promise<Deployed> {
  const work = join(directory, deployment);
  await mkdir(work);
  if (deployment === 'systemd') return await deployWithSystemd(work, await supplied(), undo);
  const found = options.sandbox ? undefined : await findDocker();
  return await deployWithCompose(work, found ?? (await startDocker(work, await supplied(), undo)), undo);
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
    await goThroughIncidents(await deploy(deployment));
    console.log(`${deployment}: passed`);
  } catch (error) {
    console.error(`${deployment}: failed. ${asError(error).message}`);
    process.exitCode = 1;
  }
  await stopAll();
}
await cleanUp();
