import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { urlOfTool } from '../../../scripts/tools.ts';
import type { Mutant } from './checker.ts';
import { oneLine, type Position, selectedIn } from './source-file.ts';

export interface RunOptions {
  readonly workers: number;
  /** Whether to run the mutants again whose code and tests have not changed. */
  readonly isFresh: boolean;
  /** Only runs with the same name share their results. */
  readonly cache: string;
}

/** The fields of Stryker's results that are read here. That package is not there when the types are checked. */
interface Result {
  readonly fileName: string;
  readonly location: { readonly start: Position; readonly end: Position };
  readonly replacement: string;
  readonly status: string;
  readonly statusReason?: string;
}

/** Holds the results of earlier runs. */
const DIRECTORY = 'node_modules/.cache/mutation';

/** Runs the mutants of some files of one part. The paths are below `src/`. */
export async function runMutants(part: string, paths: readonly string[], options: RunOptions): Promise<Mutant[]> {
  const selected = paths.flatMap((path) => selectedIn(path).map((declaration) => ({ path, ...declaration })));
  const incrementalFile = `${DIRECTORY}/${options.cache}/${part}.json`;
  forgetStaticSurvivors(incrementalFile);
  process.env.MUTATED_PART = part;
  const { Stryker } = await import(await urlOfTool('stryker', '@stryker-mutator/core'));
  const results: Result[] = await new Stryker({
    mutate: selected.map(({ path, start, end }) => `src/${path}:${placeOf(start)}-${placeOf(end)}`),
    plugins: [await urlOfTool('stryker', '@stryker-mutator/vitest-runner'), './test/faults/mutation/ignorer.mjs'],
    ignorers: ['without-effect'],
    testRunner: 'vitest',
    vitest: { configFile: 'test/faults/mutation/vitest.config.ts' },
    coverageAnalysis: 'perTest',
    ignorePatterns: ['/*', '!/src', '!/test', '!/package.json'],
    disableTypeChecks: false,
    tempDirName: `.stryker/${part}`,
    cleanTempDir: 'always',
    incremental: true,
    incrementalFile,
    force: options.isFresh,
    concurrency: options.workers,
    // The last resort: `runner.ts` ends the tests that wait or loop for ever.
    timeoutMS: 30_000,
    reporters: ['progress'],
  }).runMutationTest();
  return results.flatMap(({ fileName, location, replacement, status, statusReason }) => {
    const isAround = (one: (typeof selected)[number]) =>
      fileName.endsWith(`/src/${one.path}`) && !isBefore(location.start, one.start) && !isBefore(one.end, location.end);
    const around = selected.find(isAround);
    // The results also have what earlier runs found elsewhere.
    if (around === undefined || status === 'Ignored') return [];
    const { path, name } = around;
    const change = `${oneLine(codeAt(fileName, location))} ⟶ ${oneLine(replacement)}`;
    return [{ path, name, line: location.start.line, change, outcome: outcomeOf(status, statusReason) }];
  });
}

/** No single test covers code that runs while its module loads, so Stryker would not try a new test on its mutants. */
function forgetStaticSurvivors(file: string): void {
  if (!existsSync(file)) return;
  const report: { files: Record<string, { mutants: { static?: boolean; status: string }[] }> } = JSON.parse(
    readFileSync(file, 'utf8'),
  );
  for (const one of Object.values(report.files))
    one.mutants = one.mutants.filter(
      (mutant) => mutant.status !== 'NoCoverage' && (!mutant.static || mutant.status === 'Killed'),
    );
  writeFileSync(file, JSON.stringify(report));
}

function outcomeOf(status: string, reason = ''): Mutant['outcome'] {
  if (status === 'Timeout' || (status === 'Killed' && reason.includes('Test timed out'))) return 'timed out';
  // An error outside the tests, such as an unhandled rejection, fails a run of Vitest too.
  if (status === 'Killed' || (status === 'RuntimeError' && reason.includes('outside of a test run'))) return 'killed';
  return status === 'NoCoverage' ? 'not covered' : 'survived';
}

/** The columns of a range start at 0. */
function placeOf({ line, column }: Position): string {
  return `${line}:${column - 1}`;
}

function isBefore(a: Position, b: Position): boolean {
  return a.line < b.line || (a.line === b.line && a.column < b.column);
}

function codeAt(fileName: string, { start, end }: Result['location']): string {
  const lines = readFileSync(fileName, 'utf8')
    .split('\n')
    .slice(start.line - 1, end.line);
  const last = lines.pop() ?? '';
  return [...lines, last.slice(0, end.column - 1)].join('\n').slice(start.column - 1);
}
