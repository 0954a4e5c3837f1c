import { queryOf } from '../simulated/address.ts';
import type { ScenarioRun } from '../simulated/run.ts';

/** Links to a run. The part behind the # opens the cluster that serves the page, if there is one, and must not get lost. */
export function hrefOf(run: ScenarioRun): string {
  return `${queryOf(run)}${location.hash}`;
}

/** Links to the cluster that serves the page. Undefined without its token. */
export const CLUSTER_HREF = location.hash === '' ? undefined : `${location.pathname}${location.hash}`;
