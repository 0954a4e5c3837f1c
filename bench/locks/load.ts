// The load client: takes and releases as many locks as it has calls in flight, and prints one line of JSON.
import type { Figure } from '../harness/client.ts';
import { measure } from '../load.ts';
import { parseOptions } from '../service/load/options.ts';
import { connectLocker } from './lockers.ts';

const options = parseOptions();
const { prefix, inFlight, warmup, duration } = options;
const locker = await connectLocker(options);
const free = Array.from({ length: inFlight }, (_, number) => `${prefix}.${number}`);

async function takeAndRelease(): Promise<void> {
  const key = free.pop() ?? '';
  let runs = 0;
  await locker.takeFree(key, () => ++runs);
  if (runs !== 1) throw new Error(`The work of ${key} ran ${runs} times.`);
  free.push(key);
}

try {
  const stretch = { inFlight, warmupMs: warmup * 1_000, durationMs: duration * 1_000 };
  const { cores, ...measured } = await measure(stretch, takeAndRelease);
  console.log(JSON.stringify({ ...measured, retries: 0, clientCpu: cores } satisfies Figure));
} finally {
  await locker.close();
}
