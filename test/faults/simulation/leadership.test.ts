import { describe, expect, it } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { explain } from './report.ts';
import { play, type Scene } from './scene.ts';

/** Loses the home n1, and waits until n2 writes in one round trip. */
async function loseHome(scene: Scene): Promise<void> {
  await scene.start();
  scene.host('n1').vanish();
  await scene.until(() => scene.host('n2').writesInOneRoundTrip);
}

/** Writes one register after the other, wherever the writes are taken. Returns the simulated time that this takes. */
async function timeOfWrites(scene: Scene, writes: number, bytes: number): Promise<number> {
  const startedMs = scene.world.timeline.nowMs;
  for (let at = 0; at < writes; at += 1) await scene.fill(`timed.${startedMs}.${at}`, 1, bytes);
  return scene.world.timeline.nowMs - startedMs;
}

describe('a home that returns does not slow the writes down', () => {
  it.each([
    ['on a slow link', { missed: 10, megabitsPerSecond: 1, bytes: 10_000 }],
    ['far behind', { missed: 1_000, megabitsPerSecond: 10, bytes: 100 }],
  ])('%s', async (_, { missed, megabitsPerSecond, bytes }) => {
    let slowdown = Number.NaN;
    let isBack = false;
    const settings = { ...DEFAULT_SETTINGS, homeAwayMs: 100 };
    const run = await play(
      async (scene) => {
        await loseHome(scene);
        await scene.fill('missed', missed, 4_000);
        const awayMs = await timeOfWrites(scene, 50, bytes);
        scene.world.network.links.limit('n1', megabitsPerSecond);
        await scene.restart('n1');
        slowdown = (await timeOfWrites(scene, 50, bytes)) / awayMs;
        scene.mend();
        await scene.until(() => scene.host('n1').writesInOneRoundTrip, 30_000);
        isBack = scene.host('n1').writesInOneRoundTrip;
      },
      { settings },
    );
    expect([...explain(run)]).toEqual([]);
    expect(slowdown).toBeLessThan(1.5);
    expect(isBack).toBe(true);
  });
});

it('a home that keeps stalling loses the writes at first, and then keeps them', async () => {
  const stallMs = 1.5 * DEFAULT_SETTINGS.chargeSilentMs;
  const isLost: boolean[] = [];
  const run = await play(async (scene) => {
    await scene.start();
    for (let stall = 0; stall < 10; stall += 1) {
      scene.host('n1').pause();
      await scene.pass(stallMs);
      isLost.push(scene.host('n2').takesWrites);
      scene.host('n1').resume();
      await scene.pass(stallMs);
    }
  });
  expect([...explain(run)]).toEqual([]);
  expect(isLost[0]).toBe(true);
  expect(isLost.slice(5)).toEqual([false, false, false, false, false]);
});
