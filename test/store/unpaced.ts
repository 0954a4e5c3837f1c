import { onTestFinished, vi } from 'vitest';
import { Pace } from '../../src/store/background/pace.ts';
import { Eraser } from '../../src/store/erase/eraser.ts';

/** Takes the pauses out of erasing, for the rest of a test. @param onStep is called after each step. */
export function eraseWithoutPauses(onStep: () => void = () => undefined): void {
  const { run } = Pace.prototype;
  const spy = vi.spyOn(Pace.prototype, 'run').mockImplementation(async function (this: Pace, job) {
    if (!(job instanceof Eraser)) return await run.call(this, job);
    // A pass never begins inside the call that wakes it.
    await undefined;
    const work = job.pass();
    while (!this.isStopped && !(await work.next()).done) onStep();
  });
  onTestFinished(() => spy.mockRestore());
}
