import { expect, test } from 'vitest';
import { reportOn, verdictOn } from '../../bench/compare/verdict.ts';
import { comparison } from '../long/findings.ts';

const before = [98, 100, 102];

test.each([
  ['higher', [80, 89, 97], 'WORSE'],
  ['lower', [103, 111, 120], 'WORSE'],
  ['higher', [103, 111, 120], 'better'],
  ['lower', [80, 89, 97], 'better'],
  ['higher', [89, 90, 91], 'level'],
  ['higher', [50, 50, 98], 'level'],
  ['lower', [102, 200, 200], 'level'],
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
  expect(comparison(report)).toEqual({ covered: '3 figures against the last release', violations: 2 });
});

test('a trade-off is still listed, and fails beyond its bound', () => {
  const figure = { better: 'lower', before, tradeOff: { shareMax: 0.5, why: 'A reason.' } } as const;
  const report = reportOn([
    { ...figure, name: 'within', stele: [150] },
    { ...figure, name: 'beyond', stele: [151] },
  ]);
  expect(report.match(/^- .*/gm)).toEqual(['- WORSE beyond: 1.51 ×', '- trade-off within: 1.50 ×. A reason.']);
  expect(comparison(report)).toEqual({
    covered: '2 figures against the last release, 1 of them worse as a listed trade-off',
    violations: 1,
  });
});
