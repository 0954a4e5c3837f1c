import { join } from 'node:path';
import { prefill, type Setting, startCluster } from './clusters.ts';
import { type Burden, slowestBetween, underSteadyLoad } from './steady-load.ts';

export interface Verifying extends Burden {
  readonly tookSeconds: number;
  /** The time for a backup of one member, under the same load. */
  readonly backupSeconds: number;
  /** The slowest write during the comparison, and during the backup. */
  readonly slowestMs: number;
  readonly backupSlowestMs: number;
}

/** Runs `stele members verify` while clients write, and then `stele backup`, which reads one journal in the same way. */
export async function measureVerifying(setting: Setting, burden: Burden): Promise<Verifying> {
  const cluster = await startCluster(setting, 'verify', 3);
  await prefill(setting, cluster, 'old', burden.registers);
  const { figure, moments } = await underSteadyLoad(setting, cluster, burden, setting.extent.seconds, async (mark) => {
    mark('comparing');
    // This rejects unless the members agree.
    await cluster.run('members', 'verify');
    mark('compared');
    await cluster.run('backup', join(setting.site.directory, cluster.id, 'n2.backup'), '--member', 'n2');
    mark('backed up');
  });
  const [began = 0, compared = 0, backedUp = 0] = moments.map(({ atSeconds }) => atSeconds);
  return {
    ...burden,
    tookSeconds: compared - began,
    backupSeconds: backedUp - compared,
    slowestMs: slowestBetween(figure, began, compared),
    backupSlowestMs: slowestBetween(figure, compared, backedUp),
  };
}
