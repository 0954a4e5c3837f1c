import { expect, test } from 'vitest';
import type { MemberEvent } from '../../../src/common/events.ts';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import {
  changeWithOneBehindOnASlowLink,
  linkThatSlowsDuringAChange,
  manyUndecidedOnASlowLink,
} from './scenarios/majority.ts';
import type { Scenario, Scene } from './scene.ts';
import { measure, stage } from './stage.ts';

/*
 * Each test fails without one of the mechanisms that src/MECHANISMS.md lists. All times are simulated.
 */

/** Sends a write to n1. Returns the time in which it won; infinite if it did not. */
async function timedWrite(scene: Scene, name: string, bytes = 1): Promise<number> {
  const { timeline } = scene.world;
  const startedMs = timeline.nowMs;
  const { outcome } = await scene.beginWrite('n1', name, 'v'.repeat(bytes), name);
  return outcome === 'won' ? timeline.nowMs - startedMs : Number.POSITIVE_INFINITY;
}

/** Sends writes to n1 at a steady rate, or all at once, and returns their times. */
async function timedWrites(scene: Scene, prefix: string, { count = 1, everyMs = 0, bytes = 1 }): Promise<number[]> {
  const writes: Promise<number>[] = [];
  for (let at = 0; at < count; at += 1) {
    writes.push(timedWrite(scene, `${prefix}.${at}`, bytes));
    if (everyMs > 0) await scene.pass(everyMs);
  }
  await scene.finish(...writes);
  return await Promise.all(writes);
}

/** Records the number of writes in each fast accept of n1. */
function fastAcceptsOf(scene: Scene): number[] {
  const sizes: number[] = [];
  scene.host('n1').process?.subscribe((event: MemberEvent) => {
    if (event.type === 'opening') sizes.push(event.opening.writes.length);
  });
  return sizes;
}

/** Plays a scenario, and returns the time for which n2 is sealed. */
async function sealedMsIn(scenario: Scenario, seed: number): Promise<number> {
  const { scene, violations } = stage({ seed });
  const { disk } = scene.host('n2');
  let sealedMs = 0;
  const watch = () => {
    if (disk.isSealed) sealedMs += 100;
    scene.world.timeline.plan(100, watch);
  };
  watch();
  await scenario(scene);
  await scene.until(() => disk.epoch === 1, 60_000);
  expect([violations, disk.epoch]).toEqual([[], 1]);
  return sealedMs;
}

function meanOfWon(timesMs: readonly number[]): number {
  const won = timesMs.filter(Number.isFinite);
  return won.reduce((sum, tookMs) => sum + tookMs, 0) / won.length;
}

test('under lasting overload, the writes that a member takes still win', async () => {
  const timesMs = await measure({ settings: { ...DEFAULT_SETTINGS, batchRegistersMax: 8 } }, async (scene) => {
    for (const { disk } of scene.world.hosts) disk.commitDelayMs = 40;
    return await timedWrites(scene, 'a', { count: 2_400, everyMs: 2.5 });
  });
  // The disks carry less than half of the 400 writes of the last second.
  expect(timesMs.slice(-400).filter((tookMs) => tookMs < 1_000).length).toBeGreaterThan(100);
});

test('at the start of an overload, writes are not sent just too late', async () => {
  const timesMs = await measure({ settings: { ...DEFAULT_SETTINGS, batchRegistersMax: 8 } }, async (scene) => {
    for (const { disk } of scene.world.hosts) disk.commitDelayMs = 80;
    return await timedWrites(scene, 'a', { count: 1_200, everyMs: 2.5 });
  });
  // The disks carry 100 writes a second, and the last write times out after 4.5 s.
  expect(timesMs.filter(Number.isFinite).length).toBeGreaterThan(0.75 * 450);
});

test('a burst that a slow link cannot carry within one phase wins', async () => {
  const timesMs = await measure({}, async (scene) => {
    for (const { disk } of scene.world.hosts) disk.commitDelayMs = 50;
    scene.world.network.links.limit('n1', 2);
    return await timedWrites(scene, 'a', { count: 1_000, bytes: 100 });
  });
  expect(timesMs.filter(Number.isFinite)).toHaveLength(1_000);
});

test('fast accepts grow when the majority is 100 ms away', async () => {
  const largest = await measure({ regions: 3, wayMs: [50, 50] }, async (scene) => {
    const fastAccepts = fastAcceptsOf(scene);
    for (const prefix of ['a', 'b']) await timedWrites(scene, prefix, { count: 400 });
    return Math.max(...fastAccepts);
  });
  expect(largest).toBeGreaterThan(128);
});

