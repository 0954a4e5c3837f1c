import { setTimeout as sleep } from 'node:timers/promises';
import { prefill, type Setting, startCluster } from './clusters.ts';
import { type Burden, type SteadyLoad, slowestBetween, underSteadyLoad } from './steady-load.ts';

/** One change of members, under load. */
export interface Step {
  readonly label: string;
  /** How long `stele members` ran. */
  readonly tookSeconds: number;
  /** The slowest write from the beginning of this change to that of the next. */
  readonly slowestMs: number;
}

export interface Resizing extends SteadyLoad {
  readonly steps: readonly Step[];
}

const CHANGES = [
  ['add', 'n4'],
  ['add', 'n5'],
  ['remove', 'n5'],
  ['remove', 'n4'],
] as const;
/** Between two changes the members catch up, as docs/OPERATIONS.md wants it. */
const BETWEEN_TURNS = 3;

/** Three members become five, one after the other, and three again, while clients write. */
export async function measureResizing(setting: Setting, burden: Burden): Promise<Resizing> {
  const { site, extent } = setting;
  const cluster = await startCluster(setting, 'resized', 3);
  await prefill(setting, cluster, 'old', burden.registers);
  const aroundSeconds = extent.seconds * BETWEEN_TURNS;
  const tookSeconds: number[] = [];
  const steady = await underSteadyLoad(setting, cluster, burden, aroundSeconds, async (mark) => {
    for (const [change, id] of CHANGES) {
      if (change === 'add') await cluster.learn(id);
      mark(`${change} ${id}`);
      const startedMs = performance.now();
      await cluster.change(change, id, '--timeout', '600000');
      tookSeconds.push((performance.now() - startedMs) / 1_000);
      await sleep(aroundSeconds * 1_000, undefined, { signal: site.signal });
    }
  });
  const steps = steady.moments.map(({ atSeconds, label }, at) => {
    const nextSeconds = steady.moments[at + 1]?.atSeconds ?? Number.POSITIVE_INFINITY;
    const slowestMs = slowestBetween(steady.figure, atSeconds, nextSeconds);
    return { label, tookSeconds: tookSeconds[at] ?? 0, slowestMs };
  });
  return { ...steady, steps };
}
