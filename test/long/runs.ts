import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Findings } from './findings.ts';
import type { Step } from './steps.ts';

/* Each step has one committed file, with all its runs on the last source that it ran on. */

export interface Run extends Findings {
  /** Git's hash of `src/`. A result counts for every commit with the same one. */
  readonly tree: string;
  readonly outcome: 'passed' | 'failed' | 'did not finish';
  /** Only a timed step has its minutes and its first seed. */
  readonly minutes?: number;
  readonly seed?: number;
  /** The versions of Node and nats-server. */
  readonly versions: string;
}

/** Replaces a file at once, because another process may be reading it. */
export function writeWhole(path: string, text: string): void {
  const draft = `${path}.${process.pid}`;
  writeFileSync(draft, text);
  renameSync(draft, path);
}

/** Reads the runs of a step, the oldest first. */
export function runsOf(directory: string, { name }: Step): Run[] {
  const path = join(directory, `${name}.json`);
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : [];
}

/** Adds a run, and drops those on another source. */
export function record(directory: string, step: Step, run: Run): void {
  const runs = [...runsOf(directory, step).filter(({ tree }) => tree === run.tree), run];
  mkdirSync(directory, { recursive: true });
  writeWhole(join(directory, `${step.name}.json`), `${JSON.stringify(runs, undefined, 2)}\n`);
}

/** Tells whether the last run was on this source, has passed, and was long enough. */
export function hasPassed(step: Step, runs: readonly Run[], tree: string): boolean {
  const run = runs.at(-1);
  return run?.tree === tree && run.outcome === 'passed' && (!step.isTimed || (run.minutes ?? 0) >= step.minutes);
}