test('writes that arrive during a fast accept share the next one', async () => {
  const fastAccepts = await measure({}, async (scene) => {
    const sizes = fastAcceptsOf(scene);
    await timedWrites(scene, 'a', { count: 200, everyMs: 0.2 });
    return sizes.length;
  });
  expect(fastAccepts).toBeLessThan(80);
});

test('members whose round trip is longer than the phase timeout decide writes', async () => {
  const timesMs = await measure({ wayMs: [225, 225] }, async (scene) => {
    await scene.pass(3_000);
    return await timedWrites(scene, 'a', { count: 3, everyMs: 1_000 });
  });
  expect(Math.max(...timesMs)).toBeLessThan(1_000);
});

test('a member that catches up leaves most of its link to the writes', async () => {
  const meanMs = await measure({}, async (scene) => {
    scene.host('n3').vanish();
    await scene.fill('missed', 200, 10_000);
    scene.host('n2').vanish();
    scene.world.network.links.limit('n3', 4);
    await scene.restart('n3');
    // The first step fetches the values of a whole page of names. The pauses come between steps.
    await scene.pass(3_000);
    return meanOfWon(await timedWrites(scene, 'a', { count: 20, everyMs: 50 }));
  });
  expect(meanMs).toBeLessThan(45);
});

test('a list gets a page under writes, although its barrier takes longer than the operation timeout', async () => {
  const listed = await measure({ wayMs: [300, 300] }, async (scene) => {
    await scene.pass(3_000);
    const { life, process } = scene.host('n2');
    let registers = 0;
    const list = () =>
      life?.enter(async () => {
        const page = await process?.list({ pattern: '>', withValues: false, bytesMax: 10_000 });
        if (page?.outcome === 'listed') registers = page.registers.length;
        if (registers === 0) scene.world.timeline.plan(100, list);
      });
    scene.world.timeline.plan(2_000, list);
    for (let at = 0; at < 50; at += 1) {
      void scene.beginWrite('n1', `a.${at}`, 'v');
      await scene.pass(300);
    }
    return registers;
  });
  expect(listed).toBeGreaterThan(0);
});

test('a member finishes hundreds of undecided registers in a few steps when the majority is 100 ms away', async () => {
  const tookMs = await measure({ wayMs: [50, 50] }, async (scene) => {
    const losses = [scene.lose({ from: 'n1', to: 'n2' }), scene.lose({ from: 'n3', to: 'n1' })];
    for (let at = 0; at < 200; at += 1) void scene.beginWrite('n1', `a.${at}`, 'v');
    await scene.pass(250);
    scene.host('n1').vanish();
    for (const loss of losses) loss.end();
    const { timeline } = scene.world;
    const startedMs = timeline.nowMs;
    const isDecided = () =>
      [...scene.host('n2').disk.registers.values()].filter(({ decided }) => decided).length >= 200;
    await scene.until(isDecided, 60_000);
    return timeline.nowMs - startedMs;
  });
  expect(tookMs).toBeLessThan(15_000);
});

test('writes go on while large undecided values are finished over a slow link', async () => {
  const seeds = [1, 3, 4];
  let stallsMs = 0;
  for (const seed of seeds) {
    const { scene, calls, violations } = stage({ members: 5, seed });
    const { timeline } = scene.world;
    let last = { wins: 0, atMs: 0 };
    let longestMs = 0;
    const watch = () => {
      const wins = calls.filter(({ outcome }) => outcome === 'won').length;
      longestMs = Math.max(longestMs, timeline.nowMs - last.atMs);
      if (wins > last.wins) last = { wins, atMs: timeline.nowMs };
      timeline.plan(100, watch);
    };
    watch();
    await manyUndecidedOnASlowLink(['n3'], 64_000)(scene);
    expect(violations).toEqual([]);
    stallsMs += longestMs;
  }
  expect(stallsMs / seeds.length).toBeLessThan(16_000);
});

test.each([
  ['n2', 1],
  ['n2', 2],
  ['n3', 3],
])('missed values cross a slow link once while %s changes the members (seed %i)', async (by, seed) => {
  // The link takes 14.4 s for it.
  expect(await sealedMsIn(changeWithOneBehindOnASlowLink(by), seed)).toBeLessThan(20_000);
});

test.each([1, 2, 3])(
  'parts of a state transfer that queue on a link get one round at a time (seed %i)',
  async (seed) => {
    expect(await sealedMsIn(linkThatSlowsDuringAChange, seed)).toBeLessThan(22_000);
  },
);
