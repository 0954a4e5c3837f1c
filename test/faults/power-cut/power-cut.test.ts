import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { IS_LONG } from '../../support/long.ts';
import { need } from '../../support/programs.ts';
import { CONTROLS, HURRIED } from './controls.ts';
import { cutCopies } from './copies.ts';
import { cutEverywhere, cutMigration, cutNextStart, liveAndDie, loseLog, newTally, tearHeaders } from './explore.ts';
import { catchControl, exploreWith } from './laboratory.ts';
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

  test.each([
    ['before any operation of the first process', cutEverywhere, 1],
    ['in the start after a kill', cutNextStart, 1],
    ['before any operation of the start that migrates a store', cutMigration, 1],
    ['in the middle of a header of the log', tearHeaders, 3],
    ['after other cuts and kills', liveAndDie, 3],
  ])('%s loses nothing that was acknowledged, and no store refuses to start for it', async (name, explore, saves) => {
    const tally = newTally();
    expect(await exploreWith(recorder, { name, edits: HURRIED, explore, saves, seed: 1 }, tally)).toBeUndefined();
    expect(tally.cuts).toBeGreaterThan(0);
  });

  test('after which the log is deleted leaves a store that is whole or refuses to start', async () => {
    const tally = newTally();
    const way = { name: 'losing the log', edits: HURRIED, explore: loseLog, saves: 3, seed: 1 };
    expect(await exploreWith(recorder, way, tally)).toBeUndefined();
    expect(tally.cuts).toBeGreaterThan(0);
  });

  test('leaves a backup or an export whole or absent, and whole once it was reported', async () => {
    const tally = newTally();
    const way = { name: 'copying', edits: [], explore: cutCopies, saves: 3, seed: 1 };
    expect(await exploreWith(recorder, way, tally)).toBeUndefined();
    expect(tally.cuts).toBeGreaterThan(100);
  });

  const controls = CONTROLS.filter(({ isInCi }) => isInCi || IS_LONG);
  test.each(controls.map((control) => [control.name, control] as const))('finds out %s', async (_, control) => {
    expect(await catchControl(recorder, control)).toBeDefined();
  });
});
