import { rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { Command } from 'commander';
import { wholeNumber } from '../src/cli/options.ts';
import { buildRelease, commitIn } from '../test/compatibility/upgrade/release.ts';
import { rollUpgrade } from '../test/compatibility/upgrade/rolling.ts';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

const program = new Command('upgrade')
  .description(
    'Replaces the members of an earlier release by those of this one under load: one at a time up, back, and up again. Clients and commands of both releases write and read all the while. Run npm run build first.',
  )
  .requiredOption('--from <commit>', 'the earlier release')
  .option('--rate <n>', 'how many registers the clients of each release write a second', wholeNumber(1, 10_000), 500)
  .addHelpText(
    'after',
    '\nExit codes:\n  0  every write won, no second passed without one, and every register reads as it was written\n  1  otherwise',
  );

const { from, rate } = program.parse().opts<{ from: string; rate: number }>();
const commit = (await commitIn(from)) ?? program.error(`The history of this folder has no commit ${from}.`);
const folder = await buildRelease(commit);
try {
  const problems = await rollUpgrade({
    from: { name: from, folder },
    to: { name: 'this', folder: ROOT },
    perSecond: rate,
    isWithReturn: true,
    pauseMaxMs: 1_000,
    report: (line) => console.log(line),
  });
  console.log(`Problems: ${problems.length}.`);
  for (const problem of problems) console.log(problem);
  process.exitCode = problems.length === 0 ? 0 : 1;
} finally {
  await rm(folder, { recursive: true });
}
