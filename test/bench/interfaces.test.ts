import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { canSyncAlways, versionOf } from '../../bench/harness/machine.ts';
import { ROWS, rowsOf, sizesOf } from '../../bench/interfaces/catalog.ts';
import { receiveAll, textOf } from '../../bench/interfaces/registers.ts';
import { type Result, sweepMarkdown } from '../../bench/interfaces/report.ts';
import { need } from '../support/programs.ts';
import { undo } from '../support/undo.ts';

const MAIN = join(import.meta.dirname, '../../bench/interfaces/main.ts');

/** Returns the cells of each line of the table, below its head. */
function cellsOf(markdown: string): string[][] {
  const lines = markdown.split('\n').filter((line) => line.startsWith('|'));
  return lines.slice(2).map((line) => line.split(/ *\| */).slice(1, -1));
}

test('failed rows come first, then those that grow faster than their input, then the slowest', () => {
  const about = { unit: 'keys', sizes: [1, 10], baseline: 'KV' } as const;
  const row = (name: string, smallMs: number, largeMs: number): Result => ({
    ...about,
    name,
    times: [
      { stele: [smallMs], baseline: [10] },
      { stele: [largeMs], baseline: [100] },
    ],
  });
  const results = [
    row('fast', 5, 50),
    row('slow', 40, 200),
    row('square', 1, 100),
    { ...about, name: 'wrong', failure: 'no' },
  ];
  expect(cellsOf(sweepMarkdown(results)).map((cells) => [cells[0], ...cells.slice(-3)])).toEqual([
    ['wrong', 'failed', 'failed', ''],
    ['square', '10.00', '1.00', '**100.0, superlinear**'],
    ['slow', '0.25', '0.50', '5.0'],
    ['fast', '2.00', '2.00', '10.0'],
  ]);
});

test('a seed repeats its sizes, and the large input is ten times the small one', () => {
  const sizes = (seed: number) => ROWS.map((row) => sizesOf(row, seed));
  expect(sizes(1)).toEqual(sizes(1));
  expect(sizes(1)).not.toEqual(sizes(2));
  for (const [small, large] of sizes(1)) expect(large).toBe(10 * small);
});

test('a whole name chooses one row, and a beginning all that have it', () => {
  const names = (word: string) => rowsOf(word).map(({ name }) => name);
  expect(names('middleware.fastify')).toEqual(['middleware.fastify']);
  expect(names('middleware.fast')).toEqual(['middleware.fastify', 'middleware.fastify-keep']);
});

test('a job fails if a register is missing or has a wrong value', async () => {
  const set = { prefix: 'a', pattern: 'a.>', names: ['a.0', 'a.1'] };
  const first = { name: 'a.0', value: textOf('a.0') };
  await expect(receiveAll(ReadableStream.from([first, first]), set)).rejects.toThrow('1 of 2 registers did not come');
  await expect(receiveAll(ReadableStream.from([first, { ...first, name: 'a.1' }]), set)).rejects.toThrow('equal');
});

test('the sweep measures a row on real servers, beside its baseline', async ({ skip }) => {
  need('go');
  skip(!canSyncAlways((await versionOf('nats-server')) ?? ''), 'durable JetStream needs nats-server 2.10');
  const out = await mkdtemp(join(tmpdir(), 'stele-interfaces-'));
  undo.add(() => rm(out, { recursive: true, force: true }));
  const flags = ['--quick', '--rows', 'library.watch', '--out', out];
  const { stdout } = await promisify(execFile)(process.execPath, ['--import', 'tsx', MAIN, ...flags]);
  const [cells = [], ...more] = cellsOf(stdout);
  expect([cells[0], more]).toEqual(['library.watch', []]);
  for (const ratio of cells.slice(-3, -1)) expect(Number(ratio)).toBeGreaterThan(0);
});
