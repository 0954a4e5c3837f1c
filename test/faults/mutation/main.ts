import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { check, excusesIn, type Mutant } from './checker.ts';
import { HARMLESS } from './harmless.ts';
import { PARTS } from './parts.ts';
import { filesOf, mutatedFiles } from './source-file.ts';
import { type RunOptions, runMutants } from './stryker.ts';

const USAGE = `Changes the code that safety depends on, one operator or statement at a time, and runs its unit tests for each change.
It fails if a change goes unnoticed and test/faults/mutation/harmless.ts gives no reason, or if a reason is no longer needed.

  npm run mutate -- [--workers N] [--fresh] [--cache NAME] [src/node/follow src/node/roles/proposer/proposer.ts ...]

  --workers  how many mutants run at once; one for each processor unless given
  --fresh    also run the mutants whose own code and tests are as in the last run: other code may have changed
  --cache    take results only from earlier runs with this name, such as that of the source`;

const options = {
  workers: { type: 'string', default: `${availableParallelism()}` },
  fresh: { type: 'boolean', default: false },
  cache: { type: 'string', default: 'latest' },
  help: { type: 'boolean', default: false },
} as const;

/** Returns the mutated files among some files and directories; all of them if none is given. */
function filesAmong(wanted: readonly string[]): readonly string[] {
  const all = mutatedFiles();
  const below = (one: string) => {
    const prefix = `${one.replace(/^(\.\/)?(src\/)?|\/$/g, '')}/`;
    const paths = all.filter((path) => `${path}/`.startsWith(prefix));
    if (paths.length === 0) throw new Error(`test/faults/mutation/parts.ts selects nothing of "${one}".`);
    return paths;
  };
  return wanted.length === 0 ? all : [...new Set(wanted.flatMap(below))];
}

function countsOf(mutants: readonly Mutant[]) {
  const { harmless, unexplained } = check(mutants, excusesIn(HARMLESS));
  const count = (outcome: Mutant['outcome']) => mutants.filter((mutant) => mutant.outcome === outcome).length;
  return {
    mutants: mutants.length,
    killed: count('killed'),
    'timed out': count('timed out'),
    harmless: harmless.length,
    unexplained: unexplained.length,
  };
}

/** @returns whether every mutant was noticed or has a reason. */
async function mutate(paths: readonly string[], run: RunOptions): Promise<boolean> {
  const byPart = new Map<string, readonly Mutant[]>();
  for (const [name, part] of Object.entries(PARTS)) {
    const some = filesOf(part).filter((path) => paths.includes(path));
    if (some.length > 0) byPart.set(name, await runMutants(name, some, run));
  }
  const mutants = [...byPart.values()].flat().sort((a, b) => a.path.localeCompare(b.path) || a.line - b.line);
  const excuses = excusesIn(HARMLESS).filter(({ path }) => paths.includes(path));
  const { unexplained, unused } = check(mutants, excuses);
  for (const { path, line, name, outcome, change } of unexplained)
    console.log(`src/${path}:${line} ${name}, ${outcome}: ${change}`);
  for (const { path, name, change } of unused) console.log(`src/${path} ${name}, needs no reason: ${change}`);
  console.table(Object.fromEntries([...byPart.set('all', mutants)].map(([part, some]) => [part, countsOf(some)])));
  return unexplained.length === 0 && unused.length === 0;
}

try {
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const workers = Number(values.workers);
  if (!Number.isInteger(workers) || workers < 1) throw new Error('--workers takes a whole number above 0.');
  if (values.help) console.log(USAGE);
  else
    process.exitCode = (await mutate(filesAmong(positionals), { workers, isFresh: values.fresh, cache: values.cache }))
      ? 0
      : 1;
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
}
