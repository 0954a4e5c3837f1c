import assert from 'node:assert/strict';
import { step } from '../deployed.ts';
import { guards } from './guards.ts';
import { start, upgrade } from './installing.ts';
import { disk, node, restore, salvage } from './losses.ts';
import type { Site } from './site.ts';
import { backups, drain, resize } from './upkeep.ts';

/**
 * In the order in which they run. Those after `start` use its cluster, and leave three members that serve. `node` needs
 * a member beside the toolbox, so it comes before `disk`, which can move one.
 */
const SCENARIOS = { upgrade, start, backups, guards, resize, drain, node, disk, restore, salvage };

export const SCENARIO_NAMES = Object.keys(SCENARIOS);

/** Follows the manual under a steady writer. It rejects if a command fails, or a won write is lost. */
export async function runScenarios(site: Site, only = SCENARIO_NAMES): Promise<void> {
  const needsCluster = only.some((name) => name !== 'upgrade');
  for (const [name, scenario] of Object.entries(SCENARIOS)) {
    if (!only.includes(name) && !(scenario === start && needsCluster)) continue;
    const startMs = performance.now();
    await step(name, () => scenario(site));
    if (scenario !== upgrade) await site.clients.check();
    console.log(`    ${Math.round((performance.now() - startMs) / 1_000)} s`);
  }
  if (needsCluster) await site.operator.run('stele members verify');
  assert.equal(await site.cluster.field('events --field-selector reason=Pulling', '{.items[*].message}'), '');
}
