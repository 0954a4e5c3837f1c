import { type RunnerTask, TestRunner } from 'vitest';

/** How long the process may have nothing to do during one test. Unit tests move their own clocks. */
const IDLE_MS_MAX = 1_000;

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

  /** Fails a test that waits in vain. It measures idle time, which does not grow on a busy machine. */
  async runTask(test: Parameters<typeof TestRunner.getTestFn>[0]): Promise<void> {
    const start = performance.eventLoopUtilization();
    let timer: NodeJS.Timeout | undefined;
    const stalled = new Promise<never>((_, reject) => {
      timer = setInterval(() => {
        if (performance.eventLoopUtilization(start).idle > IDLE_MS_MAX) reject(new Error('The test waits in vain.'));
      }, IDLE_MS_MAX / 4);
    });
    try {
      await Promise.race([TestRunner.getTestFn(test)(), stalled]);
    } finally {
      clearInterval(timer);
    }
  }
}
