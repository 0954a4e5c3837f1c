import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { nameOf, type Run, record, runsOf, type Source } from './runs.ts';
import { limitMinutesOf, type Step } from './steps.ts';

/** The time that a tool gets to end its own processes. */
const CLEAN_UP_MS = 30_000;

interface RunOptions {
  /** The directories of the records and of the logs. */
  readonly records: string;
  readonly logs: string;
  readonly signal: AbortSignal;
  /** Returns the present source of a step. */
  source(step: Step): Source;
  say(line: string): void;
}

/** Runs a step until it ends, reaches its limit or is aborted, and records the run. */
export async function runStep(step: Step, { records, logs, signal, source, say }: RunOptions): Promise<void> {
  const { name, isTimed, minutes } = step;
  const tested = source(step);
  // Each version of the source meets new seeds, and a second run repeats those of the first.
  const seed = Number.parseInt(tested.tree.slice(0, 5), 16) + 1;
  const command = commandOf(step, seed, runsOf(records, step).at(-1)?.failedSeeds ?? []);

  mkdirSync(join(logs, name), { recursive: true });
  const path = join(logs, name, `${new Date().toISOString().replaceAll(':', '-')}.log`);
  const log = openSync(path, 'wx');
  say(`${command} > ${path}`);
  const startMs = performance.now();
  const exitCode = await execute(command, log, limitMinutesOf(step) * 60_000, signal).finally(() => closeSync(log));
  const tookMinutes = Math.ceil((performance.now() - startMs) / 60_000);
  const result = resultOf(step, readFileSync(path, 'utf8'), exitCode);
  const run = { ...tested, ...(isTimed && { minutes, seed }), tookMinutes, ...result };
  if (nameOf(source(step)) === nameOf(tested)) record(records, step, run);
  else say('Its source has changed meanwhile, so this run does not count.');
}

/** The seeds that have failed come first. If one still fails, the step goes on, so that it hides no other fault. */
function commandOf(step: Step, seed: number, known: readonly number[]): string {
  const { command, isTimed, minutes } = step;
  const fresh = isTimed ? `${command} --minutes ${minutes} --seed ${seed}` : command;
  if (known.length === 0) return fresh;
  const again = known.map((failed) => `${command} ${step.once ?? '--runs 1'} --seed ${failed} || failed=1; `);
  return `failed=0; ${again.join('')}${fresh} && exit $failed`;
}

function resultOf(step: Step, output: string, exitCode: number | undefined): Omit<Run, 'tree'> {
  const findings = step.read(output);
  const versions = versionsIn(output);
  if (exitCode === 0 && findings.covered !== '' && !findings.violations)
    return { outcome: 'passed', ...findings, versions };
  // A fixed description, which is not read from the output, holds only for a run that has passed.
  const covered = step.read('').covered === '' ? findings.covered : '';
  return { outcome: exitCode === undefined ? 'did not finish' : 'failed', ...findings, covered, versions };
}

/** Returns the versions that `with-newest.sh` has printed, or else the machine's own. */
function versionsIn(output: string): string {
  const own = () => /v(\d\S+)/.exec(`${spawnSync('nats-server', ['--version']).stdout}`)?.[1] ?? 'unknown';
  const [, node = process.versions.node, nats = own()] =
    /^With Node v(\S+) and nats-server: v(\S+)/m.exec(output) ?? [];
  return `Node ${node} and nats-server ${nats}`;
}

/** Runs a command in a process group of its own. Returns its exit code, or undefined if it had to be stopped. */
async function execute(command: string, log: number, limitMs: number, signal: AbortSignal) {
  const PATH = `${resolve('node_modules/.bin')}${delimiter}${process.env.PATH}`;
  // With CI set, a test that lacks a program fails instead of being skipped.
  const env = { ...process.env, PATH, CI: 'true', NO_COLOR: '1' };
  const child = spawn('bash', ['-c', command], { env, detached: true, stdio: ['ignore', log, log] });
  const signalGroup = (name: NodeJS.Signals) => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, name);
    } catch {
      // The whole group has ended.
    }
  };
  let killer: NodeJS.Timeout | undefined;
  const stop = () => {
    if (killer !== undefined) return;
    signalGroup('SIGTERM');
    killer = setTimeout(signalGroup, CLEAN_UP_MS, 'SIGKILL');
  };
  const limit = setTimeout(stop, limitMs);
  signal.addEventListener('abort', stop);
  try {
    await once(child, 'exit');
    return killer === undefined ? (child.exitCode ?? 1) : undefined;
  } finally {
    signal.removeEventListener('abort', stop);
    clearTimeout(limit);
    clearTimeout(killer);
    signalGroup('SIGKILL');
  }
}
