import { expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { WAY_CHANGES_MS } from './options.ts';
import type { Scene } from './scene.ts';
import { measure } from './stage.ts';

/* Situations in which random runs have found bugs. Seeds drift with the code, so each is a script that checks its setup. */

const { chargeSilentMs, peerSilentMs } = DEFAULT_SETTINGS;
const takersOf = ({ world }: Scene) => world.hosts.flatMap(({ member, takesWrites }) => (takesWrites ? member : []));

async function expectActingLeaderWithin(scene: Scene, withinMs: number): Promise<void> {
  await scene.pass(1_000);
  expect(takersOf(scene)).toEqual(['n1']);
  scene.host('n1').pause();
  await scene.pass(withinMs);
  expect(takersOf(scene)).toContain('n2');
}

test('a home that was gone for long does not count as slow afterwards', () =>
  measure({}, async (scene) => {
    scene.host('n1').vanish();
    await scene.pass(20_000);
    expect(takersOf(scene)).toEqual(['n2']);
    await scene.restart('n1');
    await expectActingLeaderWithin(scene, 2 * chargeSilentMs);
  }));

test('a member that was suspended while the home answered still acts as leader within seconds', () =>
  measure({}, async (scene) => {
    const answers = scene.hold({ from: 'n1', to: 'n2', kind: 'charge' });
    await scene.untilMatched(answers);
    expect(answers.count).toBe(1);
    scene.host('n2').pause();
    answers.end();
    await scene.pass(30_000);
    scene.host('n2').resume();
    await expectActingLeaderWithin(scene, peerSilentMs + chargeSilentMs);
  }));

test('members that are far apart join again after all have restarted on sealed stores', () =>
  measure({ wayMs: [80, 80] }, async (scene) => {
    const { hosts } = scene.world;
    const choice = scene.lose({ kind: 'prepare' });
    scene.change('n1', {});
    await scene.untilMatched(choice);
    expect(hosts.map(({ disk }) => disk.isSealed)).toEqual([true, true, true]);
    for (const host of hosts) host.crash();
    choice.end();
    expect(await scene.expectService(['n1', 'n2', 'n3'])).toBe(true);
  }));

test('members serve after their round trip has grown beyond the phase timeout', () =>
  measure({ wayMs: [1, 60], settings: { ...DEFAULT_SETTINGS, phaseTimeoutMs: 30 } }, async (scene) => {
    const { timeline } = scene.world;
    await scene.pass(WAY_CHANGES_MS);
    const startedMs = timeline.nowMs;
    await scene.write('n1', 'a', 'v');
    expect(timeline.nowMs - startedMs).toBeGreaterThan(120);
    expect(await scene.expectService(['n1', 'n2', 'n3'], 2_000)).toBe(true);
    expect(takersOf(scene)).toEqual(['n1']);
  }));
