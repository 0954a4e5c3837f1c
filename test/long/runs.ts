import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Step } from './steps.ts';

/* Each run of a step keeps a record and a log, which no later run replaces. */

/** The code under test. */
export interface Source {
  readonly commit: string;
  /** Git's hash of `src/`. A result counts for every commit with the same one. */
  readonly tree: string;
}

export interface RunRecord extends Source {
  readonly minutes: number;
  readonly seed: number;
  /** Absent unless the command has ended by itself. */
  readonly exitCode?: number;
}

export interface Run extends RunRecord {
  readonly output: string;
}

/** Replaces a file at once, because another process may be reading it. */
export function writeWhole(path: string, text: string): void {
  const draft = `${path}.${process.pid}`;
  writeFileSync(draft, text);
  renameSync(draft, path);
}

/** Reads the runs of a step, the oldest first. */
export function runsOf(directory: string, { name }: Step): Run[] {
  const folder = join(directory, name);
  const read = (file: string) => readFileSync(join(folder, file), 'utf8');
  return (existsSync(folder) ? readdirSync(folder) : [])
    .filter((file) => file.endsWith('.json'))
    .sort()
    .map((file) => ({ ...JSON.parse(read(file)), output: read(file.replace(/json$/, 'log')) }));
}

export function outcomeOf(step: Step, { exitCode, output }: Run): 'passed' | 'failed' | 'did not finish' {
  if (exitCode === undefined) return 'did not finish';
  const { covered, violations = 0 } = step.read(output);
  return exitCode === 0 && covered !== '' && violations === 0 ? 'passed' : 'failed';
}

/** Tells whether the last run on this source has passed, and was long enough. */
export function hasPassed(step: Step, runs: readonly Run[], { tree }: Source): boolean {
  const run = runs.findLast((one) => one.tree === tree);
  return run !== undefined && outcomeOf(step, run) === 'passed' && (!step.isTimed || run.minutes >= step.minutes);
}
