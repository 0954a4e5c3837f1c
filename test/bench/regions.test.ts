import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { forbidden } from '../../bench/network/apart.ts';
import { pauseWords, rateRatio } from '../../bench/network/regions/figures.ts';
import { pauseOf } from '../../bench/network/regions/pauses.ts';
import type { RegionsReport } from '../../bench/network/regions/report.ts';
import { need } from '../support/programs.ts';
import { undo } from '../support/undo.ts';

const MAIN = join(import.meta.dirname, '../../bench/network/main.ts');
const bench = (...args: string[]) => promisify(execFile)(process.execPath, ['--import', 'tsx', MAIN, ...args]);
const bins = (count: number) => Array.from({ length: count }, () => ({ operations: 1, maxMs: 130 }));

test('a pause is the slowest write, and has no end if the answers stop for good', () => {
  expect(pauseOf({ seconds: 13, maxMs: 2_100, timeline: bins(129) })).toEqual({ ms: 2_100, hasEnded: true });
  expect(pauseOf({ seconds: 13, maxMs: 130, timeline: bins(10) })).toEqual({ ms: 12_000, hasEnded: false });
});

test('a pause without an end says so', () => {
  expect(pauseWords({ ms: 900, hasEnded: true })).toBe('0.90 s');
  expect(pauseWords({ ms: 2_000, hasEnded: false })).toBe('no end (2.00 s or more)');
});

test('writes a second are compared over all regions, and only if both systems were measured', () => {
  const rates = [
    { contender: 'stele', rounds: [[4, 4, 4]] },
    { contender: 'etcd', rounds: [[2, 1, 1]] },
  ];
  expect([rateRatio(rates, 'etcd'), rateRatio(rates, 'jetstream-durable')]).toEqual([3, Number.NaN]);
});

test('a part of the other layout is refused', async () => {
  const refusal = {
    code: 2,
    stderr: expect.stringContaining('with --regions, the parts are load, arrivals, lone, pauses'),
  };
  await expect(bench('--regions', '--parts', 'reads')).rejects.toMatchObject(refusal);
});

test('a client in each region gets the right answer to each kind of request, over gateways', async ({ skip }) => {
  need('go', 'ip');
  const why = await forbidden();
  skip(why !== undefined, why);
  const out = await mkdtemp(join(tmpdir(), 'stele-regions-'));
  undo.add(() => rm(out, { recursive: true, force: true }));
  await bench('--regions', '--quick', '--only', 'stele', '--parts', 'lone', '--round-trip', '20', '--out', out);
  const { latencies }: RegionsReport = JSON.parse(await readFile(join(out, 'regions.json'), 'utf8'));
  const counts = Object.fromEntries(latencies.map(({ kind, p50Ms }) => [kind, p50Ms.length]));
  expect(counts).toEqual({ create: 3, lose: 3, read: 3, idempotent: 3 });
  // No write is decided without a second region.
  expect(Math.min(...(latencies[0]?.p50Ms ?? []))).toBeGreaterThanOrEqual(19);
});
