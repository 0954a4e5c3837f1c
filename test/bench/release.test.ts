import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { json, save } from '../../bench/harness/save.ts';
import { filled } from '../../bench/release/pages.ts';
import { isFinished, readResult } from '../../bench/release/results.ts';
import { cellOf, tableBesideBefore, tablesOf } from '../../bench/release/tables.ts';
import { undo } from '../support/undo.ts';

test('a cell shows the median and the range, and no figure if a round failed', () => {
  expect(cellOf([14_649, 9_876, 31_020])).toBe('14,600 (9,880–31,000)');
  expect(cellOf([1.1, 1.101])).toBe('1.10');
  expect([cellOf([]), cellOf([1, Number.NaN])]).toEqual(['failed', 'failed']);
});

test('the summary shows the same figures as the full table, and says which are missing', () => {
  const { failover, summary } = tablesOf({ 'failover.pauseMs': { stele: [300, 100, 200], etcd: [1_000] } });
  for (const table of [failover, summary]) {
    expect(table).toContain('| 200 (100–300) |  | 1,000 |');
    expect(table).toContain('| not measured |');
  }
});

test('an earlier build has a table of its own, and its failure leaves a part finished', () => {
  const figures = { 'size.keys': { stele: [5], before: [] }, 'failover.pauseMs': { stele: [100] } };
  expect(tableBesideBefore(figures).split('\n').slice(2)).toEqual(['| size.keys | 5.00 |  |  | failed |']);
  expect(tablesOf(figures).size).toContain('| keys | 5.00 |  |  |\n');
  expect(isFinished({ version: '1.0.0', setup: 'here', figures })).toBe(true);
});

test('only the marked places of a page are written', () => {
  const page = (a: string, b: string) =>
    `one\n<!-- measured: a -->${a}<!-- end -->\ntwo\n<!-- measured: b -->${b}<!-- end -->\nthree`;
  expect(filled(page('\n', '\nold\n'), { a: 'A', b: 'B' })).toBe(page('\n\nA\n\n', '\n\nB\n\n'));
  expect(() => filled(page('', ''), { a: 'A' })).toThrow('"b"');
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
