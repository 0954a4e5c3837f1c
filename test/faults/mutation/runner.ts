import { type RunnerTask, TestRunner } from 'vitest';

/*
 * A mutant can make a test wait or loop for ever. Both are detected without the wall clock, so that a busy machine does
 * not turn a survivor into a timeout.
 */

/** How long the process may have nothing to do during one test. Unit tests move their own clocks. */
const IDLE_MS_MAX = 1_000;
/** How many places with a mutant a test may pass after its first `await`. Stryker counts the active mutant only. */
const STEPS_MAX = 3_000_000;

let stepsLeft = Number.POSITIVE_INFINITY;

/** Counts steps: at each place with a mutant, Stryker's code asks which one is active. */
function countSteps(): void {
  const stryker: { activeMutant?: string } = Reflect.get(globalThis, '__stryker__');
  let active = stryker.activeMutant;
  Object.defineProperty(stryker, 'activeMutant', {
    get: () => {
      stepsLeft -= 1;
      if (stepsLeft < 0) throw new Error('Test timed out: it loops.');
      return active;
    },
    set: (id: string | undefined) => {
      active = id;
    },
  });
}

/** Runs the tests for one mutant, and spends no time on it once it is killed. */
export default class MutantRunner extends TestRunner {
  #hasFailed = false;

  /** After a failure, Vitest would still load the remaining files, only to skip their tests. */
  override importFile(...[path, source]: Parameters<TestRunner['importFile']>): unknown {
    return this.#hasFailed ? undefined : super.importFile(path, source);
  }

  override onAfterRunTask(task: RunnerTask): void {
    this.#hasFailed ||= task.result?.state === 'fail';
    super.onAfterRunTask(task);
  }

  async runTask(test: Parameters<typeof TestRunner.getTestFn>[0]): Promise<void> {
    const start = performance.eventLoopUtilization();
    let timer: NodeJS.Timeout | undefined;
    const stalled = new Promise<never>((_, reject) => {
      const isStalled = () => performance.eventLoopUtilization(start).idle > IDLE_MS_MAX;
      timer = setInterval(() => isStalled() && reject(new Error('Test timed out: it waits.')), IDLE_MS_MAX / 4);
    });
    try {
      stepsLeft = Number.POSITIVE_INFINITY;
      countSteps();
      const result = TestRunner.getTestFn(test)();
      stepsLeft = STEPS_MAX;
      await Promise.race([result, stalled]);
    } finally {
      clearInterval(timer);
      // A loop that has outlived its test must end too.
      if (stepsLeft >= 0) stepsLeft = STEPS_MAX;
    }
  }
}
