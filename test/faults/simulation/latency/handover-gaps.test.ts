import { expect, test } from 'vitest';
import { createRegisters } from '../../../../src/index.ts';
import { longTest, sample } from '../../../support/long.ts';
import { sleep } from '../service/clients/sleep.ts';
import type { ServiceWorld } from '../service/service-world.ts';
import { withCaller } from './caller.ts';
import { delayed, type Fault, pausing } from './member-faults.ts';

/* All times are simulated. */

/** Writes and watches during a scene. Counts the gaps, the missed decisions, and the times that n2 took the writes. */
function watchDuring(scene: (world: ServiceWorld) => Promise<void>, durationMs: number, members = 3) {
  return withCaller(
    1,
    async (world, call) => {
      const [names, gaps] = [new Set<string>(), [] as unknown[]];
      const watch = await world.spawn('c2').call(async () => createRegisters(await world.nats.connect()).watch('a.>'));
      void (async () => {
        for await (const item of watch) {
          if (item.type === 'gap') gaps.push(item);
          else names.add(item.name);
        }
      })();
      await sleep(100);
      const takeovers = () => world.log.filter((line) => line.includes('n2 {"type":"charge","takesWrites":true'));
      const before = takeovers().length;
      const [{ timesMs }] = await Promise.all([
        call({ kind: 'write', perSecond: 5 }, durationMs),
        sleep(1_000).then(() => scene(world)),
      ]);
      await sleep(1_000);
      return { gaps: gaps.length, missed: timesMs.length - names.size, takeovers: takeovers().length - before };
    },
    { members },
  );
}

const slowDisk: Fault = ({ members: [home] }) => {
  home?.slowDown(300);
  return () => home?.slowDown(0);
};

const SLOW = [
  { what: 'link gets slower', fault: delayed(120), members: 3 },
  { what: 'link gets slower', fault: delayed(120), members: 5 },
  { what: 'link gets much slower', fault: delayed(400), members: 3 },
  { what: 'event loop is blocked', fault: pausing(700, 1_300), members: 3 },
  { what: 'CPU is throttled', fault: pausing(80, 20), members: 3 },
  { what: 'disk gets slow', fault: slowDisk, members: 3 },
];

test.each(sample(SLOW, 1))("a watch has no gap if the home's $what, twice ($members members)", async (one) => {
  const scene = async (world: ServiceWorld) => {
    for (let times = 0; times < 2; times += 1) {
      const end = one.fault(world, 'n1');
      await sleep(8_000);
      end();
      await sleep(16_000);
    }
  };
  const { takeovers, ...losses } = await watchDuring(scene, 50_000, one.members);
  expect(takeovers).toBeGreaterThanOrEqual(2);
  expect(losses).toEqual({ gaps: 0, missed: 0 });
});

test.each(sample(['kill', 'drain', 'freeze'] as const, 2))('a watch has a gap after a %s of the home', async (how) => {
  const { gaps } = await watchDuring(async ({ members }) => members[0]?.[how](), 5_000);
  expect(gaps).toBe(1);
});

longTest('a watch has a gap if the acting leader ends while the home stands aside', async () => {
  const scene = async (world: ServiceWorld) => {
    const end = delayed(120)(world, 'n1');
    await sleep(6_000);
    end();
    world.members[1]?.kill();
  };
  expect((await watchDuring(scene, 12_000)).gaps).toBeGreaterThan(0);
});

test('a watch that misses the last announcements of a slow home has a gap once the home is back', async () => {
  const scene = async (world: ServiceWorld) => {
    const isLost = (from: string, to: string) => from === 'n1' && to === 'c2';
    const end = delayed(120)(world, 'n1');
    world.nats.losses.add(isLost);
    await sleep(6_000);
    world.nats.losses.delete(isLost);
    end();
  };
  const { gaps, missed, takeovers } = await watchDuring(scene, 18_000);
  expect([gaps, takeovers]).toEqual([1, 1]);
  expect(missed).toBeGreaterThan(0);
});
