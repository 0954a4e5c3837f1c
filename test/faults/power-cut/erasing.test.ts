import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { longTest, sample } from '../../support/long.ts';
import { need } from '../../support/programs.ts';
import { HURRIED, HURRIED_ERASING } from './controls.ts';
import { endAtSyncs, endInCompaction, newTally, retiring } from './explore.ts';
import { exploreWith } from './laboratory.ts';
import { Recorder } from './recorder.ts';

const TIMEOUT_MS = 300_000;

// LD_PRELOAD is of Linux.
describe.runIf(process.platform === 'linux')('a power cut', { timeout: TIMEOUT_MS }, () => {
  let recorder: Recorder;
  beforeAll(() => {
    need('cc');
    recorder = Recorder.start();
  });
  afterAll(() => recorder?.stop());

  const ways: [name: string, saves: number][] = [
    ['cleans pages', 1],
    ['merges runs of names and shrinks the file', 2],
  ];
  test.each(sample(ways, 1))(
    'or a kill loses only what is retired, and no list is wrong, while erasing %s',
    async (name, saves) => {
      const tally = newTally();
      const way = { name, edits: [...HURRIED, ...HURRIED_ERASING], explore: retiring(endAtSyncs), saves, seed: 1 };
      expect(await exploreWith(recorder, way, tally)).toBeUndefined();
      expect(tally.kills).toBeGreaterThan(10);
    },
  );

  longTest('or a kill in `stele compact` loses nothing, and brings back nothing that was erased', async () => {
    const tally = newTally();
    const edits = [...HURRIED, ...HURRIED_ERASING];
    const way = { name: 'compacting', edits, explore: retiring(endInCompaction), saves: 1, seed: 1 };
    expect(await exploreWith(recorder, way, tally)).toBeUndefined();
    expect(tally.kills).toBeGreaterThan(10);
  });
});
