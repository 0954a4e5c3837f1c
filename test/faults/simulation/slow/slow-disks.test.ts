import { expect, test } from 'vitest';
import type { Options } from '../options.ts';
import type { Scene } from '../scene.ts';
import { measure } from '../stage.ts';
import { AS_SHIPPED } from './run.ts';
import { slowDown } from './slowness.ts';

/* All times are simulated. n1 is the home. */

/** Sets the time of a commit for each member. */
function setDisks(scene: Scene, ...timesMs: readonly number[]): void {
  for (const [at, { disk }] of scene.world.hosts.entries()) disk.commitDelayMs = timesMs[at] ?? 0;
}

/** Writes five registers a second, and repeats those that end as unknown. Returns their times, and who was the leader. */
async function writeFor(scene: Scene, seconds: number, member?: string) {
  const { timeline, hosts } = scene.world;
  const takers: string[] = [];
  const write = async (startedMs: number): Promise<number> => {
    const taker = hosts.findLast(({ takesWrites }) => takesWrites)?.member ?? 'n1';
    if (takers.at(-1) !== taker) takers.push(taker);
    const { outcome } = await scene.beginWrite(member ?? taker, `a.${Math.round(startedMs)}`, 'v');
    return outcome === 'won' ? timeline.nowMs - startedMs : await write(startedMs);
  };
  const timesMs: number[] = [];
  for (let at = 0; at < 5 * seconds; at += 1) {
    void write(timeline.nowMs).then((tookMs) => timesMs.push(tookMs));
    await scene.pass(200);
  }
  await scene.until(() => timesMs.length === 5 * seconds);
  expect(timesMs).toHaveLength(5 * seconds);
  return { medianMs: timesMs.toSorted((a, b) => a - b)[timesMs.length >> 1], takers };
}

const slowDisksOf = ({ world }: Scene) => world.hosts.map(({ process }) => process?.status().slowDiskMs !== undefined);

test.each([450, 1_000])('a home whose commits take %i ms steps aside once, and returns after its repair', (diskMs) =>
  measure(AS_SHIPPED, async (scene) => {
    setDisks(scene, diskMs);
    expect((await writeFor(scene, 8)).takers).toEqual(['n1', 'n2']);
    await scene.pass(20_000);
    const { medianMs, takers } = await writeFor(scene, 20);
    expect([takers, slowDisksOf(scene)]).toEqual([['n2'], [true, false, false]]);
    expect(medianMs).toBeLessThan(10);
    setDisks(scene);
    expect([(await writeFor(scene, 8)).takers, slowDisksOf(scene)]).toEqual([
      ['n2', 'n1'],
      [false, false, false],
    ]);
  }),
);

test('a home that has stepped aside still votes', () =>
  measure(AS_SHIPPED, async (scene) => {
    setDisks(scene, 450);
    await writeFor(scene, 10);
    scene.host('n3').vanish();
    expect((await writeFor(scene, 10)).medianMs).toBeLessThan(3 * 450);
  }));

test('a home that has stepped aside leaves the writes to an acting leader that answers slowly', () =>
  measure(AS_SHIPPED, async (scene) => {
    setDisks(scene, 450);
    await writeFor(scene, 10);
    const end = slowDown(scene.world, scene.host('n2'), { loopMs: 1_400 });
    await scene.pass(5_000);
    const charges: boolean[] = [];
    scene.host('n1').process?.subscribe((event) => {
      if (event.type === 'charge') charges.push(event.takesWrites);
    });
    await scene.pass(10_000);
    expect(charges).toEqual([]);
    end();
    for (const member of ['n2', 'n3']) scene.host(member).vanish();
    await scene.pass(AS_SHIPPED.settings.peerSilentMs + 200);
    expect(charges).toEqual([true]);
  }));

test.each([
  [1_000, 1_000, 1_000],
  [1_000, 900, 950],
  [1_000, 0, 1_000],
])('with commits of %i, %i and %i ms the home stays, and a write takes under three', (...timesMs) =>
  measure(AS_SHIPPED, async (scene) => {
    setDisks(scene, ...timesMs);
    const { medianMs, takers } = await writeFor(scene, 20);
    expect([takers, slowDisksOf(scene)]).toEqual([['n1'], timesMs.map((diskMs) => diskMs > 0)]);
    expect(medianMs).toBeLessThan(3_000);
  }),
);

test('an acting leader raises the floor although a commit outlasts a heartbeat', () =>
  measure(AS_SHIPPED, async (scene) => {
    setDisks(scene, 0, 1_200, 1_200);
    scene.host('n1').vanish();
    await scene.pass(1_000);
    await writeFor(scene, 20);
    expect(scene.host('n2').writesInOneRoundTrip).toBe(true);
  }));

test.each<[string, Options['wayMs'], number]>([
  ['commits take a second', [30, 30], 1_000],
  ['a round trip is longer than the phase timeout', [225, 225], 0],
])('a forwarder begins no rounds of its own while %s', (_, wayMs, diskMs) =>
  measure({ ...AS_SHIPPED, regions: 3, wayMs }, async (scene) => {
    setDisks(scene, diskMs, diskMs, diskMs);
    await writeFor(scene, 5);
    let rounds = 0;
    scene.host('n3').process?.subscribe((event) => {
      if (event.type === 'proposed') rounds += event.outcomes.length;
    });
    await writeFor(scene, 10, 'n3');
    expect(rounds).toBe(0);
  }),
);

test('a lost fast accept costs one phase timeout', () =>
  measure(AS_SHIPPED, async (scene) => {
    const { timeline, options } = scene.world;
    const startedMs = timeline.nowMs;
    scene.lose({ kind: 'fast-accept' });
    const write = scene.beginWrite('n1', 'a', 'v');
    await scene.finish(write);
    expect((await write).outcome).toBe('won');
    expect(timeline.nowMs - startedMs).toBeLessThan(options.settings.phaseTimeoutMs + 20);
  }));

test('slow commits neither keep fast accepts small nor count as overload', () =>
  measure({ ...AS_SHIPPED, regions: 3 }, async (scene) => {
    setDisks(scene, 450, 450, 450);
    await writeFor(scene, 5);
    const writes: ReturnType<Scene['beginWrite']>[] = [];
    for (let at = 0; at < 4_000; at += 1) {
      writes.push(scene.beginWrite('n1', `b.${at}`, 'v'));
      if (at % 100 === 99) await scene.pass(100);
    }
    await scene.finish(...writes);
    expect((await Promise.all(writes)).filter(({ outcome }) => outcome !== 'won')).toHaveLength(0);
  }));
