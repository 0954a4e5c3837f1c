import { cpuSeconds } from '../../harness/cpu.ts';
import { type Measured, measure, type Stretch } from '../../load.ts';

/** Measures like `measure`, but reports the cores of a service in another process, after the warm-up. */
export async function measureService(
  pid: number,
  stretch: Stretch,
  operation: (n: number) => Promise<void>,
): Promise<Measured> {
  let next = 0;
  // Each part waits for all its operations, so the processor time is that of whole requests.
  const part = (durationMs: number) => measure({ ...stretch, warmupMs: 0, durationMs }, () => operation(next++));
  await part(stretch.warmupMs);
  const [first, startSeconds] = [next, cpuSeconds([pid])];
  const measured = await part(stretch.durationMs);
  const secondsEach = (cpuSeconds([pid]) - startSeconds) / (next - first);
  return { ...measured, cores: secondsEach * measured.perSecond };
}
