// One side of a handover. The benchmark tells it when to take and to release the lock, and it reports the times.
import { nowMs } from '../lead/candidates.ts';
import { connectLocker, type Target } from './lockers.ts';

const { take } = await connectLocker(JSON.parse(process.argv[2] ?? '') as Target);
let release: () => void = () => undefined;

async function work(): Promise<void> {
  process.send?.(nowMs());
  await new Promise<void>((resolve) => {
    release = resolve;
  });
}

let held: Promise<unknown> | undefined;
process.on('message', async (order) => {
  if (order === 'take') held = take?.('handover', work);
  else {
    const releasedMs = nowMs();
    release();
    await held;
    process.send?.(releasedMs);
  }
});
process.on('disconnect', () => process.exit());
process.send?.(nowMs());
