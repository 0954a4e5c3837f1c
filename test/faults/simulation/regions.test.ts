import { describe, expect, test } from 'vitest';
import { DEFAULT_SETTINGS } from '../../../src/common/settings.ts';
import { sample } from '../../support/long.ts';
import type { WriteCall } from './history/history.ts';
import { drawOptions, inRegions, type Options } from './options.ts';
import { explain } from './report.ts';
import type { Scene } from './scene.ts';
import { simulate } from './simulate.ts';
import { measure } from './stage.ts';

/* All times are simulated. n1 is the home, and n1, n2 and n3 are in three regions. n4 is in that of n1, n5 in that of n2. */

const ROUND_TRIP_MS = 60;
const WAY_MS = ROUND_TRIP_MS / 2;
const REGIONS: Partial<Options> = { regions: 3, wayMs: [WAY_MS, WAY_MS], jitterMs: 0.2, settings: DEFAULT_SETTINGS };

/** Sends a write, and returns its outcome with the round trips that it took. */
async function timed(scene: Scene, member: string, name: string, value = name) {
  const { timeline } = scene.world;
  const startedMs = timeline.nowMs;
  const writing = scene.beginWrite(member, name, value).then(({ outcome }) => ({ outcome, endedMs: timeline.nowMs }));
  await scene.finish(writing);
  const { outcome, endedMs } = await writing;
  return { outcome, trips: (endedMs - startedMs) / ROUND_TRIP_MS };
}

/** Returns the round trips of the slowest of a few writes at a member; infinite if one does not win. */
async function slowest(scene: Scene, member: string, prefix: string): Promise<number> {
  let most = 0;
  for (let at = 0; at < 4; at += 1) {
    const { outcome, trips } = await timed(scene, member, `${prefix}.${member}.${at}`);
    most = Math.max(most, outcome === 'won' ? trips : Number.POSITIVE_INFINITY);
  }
  return most;
}

function subscribers(scene: Scene): string[] {
  return scene.world.hosts.filter(({ getsWrites }) => getsWrites).map(({ member }) => member);
}

/** Writes at some members all along, and returns the longest time in which one of them won nothing. */
async function longestPauseMs(scene: Scene, members: readonly string[], forMs: number): Promise<number> {
  const { timeline } = scene.world;
  const endMs = timeline.nowMs + forMs;
  let longestMs = 0;
  const keepWriting = async (member: string) => {
    for (let at = 0, wonMs = timeline.nowMs; timeline.nowMs < endMs; at += 1) {
      const { outcome } = await scene.beginWrite(member, `pause.${member}.${at}`, 'v');
      longestMs = Math.max(longestMs, timeline.nowMs - wonMs);
      if (outcome === 'won' && scene.host(member).getsWrites) wonMs = timeline.nowMs;
    }
  };
  const writing = members.map(keepWriting);
  await scene.pass(forMs);
  await scene.finish(...writing);
  return longestMs;
}

describe('a write takes one round trip', () => {
  test.each([3, 5])('from every region, with %i members', async (members) => {
    await measure({ ...REGIONS, members }, async (scene) => {
      await scene.pass(1_000);
      expect(subscribers(scene)).toEqual(members === 3 ? ['n1', 'n2', 'n3'] : ['n1', 'n2', 'n3', 'n5']);
      for (const member of subscribers(scene)) expect(await slowest(scene, member, 'a')).toBeLessThan(1.25);
    });
  });

  test('unless the member that passed it lingers', async () => {
    const script = async (scene: Scene) => {
      await scene.pass(1_000);
      return Math.max(await slowest(scene, 'n2', 'a'), await slowest(scene, 'n3', 'a'));
    };
    expect(await measure(REGIONS, script, { rules: { awaitedFor: (lastQuorum) => lastQuorum } })).toBeGreaterThan(1.3);
  });

  test('at a floor, once the home is lost', async () => {
    await measure(REGIONS, async (scene) => {
      scene.host('n1').vanish();
      await scene.until(() => scene.host('n2').writesInOneRoundTrip);
      await scene.pass(1_100);
      expect(await slowest(scene, 'n3', 'a')).toBeLessThan(1.25);
    });
  });

  test('after a change of the home', async () => {
    await measure(REGIONS, async (scene) => {
      scene.change('n1', { home: 'n3' });
      await scene.untilEpoch(1, 'n1', 'n2', 'n3');
      await scene.pass(2_500);
      expect(subscribers(scene)).toEqual(['n1', 'n2', 'n3']);
      expect(await slowest(scene, 'n1', 'a')).toBeLessThan(1.25);
    });
  });
});

