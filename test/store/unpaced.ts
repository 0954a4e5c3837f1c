import { onTestFinished, vi } from 'vitest';
import { Pace } from '../../src/store/erase/pace.ts';

/** Takes the pauses out of erasing, for the rest of a test. @param onStep is called after each step. */
export function eraseWithoutPauses(onStep: () => void = () => undefined): void {
  const run = vi.spyOn(Pace.prototype, 'run').mockImplementation(async function (this: Pace, work) {
    while (!this.isStopped && !(await work.next()).done) onStep();
  });
  const pause = vi.spyOn(Pace.prototype, 'pause').mockResolvedValue();
  onTestFinished(() => {
    for (const spy of [run, pause]) spy.mockRestore();
  });
}
