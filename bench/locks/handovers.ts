import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startChild } from '../../test/faults/torture/children.ts';
import type { Site } from '../harness/site.ts';
import type { Target } from './lockers.ts';

/** The time for a caller to begin its wait. */
const WAITING_MS = 25;
/** The handovers at the start, which do not count. */
const WARMUP = 20;

/** Starts a process of `holder.ts`. Returns a function that gives it an order, and resolves with the time that it reports. */
async function startHolder(site: Site, target: Target) {
  const args = ['--import', 'tsx', join(import.meta.dirname, 'holder.ts'), JSON.stringify(target)];
  const child = startChild(process.execPath, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'], detached: true });
  site.undo.add(() => child.process.kill('SIGKILL'));
  const ended = new AbortController();
  void child.exit.then((exit) => ended.abort(new Error(`A holder has ended (${exit}).`)));
  const signal = AbortSignal.any([site.signal, ended.signal]);
  const report = async () => Number((await once(child.process, 'message', { signal }))[0]);
  await report();
  return (order: 'take' | 'release') => {
    child.process.send(order);
    return report();
  };
}

/** Passes one lock to and fro between two processes. Returns the times from the end of one work to the next. */
export async function handOver(site: Site, target: Target, count: number): Promise<number[]> {
  let [holder, waiter] = await Promise.all([startHolder(site, target), startHolder(site, target)]);
  const timesMs: number[] = [];
  await holder('take');
  while (timesMs.length < WARMUP + count) {
    const [takenMs, releasedMs] = await Promise.all([waiter('take'), sleep(WAITING_MS).then(() => holder('release'))]);
    if (takenMs < releasedMs) throw new Error(`Two processes had the lock of ${target.system} at once.`);
    timesMs.push(takenMs - releasedMs);
    [holder, waiter] = [waiter, holder];
  }
  await holder('release');
  return timesMs.slice(WARMUP);
}
