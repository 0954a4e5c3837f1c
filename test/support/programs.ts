import { type RunnerTask, type RunnerTestCase, TestRunner } from 'vitest';
import { isThere } from './path.ts';
import PACKAGES from './programs.json' with { type: 'json' };

declare module 'vitest' {
  interface TaskMeta {
    /** The command that provides what a skipped test lacks. */
    missing?: string;
  }
}

/** A program, or a file of a library. */
export type Program = keyof typeof PACKAGES;

let tests: readonly RunnerTestCase[] = [];

/** Hears of the file whose tests come next. */
export function begin(file: RunnerTask): void {
  tests = testsIn(file);
}

/**
 * Skips a test unless this machine has what it needs; in a hook, all tests that the hook is for. `skipped.ts` tells of them at the
 * end. With `CI` set, they fail.
 * @param needed those whose Debian packages `programs.json` names.
 */
export function need(...needed: readonly Program[]): void {
  const absent = needed.filter((program) => !isThere(program));
  if (absent.length === 0) return;
  skipWithout(absent.join(' and '), `apt-get install ${absent.map((program) => PACKAGES[program]).join(' ')}`);
}

/** Acts like `need` for anything else that is absent. `missing` is the command that provides it. */
export function skipWithout(what: string, missing: string): void {
  if (process.env.CI) throw new Error(`This test needs ${what}: ${missing}`);
  const running = TestRunner.getCurrentTest();
  const waiting = running === undefined ? tests.filter(({ result }) => result === undefined) : [running];
  for (const { meta } of waiting) meta.missing = missing;
  waiting[0]?.context.skip();
}

function testsIn(task: RunnerTask): RunnerTestCase[] {
  return task.type === 'test' ? [task] : task.tasks.flatMap(testsIn);
}
