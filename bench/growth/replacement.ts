import { rm } from 'node:fs/promises';
import { prefill, type Setting, startCluster } from './clusters.ts';
import { type Burden, type SteadyLoad, slowestBetween, underSteadyLoad } from './steady-load.ts';

export interface Replacement extends SteadyLoad {
  /** From the loss of the disk until all members vote. */
  readonly tookSeconds: number;
  /** The longest time from when a write was due to the answer that settled it. */
  readonly slowestMs: number;
}

const AROUND_TURNS = 3;

/** The disk of a member is lost while clients write, and a new store takes its place, as in docs/OPERATIONS.md. */
export async function measureReplacement(setting: Setting, burden: Burden): Promise<Replacement> {
  const cluster = await startCluster(setting, 'replaced', 3);
  await prefill(setting, cluster, 'old', burden.registers);
  const lost = cluster.members.at(-1);
  if (lost === undefined) throw new Error('a cluster without members');
  const { id, dataDir, server } = lost;
  const steady = await underSteadyLoad(
    setting,
    cluster,
    burden,
    setting.extent.seconds * AROUND_TURNS,
    async (mark) => {
      await server().kill();
      await rm(dataDir, { recursive: true });
      mark('disk lost');
      await cluster.learn(id);
      mark('new store');
      await cluster.change('replace', id, '--timeout', '600000');
      mark('all three vote');
    },
  );
  const [from = 0, to = 0] = [steady.moments[0]?.atSeconds, steady.moments.at(-1)?.atSeconds];
  const slowestMs = slowestBetween(steady.figure, 0, Number.POSITIVE_INFINITY);
  return { ...steady, tookSeconds: to - from, slowestMs };
}