test('a retry and a write that loses take none, right after the write that won', async () => {
  await measure(REGIONS, async (scene) => {
    await scene.pass(1_000);
    await timed(scene, 'n3', 'a', 'x');
    const later = [await timed(scene, 'n3', 'a', 'x'), await timed(scene, 'n3', 'a', 'y')];
    expect(later.map(({ outcome, trips }) => [outcome, trips < 0.2])).toEqual([
      ['won', true],
      ['lost', true],
    ]);
  });
});

test('writes of one register from all regions at once take no round with both phases', async () => {
  await measure(REGIONS, async (scene) => {
    await scene.pass(1_000);
    const prepares = scene.hold({ kind: 'prepare' });
    const writes = ['n1', 'n2', 'n3'].map((member) => scene.beginWrite(member, 'a', member));
    await scene.finish(...writes);
    expect((await Promise.all(writes)).map(({ outcome }) => outcome)).toEqual(['won', 'lost', 'lost']);
    expect(prepares.count).toBe(0);
  });
});

const RATES = [1_500, 2_400, 2_480, 2_500, 2_520, 2_600];

test.each(sample(RATES, 2))('when %i writes a second overload the links, 600 a second still win', async (perSecond) => {
  const won = await measure(REGIONS, async (scene) => {
    await scene.pass(1_000);
    for (const { address } of scene.world.hosts) scene.world.network.links.limit(address, 2);
    const writes: Promise<WriteCall>[] = [];
    for (let at = 0; at < 8 * perSecond; at += 1) {
      writes.push(scene.beginWrite(`n${1 + (at % 3)}`, `a.${at}`, 'v'.repeat(150), `a.${at}`));
      await scene.pass(1_000 / perSecond);
    }
    await scene.finish(...writes);
    return (await Promise.all(writes.slice(-2 * perSecond))).filter(({ outcome }) => outcome === 'won').length;
  });
  expect(won).toBeGreaterThan(1_200);
});

describe('the regions of the majority go on within three seconds', () => {
  test.each([
    ["the home's region is lost", ['n1'], ['n2', 'n3'], ['n2', 'n3']],
    ['another region is lost', ['n2'], ['n1', 'n3'], ['n1', 'n3']],
    ['the link between the home and its deputy is lost', ['n1'], ['n2'], ['n1', 'n2', 'n3']],
    ['the link between the home and the third member is lost', ['n1'], ['n3'], ['n1', 'n2', 'n3']],
  ])('when %s', async (_, these, those, writers) => {
    await measure(REGIONS, async (scene) => {
      await scene.pass(1_000);
      scene.world.network.cut(these, those);
      expect(await longestPauseMs(scene, writers, 12_000)).toBeLessThan(3_000);
    });
  });

  test('when the home no longer hears a member that hears it', async () => {
    await measure(REGIONS, async (scene) => {
      await scene.pass(1_000);
      scene.world.network.cut(['n3'], ['n1'], true);
      expect(await longestPauseMs(scene, ['n3'], 6_000)).toBeLessThan(3_000);
    });
  });
});

test('a member that no majority answers leaves its region to the others, and takes it again', async () => {
  await measure(REGIONS, async (scene) => {
    const mute = scene.lose({ from: 'n3', kind: 'region' });
    await scene.pass(5_000);
    expect(subscribers(scene)).toEqual(['n1', 'n2']);
    mute.end();
    await scene.pass(1_100);
    expect(subscribers(scene)).toEqual(['n1', 'n2', 'n3']);
  });
});

test('in one region, only the leader gets writes, and none is passed', async () => {
  await measure({ ...REGIONS, regions: 1 }, async (scene) => {
    await scene.pass(2_000);
    const passes = scene.hold({ kind: ['pass', 'vote'] });
    await scene.write('n2', 'a', 'x');
    expect([subscribers(scene), passes.count]).toEqual([['n1'], 0]);
  });
});

test.each([1, 2, 3])('regions keep every promise under faults, seed %i', async (seed) => {
  const run = await simulate(inRegions(drawOptions(seed)));
  expect([...explain(run)]).toEqual([]);
  expect(run.faults.get('passed writes')).toBeGreaterThan(0);
});
