import type { Setting } from '../../growth/clusters.ts';
import { gather } from '../../harness/gather.ts';
import type { Contender } from '../../harness/systems/contender.ts';
import type { System } from '../results.ts';

/** The surroundings and sizes of each part. */
export interface Run extends Setting {
  readonly etcd: string;
  readonly warmSeconds: number;
  readonly arrivalSeconds: number;
  /** The keys in the two stores whose size is measured. */
  readonly keys: readonly [smaller: number, larger: number];
}

/** Starts all of these systems, or throws. */
export async function startAll(run: Run, systems: readonly System[], hasGateways = false) {
  const { contenders, missing } = await gather(run.site, systems, { ...run, speaksEtcd: true, hasGateways });
  if (missing.length > 0) throw new Error(missing.join('\n'));
  return contenders as readonly [Contender, ...Contender[]];
}
