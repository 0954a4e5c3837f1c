import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { readPage } from '../docs/page.ts';
import { configRow, controlRow, controlsHeader, row } from '../faults/explore/print.ts';
import { temporaryDirectory } from '../support/host.ts';
import * as read from './findings.ts';
import { runStep } from './run-step.ts';
import { hasPassed, runsOf, type Source } from './runs.ts';
import { STEPS, type Step } from './steps.ts';
import { withSummary } from './summary.ts';
import { cellsOf, rowOf, withTable } from './table.ts';

const TABLE = 'test/long/RESULTS.md';
const SUMMARY = 'docs/internals/RELIABILITY.md';
const SOURCE = '00006';
const CHANGED = '00007';
const STEP: Step = { name: 'a', command: '', read: read.tests, isTimed: false, minutes: 3 };
const PASS = 'echo "  Tests  1200 passed (1200)"';
const FAIL = 'echo "  Tests  2 failed | 10 passed (12)"; exit 1';

let directory: string;
beforeEach(async () => {
  directory = await temporaryDirectory();
});

const run = (
  step: Partial<Step>,
  { signal = new AbortController().signal, source = (): Source => ({ tree: SOURCE }) } = {},
) =>
  runStep(
    { ...STEP, ...step },
    { records: directory, logs: join(directory, 'logs'), signal, source, say: () => undefined },
  );
const runs = () => runsOf(directory, STEP);
const cells = (source = SOURCE) => cellsOf(runs(), source);

test.each([
  [{ command: PASS }, 'passed', '1,200 tests', '0'],
  [{ command: FAIL }, 'failed', '12 tests', '2'],
  [{ command: `${PASS}; kill -9 $$` }, 'failed', '1,200 tests', 'unknown'],
  [{ command: 'true' }, 'failed', '', 'unknown'],
  [{ command: 'sleep 600', minutes: 0.001 }, 'did not finish', '', 'unknown'],
])('the step %o has the result "%s"', async (step, result, covered, violations) => {
  await run(step);
  expect(cells()).toEqual([result, covered, '', violations]);
  expect(hasPassed(STEP, runs(), SOURCE)).toBe(result === 'passed');
});

test('an interrupted step did not finish, even if its tool exits with 0', async () => {
  const aborter = new AbortController();
  const running = run(
    { command: `trap 'exit 0' TERM; ${PASS}; touch ${directory}/began; sleep 600 & wait` },
    { signal: aborter.signal },
  );
  await expect.poll(() => existsSync(join(directory, 'began'))).toBe(true);
  aborter.abort();
  await running;
  expect(cells().slice(0, 2)).toEqual(['did not finish', '1,200 tests']);
});

test.each([
  ['true', 'passed', 'two engines'],
  ['false', 'failed', ''],
])('a fixed description is shown only if the step has passed: %s', async (command, ...shown) => {
  const step = { ...STEP, command, read: read.always('two engines') };
  await run(step);
  expect(cellsOf(runs(), SOURCE).slice(0, 2)).toEqual(shown);
});

test('a run that passes does not hide one that failed', async () => {
  for (const command of [FAIL, PASS]) await run({ command });
  expect(cells()[0]).toBe('passed, after 1 that failed');
});

test('a result counts only for the same src/, and for as many minutes as it ran', async () => {
  const timed = { ...STEP, command: 'echo', isTimed: true, read: (output: string) => ({ covered: output.trim() }) };
  await run(timed);
  expect(cells()[1]).toBe('3 min from seed 7: --minutes 3 --seed 7');
  expect(hasPassed(timed, runs(), SOURCE)).toBe(true);
  expect(hasPassed({ ...timed, minutes: 4 }, runs(), SOURCE)).toBe(false);
  expect(hasPassed(timed, runs(), CHANGED)).toBe(false);
  expect(cells(CHANGED)[0]).toBe(`not run; on ${SOURCE}: passed`);
});

test('the table needs no logs, and forgets the runs on an earlier source', async () => {
  await run({ command: FAIL });
  await run({ command: PASS }, { source: () => ({ tree: CHANGED }) });
  rmSync(join(directory, 'logs'), { recursive: true });
  expect(cells(CHANGED)).toEqual(['passed', '1,200 tests', '', '0']);
});

test('seeds that have failed run again on every later source, and fail the step for as long as they fail', async () => {
  const tool = (failing: string) =>
    `sh -c 'echo "1 runs in 1 s: 0 operations"; case "$*" in *"${failing}") echo "VIOLATIONS with seeds 41, 42"; exit 1;; esac' tool`;
  const step = { isTimed: true, read: read.simulation };
  const changed = { source: () => ({ tree: CHANGED }) };
  await run({ ...step, command: tool('--seed 7') });
  await run({ ...step, command: tool('--runs 1 --seed 42') }, changed);
  expect(cells(CHANGED)[0]).toBe('failed');
  await run({ ...step, command: tool('nothing') }, changed);
  expect(runs().at(-1)).toMatchObject({ outcome: 'passed', covered: '3 runs of members', failedSeeds: [41, 42] });
});

