import { expect, test } from 'vitest';
import { IS_LONG, sample } from '../../support/long.ts';
import { Contest } from './contest.ts';
import { compile, sourceWith } from './instances.ts';
import { underRandomFaults } from './random-faults.ts';
import { SCENES } from './scenes.ts';
import { SEEDED_BUGS } from './seeded-bugs.ts';

const shipped = await compile();
const seeds = (count: number) => Array.from({ length: count }, (_, at) => at + 1);

test.each(sample(seeds(60), 2))('under random faults, holders follow each other: seed %i', async (seed) => {
  const { violations, stints } = await Contest.play(seed, underRandomFaults, shipped);
  expect(violations).toEqual([]);
  expect(stints.length).toBeGreaterThan(1);
});

test.each(Object.entries(SCENES))('the checker finds nothing when %s', async (_, scene) => {
  for (const seed of seeds(IS_LONG ? 4 : 1)) {
    expect((await Contest.play(seed, scene, shipped)).violations, `seed ${seed}`).toEqual([]);
  }
});

test.each(sample(SEEDED_BUGS, 2))('the checker finds $name', async ({ scene, property, edit }) => {
  const { violations } = await Contest.play(1, SCENES[scene], await compile(edit));
  expect(violations.map((violation) => violation.property)).toContain(property);
});

test('each seeded bug still fits the recipe', () => {
  for (const { edit } of SEEDED_BUGS) expect(() => sourceWith(edit)).not.toThrow();
});

test('the same seed gives the same run', async () => {
  const play = async () => (await Contest.play(2, SCENES['a waiter leaves the middle of the queue'], shipped)).stints;
  expect(await play()).toEqual(await play());
});
