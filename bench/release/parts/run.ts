import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { aside, type Setting } from '../../growth/clusters.ts';
import { gather } from '../../harness/gather.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import type { System } from '../results.ts';

/** The surroundings and sizes of each part. */
export interface Run extends Setting {
  readonly etcd: string;
  readonly warmSeconds: number;
  readonly arrivalSeconds: number;
  /** The keys in a store whose size is measured. */
  readonly keys: number;
}

/** Runs some work in a new directory, and then ends its processes and deletes its files. */
export function afresh<T>(run: Run, work: (run: Run) => Promise<T>): Promise<T> {
  return aside(run, async ({ site }) => {
    const directory = await mkdtemp(join(site.directory, 'part-'));
    site.undo.add(() => rm(directory, { recursive: true, force: true }));
    return work({ ...run, site: { ...site, directory } });
  });
}

/** Starts all of these systems, or throws. */
export async function startAll(run: Run, systems: readonly System[], hasGateways = false) {
  const { contenders, missing } = await gather(run.site, systems, { ...run, speaksEtcd: true, hasGateways });
  if (missing.length > 0) throw new Error(missing.join('\n'));
  return contenders as readonly [Contender, ...Contender[]];
}
