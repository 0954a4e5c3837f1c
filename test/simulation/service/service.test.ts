import { describe, expect, test } from 'vitest';
import { formatCall } from '../history/history.ts';
import { explainService } from './command.ts';
import { SERVICE_MISTAKES } from './mistakes.ts';
import { simulateService } from './run.ts';
import { SCENES } from './scenes.ts';

describe('the library and the service tell applications the truth', () => {
  // With 40,006 a reader without a name loses the last decision on the way.
  test.each([1, 2, 3, 40_006])('under random faults, seed %i', async (seed) => {
    const run = await simulateService(seed);
    expect([...explainService(run)]).toEqual([]);
    expect(run.world.recorder.calls.length).toBeGreaterThan(100);
  });

  test.each([1, 2])('in regions, under random faults, seed %i', async (seed) => {
    const run = await simulateService(seed, { hasRegions: true });
    expect([...explainService(run)]).toEqual([]);
    expect(run.world.recorder.calls.length).toBeGreaterThan(100);
  });

  test.each(Object.entries(SCENES))('in the scene %s', async (_, scene) => {
    const run = await simulateService(1, { scene });
    expect([...explainService(run)]).toEqual([]);
    expect(run.world.recorder.calls.some(({ outcome }) => outcome === 'won')).toBe(true);
  });
});

test.each(SERVICE_MISTAKES)('the judge finds $name', async (mistake) => {
  const { violations } = await simulateService(1, { scene: SCENES[mistake.scene], tampering: mistake });
  expect(violations.map(({ property }) => property)).toContain(mistake.property);
});

test('the same seed gives the same run', async () => {
  const everything = async () => {
    const { world } = await simulateService(2);
    return [world.timeline.moments, ...world.log, ...world.recorder.calls.map(formatCall)];
  };
  expect(await everything()).toEqual(await everything());
});
