import { readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { LAST_VERSION } from '../releases/last-release.ts';
import { buildOf } from './build.ts';
import { check, describe } from './checker.ts';
import { INTENDED, intendedFor } from './intended.ts';
import { programOf } from './program.ts';

/** These take about a minute. */
const SEEDS = Array.from({ length: 100 }, (_, at) => at + 1);

test(`generated programs work as well as on ${LAST_VERSION}`, async () => {
  const builds = { before: await buildOf(LAST_VERSION), after: await buildOf() };
  const worse: string[] = [];
  for (const seed of SEEDS) {
    const program = programOf(seed);
    const differences = await check(program, builds, (figure) => intendedFor(program, figure) !== undefined);
    worse.push(...differences.map((difference) => `seed ${seed}: ${describe(difference)}`));
  }
  expect(worse).toEqual([]);
}, 900_000);

test('the changelog has each intended difference, above the last release', async () => {
  const [unreleased = ''] = (await readFile('CHANGELOG.md', 'utf8')).split(`\n## ${LAST_VERSION} `);
  const text = unreleased.replaceAll(/\s+/g, ' ');
  expect(INTENDED.map(({ changelog }) => changelog).filter((words) => !text.includes(words))).toEqual([]);
});
