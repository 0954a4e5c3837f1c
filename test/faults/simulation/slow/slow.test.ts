import { describe, expect, it } from 'vitest';
import { explain } from '../report.ts';
import { play } from '../scene.ts';
import { AS_SHIPPED, simulateSlowness, underSlowness } from './run.ts';
import type { Conditions, Slowness } from './slowness.ts';

const all = (slowness: Slowness): Conditions => [slowness, slowness, slowness];

describe('each operation ends within a few steps of its majority', () => {
  it.each<[string, Conditions]>([
    ['all syncs take 450 ms', all({ diskMs: 450 })],
    ['all syncs take longer than an operation may', all({ diskMs: 2_000 })],
    ['one member is dead, and the syncs of another take 450 ms', [{}, { diskMs: 450 }, 'dead']],
    ['the home is dead, and all syncs take a second', ['dead', { diskMs: 1_000 }, { diskMs: 1_000 }]],
    ['only the syncs of the home take two seconds', [{ diskMs: 2_000 }, {}, {}]],
    ['a round trip takes two seconds', all({ linkMs: 1_000 })],
    ['a turn of the event loop takes 700 ms', all({ loopMs: 700 })],
  ])('when %s', async (_, conditions) => {
    expect([...explain(await play(underSlowness(conditions), AS_SHIPPED))]).toEqual([]);
  });

  it.each([269, 817_529, 852_742])(
    'when the home is slowest, and the majority without it is slow too, seed %i',
    async (seed) => {
      expect([...explain(await simulateSlowness(seed))]).toEqual([]);
    },
  );

  it('when the home is a little slow, and the disk of its acting leader is very slow', async () => {
    expect([...explain(await simulateSlowness(934_171))]).toEqual([]);
  });

  it('when the home is about four times as slow as the majority without it', async () => {
    for (let seed = 1; seed <= 10; seed += 1) {
      const run = await play(underSlowness([{ diskMs: 2_400 }, {}, { diskMs: 600 }]), { ...AS_SHIPPED, seed });
      expect([...explain(run)]).toEqual([]);
    }
  });

  it.each([1, 2, 3, 4])('under random slowness, seed %i', async (seed) => {
    expect([...explain(await simulateSlowness(seed, seed % 2 === 0))]).toEqual([]);
  });
});
