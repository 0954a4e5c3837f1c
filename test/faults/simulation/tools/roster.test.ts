import { afterEach, expect, test, vi } from 'vitest';
import { removeStore } from '../../../../src/cli/admin/change/forget.ts';
import { lookAt } from '../../../../src/cli/admin/cluster/present.ts';
import { sleep } from '../../../../src/common/timing/timers.ts';
import { RosterKeeper } from '../../../../src/node/retire/roster-keeper.ts';
import { longTest, sample } from '../../../support/long.ts';
import { OperatedCluster, REST_MS } from './operated-cluster.ts';
import { runAsOperator } from './run.ts';
import { OBSERVER, PREFIX, ToolsWorld } from './tools-world.ts';

afterEach(() => vi.restoreAllMocks());

const KNOWN = 'the members know the observer that is down, and no other store';
const REMOVED = 'a removed observer stays removed';

/** Stops the observer, and lets all members go or restart. Then one of them misses its removal. */
async function violatedBy(seed: number): Promise<string[]> {
  const world = new ToolsWorld(seed);
  await runAsOperator(world, async () => {
    await world.connect();
    const cluster = new OperatedCluster(world, 'a', 1);
    const absent = async () => {
      for (const member of cluster.members) member.start();
      await sleep(2 * REST_MS);
      return (await lookAt(world.connection, { prefix: PREFIX })).absent?.map(({ member }) => member) ?? [];
    };
    await cluster.live({ size: 1, steps: 0, hasObserver: true });
    const [founder] = cluster.members;
    cluster.observer?.kill();
    await cluster.retire();
    while (cluster.members.length < 3 || cluster.members.some((member) => member === founder)) await cluster.change();
    for (const member of cluster.members) member.kill();
    const known = await absent();
    world.check(KNOWN, known.join() === OBSERVER, known);
    if (known.length === 0) return;
    world.dice.pick(cluster.members).kill();
    await removeStore(world.connection, OBSERVER, { prefix: PREFIX, timeoutMs: 30_000, tell: () => undefined });
    const left = await absent();
    world.check(REMOVED, left.length === 0, left);
  });
  return world.violations.map(({ property, detail }) => (property === KNOWN ? property : `${property}: ${detail}`));
}

test.each(sample([1, 2, 3, 4, 5, 6], 1))('an observer that is down outlasts all members (seed %i)', async (seed) => {
  expect(await violatedBy(seed)).toEqual([]);
});

longTest('the checker finds members that keep their rosters to themselves', async () => {
  vi.spyOn(RosterKeeper.prototype, 'onReport').mockReturnValue();
  expect(await violatedBy(1)).toEqual([KNOWN]);
});