test.each([
  ['reports a violation', 'echo "VIOLATIONS with seeds 41"; exit 1'],
  ['only exits with an error', 'exit 1'],
])('a known seed that %s fails the step, and the other seeds still run', async (_, failure) => {
  const tool = (flags: string, then: string) =>
    `sh -c 'echo "1 runs in 1 s: 0 operations"; case "$*" in *"${flags}") ${then};; esac' tool`;
  const step = { isTimed: true, read: read.simulation };
  await run({ ...step, command: tool('--seed 7', 'echo "VIOLATIONS with seeds 41, 42"') });
  await run({ ...step, command: tool('--seed 41', failure) });
  expect(runs().at(-1)).toMatchObject({ outcome: 'failed', covered: '3 runs of members' });
});

test('a figure that was worse or inconclusive stays in its row, whatever passes later', async () => {
  const printing = (...lines: string[]) => ({
    read: read.comparison,
    command: `printf '%s\\n' '${lines.join("' '")}'`,
  });
  await run(printing('Figures compared: 2. Worse or failed: 1.', '- WORSE a: 0.80 x', '- inconclusive b: 0.85 x'));
  await run(printing('Figures compared: 2. Worse or failed: 0.'), { source: () => ({ tree: CHANGED }) });
  expect(cells(CHANGED)[0]).toBe('passed; **unexplained**: WORSE a: 0.80 x; inconclusive b: 0.85 x');
});

test('the seeded bugs among the tests of a step are counted, and a step without any does not pass', async () => {
  const reader = read.testedMistakes(/finds|is caught/);
  const lines = [' ✓ a > the checker finds b 3ms', ' × a > c is caught', ' ✓ a > d', ' ↓ a > the checker finds e'];
  expect(reader([...lines, '  Tests  1 failed | 2 passed | 1 skipped (4)'].join('\n'))).toEqual({
    covered: '3 tests',
    violations: 1,
    mistakes: { caught: 1, planted: 2 },
  });
  await run({ command: PASS, read: reader });
  expect(runs()).toMatchObject([{ outcome: 'failed', tookMinutes: 1 }]);
});

test('an upgrade counts its problems', async () => {
  await run({ command: 'echo "Problems: 2."; exit 1', read: read.upgradeFrom('0.1.0') });
  expect(cells()).toEqual(['failed', 'from 0.1.0 and back, under load', '', '2']);
});

test('the published tables are those of the committed records', () => {
  const [table, summary] = [readPage(TABLE), readPage(SUMMARY)];
  const sources = table.match(/(?<=^\| `\S+` \| )\w+/gm) ?? [];
  const rows = STEPS.map((step, at) => rowOf(step, join(import.meta.dirname, 'records'), sources[at] ?? ''));
  expect(withTable(table, rows)).toBe(table);
  expect(withSummary(summary, rows)).toBe(summary);
});

test('the summary adds up the steps of a tool, shows failures, and leaves out runs on another source', async () => {
  await run({ name: 'torture-a', command: PASS });
  await run({ name: 'torture-b', command: FAIL });
  await run({ name: 'torture-c', command: PASS }, { source: () => ({ tree: CHANGED }) });
  const rows = ['a', 'b', 'c'].map((name) => rowOf({ ...STEP, name: `torture-${name}` }, directory, SOURCE));
  expect(withSummary(readPage(SUMMARY), rows)).toContain('(#torture) | 1 of 3; **1 failed** | 1,212 tests |  |');
});

test('a step with inputs of its own counts for those, and a new test does not hide its failure', async () => {
  await run({ command: FAIL }, { source: () => ({ tree: SOURCE, inputs: 'old' }) });
  const trees = [SOURCE];
  await run({ command: PASS }, { source: () => ({ tree: trees.pop() ?? CHANGED, inputs: 'new' }) });
  expect(cells('new')[0]).toBe('passed, after 1 that failed');
  expect(['new', 'old', SOURCE].map((source) => hasPassed(STEP, runs(), source))).toEqual([true, false, false]);
});

test('a run during which src/ changes does not count', async () => {
  const sources = [SOURCE];
  await run({ command: PASS }, { source: () => ({ tree: sources.pop() ?? CHANGED }) });
  expect(cells()[0]).toBe('not run');
});

test('the page gets one row for each step, also if none has run', () => {
  const page = withTable(
    readPage(TABLE),
    STEPS.map((step) => rowOf(step, directory, SOURCE)),
  );
  expect(page.match(/(?<=^\| `)\S+(?=` \| 00006 \| not run \|)/gm)).toEqual(STEPS.map(({ name }) => name));
});

test('the states, violations and surviving mistakes of a search are counted', () => {
  const clean = { states: 1_500, transitions: 9_000, depth: 7, tookMs: 100, complete: true, violation: undefined };
  const broken = { ...clean, complete: false, violation: { what: 'two values' } as never };
  const output = [
    ...[clean, { ...clean, complete: false }, broken].map((found) => configRow('a world of 3', found)),
    `\n${controlsHeader()}\n`,
    ...[broken, broken, clean].map((found) => controlRow('a mistake', found, 4)),
    '',
    ...[0, 10].map((stuck) => row('planted: a mistake', [20, stuck], '')),
  ].join('\n');
  expect(read.search(output)).toEqual({
    covered: '4,500 states, 1 worlds searched whole, 1 searched in part',
    mistakes: { caught: 3, planted: 5 },
    violations: 1,
  });
});
