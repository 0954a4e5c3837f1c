import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Findings } from './findings.ts';
import type { Step } from './steps.ts';

/* Each step has one committed file, with all its runs on the last source that it ran on. */

/** The code that a step runs on. */
export interface Source {
  /** Git's hash of `src/`. */
  readonly tree: string;
  /** The hash of the step's own `Inputs`, if it has any. */
  readonly inputs?: string;
}

/** A result counts for as long as this name stays the same. */
export function nameOf({ tree, inputs = tree }: Source): string {
  return inputs;
}

export interface Run extends Findings, Source {
  readonly outcome: 'passed' | 'failed' | 'did not finish';
  /** Only a timed step has its minutes and its first seed. */
  readonly minutes?: number;
  readonly seed?: number;
  /** The minutes that it took, rounded up. */
  readonly tookMinutes?: number;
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

/**
 * Adds a run, and drops those on another source. A failure stays if only a test has changed since. The new run inherits
 * the failed seeds and the doubts of the last.
 */
export function record(directory: string, step: Step, run: Run): void {
  const earlier = runsOf(directory, step);
  const joined = <Item>(itemsOf: (one: Run | undefined) => readonly Item[] | undefined) => {
    const items = [...new Set([earlier.at(-1), run].flatMap((one) => itemsOf(one) ?? []))];
    return items.length === 0 ? undefined : items;
  };
  const lasting = { failedSeeds: joined((one) => one?.failedSeeds), doubts: joined((one) => one?.doubts) };
  const runs = [
    ...earlier.filter((one) => one.tree === run.tree || nameOf(one) === nameOf(run)),
    { ...run, ...lasting },
  ];
  mkdirSync(directory, { recursive: true });
  writeWhole(join(directory, `${step.name}.json`), `${JSON.stringify(runs, undefined, 2)}\n`);
}

/** Tells whether the last run was on this source, has passed, and was long enough. */
export function hasPassed(step: Step, runs: readonly Run[], source: string): boolean {
  const run = runs.at(-1);
  return run?.outcome === 'passed' && nameOf(run) === source && (!step.isTimed || (run.minutes ?? 0) >= step.minutes);
}
