import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { json, save } from '../../bench/harness/save.ts';
import { filled, ROOT } from '../../bench/release/pages.ts';
import { isFinished, readResult } from '../../bench/release/results.ts';
import { blocksOf, cellOf, tableBesideBefore, tablesOf } from '../../bench/release/tables.ts';
import { linesOf, ROWS } from '../../bench/slow/rows.ts';
import { undo } from '../support/undo.ts';

test('a cell shows the median and the range, and no figure if a round failed', () => {
  expect(cellOf([14_649, 9_876, 31_020])).toBe('14,600 (9,880–31,000)');
  expect(cellOf([1.1, 1.101])).toBe('1.10');
  expect([cellOf([]), cellOf([1, Number.NaN])]).toEqual(['failed', 'failed']);
});

test('a table says which figures are missing, and shows repeats only if there were any', () => {
  const { failover, size, millions } = tablesOf({
    'failover.pauseMs': { stele: [300, 100, 200], etcd: [1_000] },
    'size.read.64.retries': { stele: [0, 0] },
    'millions.read.64.retries': { stele: [0, 2] },
  });
  expect(failover).toContain('| 200 (100–300) |  | 1,000 |');
  expect(failover).toContain('| not measured |');
  expect([size?.includes('repeats'), millions?.includes('repeats')]).toEqual([false, true]);
});

test('a part writes only its own tables, with its version and rounds', async () => {
  const figures = Object.fromEntries(Object.keys(linesOf(ROWS)).map((name) => [name, { stele: [1] }]));
  const blocks = blocksOf([{ version: '1.0.0', setup: 'here', commit: 'abc', rounds: 2, seconds: 10, figures }]);
  expect(Object.keys(blocks).filter((name) => blocks[name] !== undefined)).toEqual(['disks', 'overload', 'calls']);
  expect(blocks.disks).toContain('stele 1.0.0 in 2 rounds of 10 s, on here.');
  const readme = await readFile(join(ROOT, 'README.md'), 'utf8');
  expect(filled(readme, blocks)).toBe(readme);
  expect(filled(await readFile(join(ROOT, 'docs/PERFORMANCE.md'), 'utf8'), blocks)).toContain(blocks.overload);
});

test('an earlier build has a table of its own, and its failure leaves a part finished', () => {
  const figures = { 'size.keys': { stele: [5], before: [] }, 'failover.pauseMs': { stele: [100] } };
  expect(tableBesideBefore(figures).split('\n').slice(2)).toEqual(['| size.keys | 5.00 |  |  | failed |']);
  expect(tablesOf(figures).size).toContain('| keys | 5.00 |  |  |\n');
  expect(isFinished({ figures })).toBe(true);
});

test('only the marked places of a page are written', () => {
  const page = (a: string, b: string) =>
    `one\n<!-- measured: a -->${a}<!-- end -->\ntwo\n<!-- measured: b -->${b}<!-- end -->\nthree`;
  expect(filled(page('\n', '\nold\n'), { a: 'A', b: 'B' })).toBe(page('\n\nA\n\n', '\n\nB\n\n'));
  expect(() => filled(page('', ''), { a: 'A' })).toThrow('"b"');
});

test('a machine is named once, and a table keeps its own when the first is measured on another', () => {
  const origin = (setup: string) => `<sub>Measured with stele${setup}.</sub>`;
  const page = (a: string, b: string) => `<!-- measured: a -->\n\n${origin(a)}\n\n<!-- end -->\n${origin(b)}`;
  expect(filled(page(', on A', ''), { a: origin(', on B') })).toBe(page(', on B', ', on A'));
  expect(filled(page(', on B', ', on A'), { a: origin(', on A') })).toBe(page(', on A', ''));
});

test('a saved part is kept only if it is whole, and of the same version and setup', async () => {
  const out = await mkdtemp(join(tmpdir(), 'stele-release-'));
  undo.add(() => rm(out, { recursive: true }));
  const stamp = { version: '1.0.0', setup: 'here' };
  const result = (rounds: number[]) => json({ ...stamp, figures: { figure: { stele: rounds } } });
  await save(out, { 'whole.json': result([1, 2]), 'failed.json': result([1, Number.NaN]) });
  const isKept = async (part: string, other = {}) => isFinished(await readResult(out, part, { ...stamp, ...other }));
  expect([await isKept('whole'), await isKept('failed'), await isKept('absent')]).toEqual([true, false, false]);
  expect(await isKept('whole', { version: '1.0.1' })).toBe(false);
  expect(await isKept('whole', { setup: 'there' })).toBe(false);
});
