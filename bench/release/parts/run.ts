import type { Setting } from '../../growth/clusters.ts';
import { gather, type SystemId } from '../../harness/gather.ts';
import type { Contender } from '../../harness/systems/contender.ts';

/** The surroundings and sizes of each part. */
export interface Run extends Setting {
  readonly etcd: string;
  /** The `main.js` of an earlier build of stele, which the large loads are compared with. */
  readonly before?: string;
  readonly warmSeconds: number;
  readonly arrivalSeconds: number;
  /** The keys in the two stores whose size is measured. */
  readonly keys: readonly [smaller: number, larger: number];
}

/** Adds the earlier build to some systems, if the run has one. */
export function withBefore({ before }: Pick<Run, 'before'>, systems: readonly SystemId[]): readonly SystemId[] {
  return before === undefined ? systems : [...systems, 'before'];
}

/** Starts all of these systems, or throws. */
export async function startAll(run: Run, systems: readonly SystemId[], hasGateways = false) {
  const { contenders, missing } = await gather(run.site, systems, { ...run, speaksEtcd: true, hasGateways });
  if (missing.length > 0) throw new Error(missing.join('\n'));
  return contenders as readonly [Contender, ...Contender[]];
}
