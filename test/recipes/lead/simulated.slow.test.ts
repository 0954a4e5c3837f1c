import { expect, test } from 'vitest';
import { sample } from '../../support/long.ts';
import { Election } from './election.ts';
import { underRandomFaults } from './random-faults.ts';
import { SCENES } from './scenes.ts';
import { SEEDED_BUGS, seedThatShows, sourceWith } from './seeded-bugs.ts';

/** These take long. `npm run test:lead` plays them with `--scenes`, and their mistakes with `--mistakes`. */
const LONG = /retired|clock/;

test('under random faults, terms follow each other', async () => {
  const { violations, stints } = await Election.play(10, underRandomFaults);
  expect(violations).toEqual([]);
  expect(stints.length).toBeGreaterThan(1);
});

test.each(Object.entries(SCENES).filter(([name]) => !LONG.test(name)))(
  'the checker finds nothing when %s',
  async (_, scene) => {
    expect((await Election.play(1, scene)).violations).toEqual([]);
  },
);

const QUICK_SEEDED_BUGS = SEEDED_BUGS.filter(({ scene }) => !LONG.test(scene));

test.each(sample(QUICK_SEEDED_BUGS, 3))('the checker finds $name', async (mistake) => {
  expect(await seedThatShows(mistake)).toBeDefined();
});

test('each seeded bug still fits the recipe', () => {
  for (const mistake of SEEDED_BUGS) expect(() => sourceWith(mistake)).not.toThrow();
});

test('the same seed gives the same run', async () => {
  const play = async () => (await Election.play(2, SCENES['a winner dies while it waits'])).stints;
  expect(await play()).toEqual(await play());
});
