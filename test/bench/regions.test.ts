import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { forbidden } from '../../bench/network/apart.ts';
import { arrivalGoalRows, goalRows } from '../../bench/network/regions/goals.ts';
import { pauseOf } from '../../bench/network/regions/pauses.ts';
import type { RegionsReport } from '../../bench/network/regions/report.ts';
import { need } from '../support/programs.ts';
import { undo } from '../support/undo.ts';

const MAIN = join(import.meta.dirname, '../../bench/network/main.ts');
const bench = (...args: string[]) => promisify(execFile)(process.execPath, ['--import', 'tsx', MAIN, ...args]);
const bins = (count: number) => Array.from({ length: count }, () => ({ operations: 1, maxMs: 130 }));

/** Returns the figure and the verdict of the goal that begins with these words. */
function goalOf(words: string, results: Partial<RegionsReport>): string[] | undefined {
  const rows = goalRows({ measuredMs: 60, contenders: [], latencies: [], rates: [], pauses: [], ...results });
  return rows.find(([what]) => what?.startsWith(words))?.slice(2);
}

test('a pause is the slowest write, and has no end if the answers stop for good', () => {
  expect(pauseOf({ seconds: 13, maxMs: 2_100, timeline: bins(129) })).toEqual({ ms: 2_100, hasEnded: true });
  expect(pauseOf({ seconds: 13, maxMs: 130, timeline: bins(10) })).toEqual({ ms: 12_000, hasEnded: false });
});

test('a pause without an end misses the goal however short, and a failed fault leaves no figure', () => {
  const ended = { fault: 'one', contender: 'stele', regions: [null, { ms: 900, hasEnded: true }] };
  const endless = { ...ended, regions: [{ ms: 2_000, hasEnded: false }] };
  expect(goalOf('longest pause', { pauses: [ended] })).toEqual(['0.90 s', 'reached']);
  expect(goalOf('longest pause', { pauses: [ended, endless] })).toEqual(['no end (2.00 s or more)', 'not reached']);
  expect(goalOf('longest pause', { pauses: [ended, { ...ended, regions: [] }] })).toEqual(['not measured', '']);
});

test('round trips are judged by the slowest region, and against a peer by the mean', () => {
  const latencies = [
    { kind: 'create', contender: 'stele', p50Ms: [60, 66, 84] },
    { kind: 'create', contender: 'etcd', p50Ms: [120, 60, 120] },
  ] as const;
  expect(goalOf('a write,', { latencies })).toEqual(['1.40', 'not reached']);
  expect(goalOf('mean write ÷ etcd', { latencies })).toEqual(['0.70 ×', 'reached']);
  expect(goalOf('mean write ÷ jetstream', { latencies })).toEqual(['not measured', '']);
});

test('writes a second are compared with the better peer, and only if both were measured', () => {
  const rates = [
    { contender: 'stele', rounds: [[4, 4, 4]] },
    { contender: 'etcd', rounds: [[2, 1, 1]] },
    { contender: 'jetstream-durable', rounds: [[4, 3, 3]] },
  ];
  expect(goalOf('writes a second', { rates })).toEqual(['1.20 ×', 'not reached']);
  expect(goalOf('writes a second', { rates: rates.slice(0, 2) })).toEqual(['not measured', '']);
});

test('latency under arrivals is compared with JetStream at the same rate', () => {
  const rows = arrivalGoalRows([
    { contender: 'stele', perSecond: 50, rounds: [{ p50Ms: 66, p99Ms: 120 }] },
    { contender: 'jetstream-durable', perSecond: 10, rounds: [{ p50Ms: 1, p99Ms: 1 }] },
    { contender: 'jetstream-durable', perSecond: 50, rounds: [{ p50Ms: 120, p99Ms: 150 }] },
  ]);
  expect(rows.map((row) => row.slice(2).join(' '))).toEqual(['0.55 × reached', '0.80 × not reached']);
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
