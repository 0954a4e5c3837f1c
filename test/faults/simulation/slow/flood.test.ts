import { expect, test } from 'vitest';
import { sample } from '../../../support/long.ts';
import { sleep } from '../service/clients/sleep.ts';
import { simulateService } from '../service/run.ts';
import type { ServiceWorld } from '../service/service-world.ts';
import { flood, Writers } from './flood.ts';
import {
  bursts,
  callers,
  computing,
  failuresAround,
  failuresThrough,
  flooding,
  type Recovery,
  stall,
} from './recovery.ts';

/** This seed has three near members and small messages, so a flood needs few writes. All times are simulated. */
const SEED = 7;

async function play<Result>(scene: (world: ServiceWorld) => Promise<Result>): Promise<Result | undefined> {
  let result: Result | undefined;
  const { world } = await simulateService(SEED, {
    isQuiet: true,
    scene: async (world) => {
      result = await scene(world);
    },
  });
  // These writes are not part of the history. `Writers` checks them by the disks.
  expect(world.recorder.violations).toEqual([]);
  return result;
}

const FLOODS = [
  { name: 'quick disks', commitDelayMs: 2, settings: { batchRegistersMax: 1 }, inFlight: 64, kept: 0.9, unknown: 0.03 },
  { name: 'slow disks', commitDelayMs: 300, inFlight: 128, kept: 0.9, unknown: 0.03 },
  { name: 'very slow disks', commitDelayMs: 700, inFlight: 64, kept: 0.75, unknown: 0.15 },
  { name: 'slow disks and no scopes', commitDelayMs: 300, isFlat: true, inFlight: 128, kept: 0.9, unknown: 0.03 },
];

test.each(sample(FLOODS, 2))('at twice the capacity, with $name, callers learn what was decided', async (row) => {
  const figures = await play((world) => flood(world, row));
  expect(figures?.untoldPerWin).toBeLessThan(row.unknown);
  expect(figures?.unknownPerWin).toBeLessThan(row.unknown);
  expect(figures?.keptShare).toBeGreaterThan(row.kept);
});

// These bursts are close to the largest that fit into the timeout.
test.each([
  [300, 300],
  [100, 1_100],
])(
  'with commits of %i ms, a burst of %i writes needs most of its time, and wins whole',
  async (commitDelayMs, length) => {
    const burst = await play(async (world) => {
      const writers = await Writers.start(world, { commitDelayMs });
      const startedMs = performance.now();
      const outcomes = await Promise.all(Array.from({ length }, () => writers.write(0)));
      return { outcomes: new Set(outcomes), tookMs: performance.now() - startedMs };
    });
    expect(burst?.outcomes).toEqual(new Set(['won']));
    expect(burst?.tookMs).toBeGreaterThan(3_000);
  },
);

const RECOVERIES: (Recovery & { readonly name: string })[] = [
  { name: 'a loop that computes, after a stall', commitDelayMs: 2, trouble: stall(5_300), load: computing },
  { name: 'bursts, after a stall', commitDelayMs: 100, trouble: stall(5_300), load: bursts(650) },
  { name: 'callers, after a long stall', commitDelayMs: 100, trouble: stall(8_000), load: callers(350) },
  { name: 'bursts, after a flood', commitDelayMs: 300, trouble: flooding(200), load: bursts(200) },
  { name: 'callers, after a flood', commitDelayMs: 300, trouble: flooding(200), load: callers(128) },
];

test.each(sample(RECOVERIES, 2))('a load that won whole wins whole again: $name', async (recovery) => {
  expect(await play((world) => failuresAround(world, recovery))).toEqual({ before: 0, after: 0 });
});

test.each(sample([350, 550], 1))('%i callers that never pause win whole again after a flood', async (length) => {
  const recovery = { commitDelayMs: 100, trouble: flooding(200), length };
  expect(await play((world) => failuresThrough(world, recovery))).toEqual({ before: 0, after: 0 });
});

test('single commits of over a second are logged, at most every ten seconds', async () => {
  const log = await play(async (world) => {
    const writers = await Writers.start(world, { commitDelayMs: 0 });
    for (const commitDelayMs of [0, 2_000, 0, 0, 0, 1_500, 0, 0, 0, 2_000, 0]) {
      world.members[0]?.slowDown(commitDelayMs);
      const written = writers.write();
      await sleep(50);
      world.members[0]?.slowDown(0);
      await Promise.all([written, sleep(commitDelayMs + 500)]);
    }
    await sleep(20_000);
    return world.log.filter((line) => line.includes('commit'));
  });
  expect(log).toEqual([
    expect.stringMatching(/n1 .*A commit of this member took 2\d{3} ms/),
    expect.stringMatching(/n1 .*2 commits of this member took up to 2\d{3} ms/),
  ]);
});
