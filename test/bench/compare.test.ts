import { expect, test } from 'vitest';
import { reportOn, verdictOn, withSecondLook } from '../../bench/compare/verdict.ts';
import { comparison } from '../long/findings.ts';

const before = [98, 100, 102];

test.each([
  ['higher', [80, 89, 97], 'WORSE'],
  ['lower', [103, 111, 120], 'WORSE'],
  ['higher', [103, 111, 120], 'better'],
  ['lower', [80, 89, 97], 'better'],
  ['higher', [89, 90, 91], 'level'],
  ['higher', [50, 50, 98], 'inconclusive'],
  ['lower', [102, 200, 200], 'inconclusive'],
  ['lower', [], 'FAILED'],
  ['lower', [100, Number.NaN], 'FAILED'],
] as const)('if %s is better, %j against 98 to 102 is %s', (better, stele, verdict) => {
  expect(verdictOn({ name: 'a', better, stele, before })).toBe(verdict);
});

test('the report lists the figures that are worse or missing, and the long tests count them', () => {
  const report = reportOn([
    { name: 'same', better: 'higher', stele: before, before },
    { name: 'slower', better: 'higher', stele: [16], before },
    { name: 'missing', better: 'higher', stele: before, before: [] },
  ]);
  expect(report.match(/^- .*/gm)).toEqual(['- WORSE slower: 0.16 ×', '- FAILED missing: not measured']);
  expect(comparison(report)).toEqual({
    covered: '3 figures against the last release',
    violations: 2,
    doubts: ['WORSE slower: 0.16 ×', 'FAILED missing: not measured'],
  });
});

const figureOf = (stele: number[]) =>
  ({ name: 'a', better: 'higher', stele, before: stele.map((_, at) => 98 + at) }) as const;

test.each([
  [[50, 50, 50, 50, 50, 99], 'WORSE'],
  [[99, 99, 99, 99, 99, 99], 'level'],
  [[50, 50, 50, 150, 150, 150], 'inconclusive'],
  [[], 'FAILED'],
])('an inconclusive figure with the further samples %j is %s, and a worse one stays so', async (more, verdict) => {
  const first = [figureOf([50, 50, 99]), figureOf([50, 50, 50])];
  const figures = await withSecondLook(first, async () => [figureOf(more), figureOf([99, 99, 99, 99, 99, 99])]);
  expect(figures.map(verdictOn)).toEqual([verdict, 'WORSE']);
});

test('clear figures are measured once', async () => {
  const clear = [figureOf([50, 50, 50]), figureOf([99, 99, 99])];
  expect(await withSecondLook(clear, () => Promise.reject(new Error('measured again')))).toEqual(clear);
});

test('an inconclusive figure is listed, and the long tests count it', () => {
  const report = reportOn([figureOf([50, 50, 99])]);
  expect(report.match(/^- .*/gm)).toEqual(['- inconclusive a: 0.51 ×']);
  expect(comparison(report).covered).toBe('1 figures against the last release, 1 of them inconclusive');
});
