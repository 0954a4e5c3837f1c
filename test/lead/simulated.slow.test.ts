import { expect, test } from 'vitest';
import { Election } from './election.ts';
import { MISTAKES, seedThatShows } from './mistakes.ts';
import { underRandomFaults } from './random-faults.ts';
import { SCENES } from './scenes.ts';

test.each([1, 3])('under random faults, terms follow each other, seed %i', async (seed) => {
  const { violations, stints } = await Election.play(seed, underRandomFaults, { hasRegions: seed % 3 === 0 });
  expect(violations).toEqual([]);
  expect(stints.length).toBeGreaterThan(1);
});

test.each(Object.entries(SCENES))('the judge finds nothing when %s', async (_, scene) => {
  expect((await Election.play(1, scene)).violations).toEqual([]);
});

test.each(MISTAKES)('the judge finds $name', async (mistake) => {
  expect(await seedThatShows(mistake)).toBeDefined();
});

test('the same seed gives the same run', async () => {
  const play = async () => (await Election.play(2, SCENES['a winner dies while it waits'])).stints;
  expect(await play()).toEqual(await play());
});
