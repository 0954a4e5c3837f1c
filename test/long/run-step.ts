import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { type RunRecord, type Source, writeWhole } from './runs.ts';
import { limitMinutesOf, type Step } from './steps.ts';

/** The time that a tool gets to end its own processes. */
const CLEAN_UP_MS = 30_000;

interface RunOptions {
  readonly directory: string;
  readonly signal: AbortSignal;
  /** Returns the present source. */
  source(): Source;
  say(line: string): void;
}

/** Runs a step until it ends, reaches its limit or is aborted, and records the run. */
export async function runStep(step: Step, { directory, signal, source, say }: RunOptions): Promise<void> {
  const { commit, tree } = source();
  // Each version of the source meets new seeds, and a second run repeats those of the first.
  const seed = Number.parseInt(tree.slice(0, 5), 16) + 1;
  const record: RunRecord = { commit, tree, minutes: step.minutes, seed };
  const command = step.isTimed ? `${step.command} --minutes ${step.minutes} --seed ${seed}` : step.command;

  mkdirSync(join(directory, step.name), { recursive: true });
  const path = join(directory, step.name, new Date().toISOString().replaceAll(':', '-'));
  const log = openSync(`${path}.log`, 'wx');
  writeWhole(`${path}.json`, JSON.stringify(record));
  say(`${command} > ${path}.log`);
  const exitCode = await execute(command, log, limitMinutesOf(step) * 60_000, signal).finally(() => closeSync(log));
  if (source().tree === tree) writeWhole(`${path}.json`, JSON.stringify({ ...record, exitCode }));
  else say('src/ has changed meanwhile, so this run does not count.');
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
