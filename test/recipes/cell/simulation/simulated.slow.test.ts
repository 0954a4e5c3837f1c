import { expect, test } from 'vitest';
import { sample } from '../../../support/long.ts';
import { aDistantWriter, cellsUnderFaults } from './cell-scenes.ts';
import { keysUnderFaults } from './key-scenes.ts';
import { isLinearizable, type Operation } from './linearizable.ts';
import { Run } from './run.ts';
import { SEEDED_BUGS, seedThatShows, sourceWith } from './seeded-bugs.ts';

const seeds = (length: number) => Array.from({ length }, (_, index) => index + 1);

// In seed 37 a majority is down for nearly the whole run, so too few calls return to show anything.
const CELL_SEEDS = seeds(41).filter((seed) => seed !== 37);

test.each(sample(CELL_SEEDS, 1))('under faults and trims, cells are linearizable (seed %i)', async (seed) => {
  const { violations, counts } = await Run.play(seed, cellsUnderFaults);
  expect(violations).toEqual([]);
  expect(counts.returned).toBeGreaterThan(10);
});

test.each(sample(seeds(40), 1))('under faults and trims, no key has two owners or is stuck (seed %i)', async (seed) => {
  const { violations, counts } = await Run.play(seed, keysUnderFaults);
  expect(violations).toEqual([]);
  expect(counts.returned).toBeGreaterThan(10);
});

test.each(sample(seeds(10), 1))('a distant writer gets its turn beside a busy one (seed %i)', async (seed) => {
  expect((await Run.play(seed, aDistantWriter)).violations).toEqual([]);
});

test.each(sample(SEEDED_BUGS, 2))('a checker finds $name', async (bug) => {
  expect(await seedThatShows(bug)).toBeDefined();
});

test('each seeded bug still fits its recipe', () => {
  for (const bug of SEEDED_BUGS) expect(() => sourceWith(bug)).not.toThrow();
});

test('the checker accepts an old value only while the write is in progress', () => {
  const write = (toMs: number): Operation<number> => ({ text: '', fromMs: 0, toMs, apply: () => [1] });
  const read = (value: number, atMs: number): Operation<number> => ({
    text: '',
    fromMs: atMs,
    toMs: atMs + 1,
    apply: (state) => (state === value ? [state] : []),
  });
  expect(isLinearizable([write(10), read(0, 5)], 0)).toBe(true);
  expect(isLinearizable([write(10), read(0, 11)], 0)).toBe(false);
  expect(isLinearizable([write(Infinity), read(0, 11), read(1, 20)], 0)).toBe(true);
  expect(isLinearizable([write(Infinity), read(1, 11), read(0, 20)], 0)).toBe(false);
});
