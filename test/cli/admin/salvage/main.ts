import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import type { salvageMembers } from '../../../../src/cli/admin/recovery/salvage.ts';
import { makeHistory, SEEDS_PER_HISTORY } from './history.ts';
import { trial } from './trial.ts';

const USAGE = `Runs the seeded trials of the salvage, and counts how often it reports doubt although it has lost nothing.

  node --import tsx test/cli/admin/salvage/main.ts [--first 1] [--histories 20] [--trials 100] [--src DIRECTORY]

  --src  the sources or the build of another release, to judge in place of this code`;

const { values } = parseArgs({
  options: {
    first: { type: 'string', default: '1' },
    histories: { type: 'string', default: '20' },
    trials: { type: 'string', default: '100' },
    src: { type: 'string', default: join(import.meta.dirname, '../../../../src') },
    help: { type: 'boolean', default: false },
  },
});

async function run(): Promise<void> {
  const path = pathToFileURL(resolve(values.src, 'admin/recovery/salvage.js'));
  const checked: { salvageMembers: typeof salvageMembers } = await import(path.href);
  const counts = { trials: 0, failed: 0, 'of a majority, and whole': 0, 'with doubt': 0, 'with names': 0, names: 0 };
  for (let at = 0; at < Number(values.histories); at += 1) {
    const history = Number(values.first) + at;
    const directory = await mkdtemp(join(tmpdir(), 'stele-salvage-'));
    const stopped = await makeHistory(directory, history);
    for (let number = 1; number <= Number(values.trials); number += 1) {
      const seed = SEEDS_PER_HISTORY * history + number;
      const { violations, ofMajority } = await trial(stopped, seed, checked.salvageMembers);
      for (const violation of violations) console.log(`history ${history}, trial ${number}: ${violation}`);
      counts.trials += 1;
      counts.failed += Number(violations.length > 0);
      if (!ofMajority?.isWhole) continue;
      const { isNone, doubt } = ofMajority.made.loss;
      counts['of a majority, and whole'] += 1;
      counts['with doubt'] += Number(!isNone);
      counts['with names'] += Number(doubt.names.length > 0);
      counts.names += doubt.names.length;
    }
    await rm(directory, { recursive: true });
  }
  console.table(counts);
  process.exitCode = counts.failed === 0 ? 0 : 1;
}

if (values.help) console.log(USAGE);
else await run();
