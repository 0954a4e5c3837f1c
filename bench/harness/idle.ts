import { setTimeout as sleep } from 'node:timers/promises';
import { cpuSeconds } from './cpu.ts';
import type { Site } from './site.ts';
import type { Contender } from './systems/contender.ts';

/** The share of one CPU that all servers of an idle system stay below. */
const IDLE_SHARE = 0.1;
const WAIT_SECONDS_MAX = 180;

/** Waits until a system has finished the work that it does after a load, such as indexing or compaction. */
export async function untilIdle({ signal, tell }: Site, { id, servers }: Contender): Promise<void> {
  const pids = servers.map(({ pid }) => pid);
  for (let seconds = 0; seconds < WAIT_SECONDS_MAX; seconds++) {
    const before = cpuSeconds(pids);
    await sleep(1_000, undefined, { signal });
    if (cpuSeconds(pids) - before < IDLE_SHARE) return tell(`idle after ${seconds} s: ${id}`);
  }
  tell(`still busy after ${WAIT_SECONDS_MAX} s, and measured so: ${id}`);
}
