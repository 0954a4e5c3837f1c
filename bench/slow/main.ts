import { Command, Option } from 'commander';
import type { SystemId } from '../harness/gather.ts';
import { machineWords } from '../harness/machine.ts';
import { beforeOption, commonOptions, etcdOption, words } from '../harness/options.ts';
import { json, save } from '../harness/save.ts';
import { onSite } from '../harness/site.ts';
import { FULL, type RunOptions, runOf, withBefore } from '../release/parts/run.ts';
import { COLUMNS_WITH_BEFORE, isFinished, SYSTEMS } from '../release/results.ts';
import { tableOf } from '../release/tables.ts';
import { measureSlow } from './measure.ts';
import { linesOf, ROWS } from './rows.ts';

const NAMES = Object.keys(ROWS);
const IDS = Object.keys(COLUMNS_WITH_BEFORE);

const MORE = `
The rows:
${NAMES.map((name) => `  ${name.padEnd(10)} ${ROWS[name]?.title}`).join('\n')}

A row with slow syncs has 20 writes a second through each system's library, unless its callers wait, and needs strace.
The rows "twice" and "endless" send plain requests at twice the capacity of a system, the rows "thrice" at three times,
and the rows "calls" at twice through its library. docs/PERFORMANCE.md explains the
figures, and bench/peers/README.md says how to get the servers.

Examples:
  npm run build && npm run bench -- slow --nats-server newer/nats-server --etcd newer/etcd
  npm run bench -- slow --only stele --rows all-450,twice-64

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- slow')
  .description('Measures writes with slow disks and under overload, beside JetStream KV and etcd.')
  .addOption(new Option('--rows <list>', 'some of the rows below').argParser(words(NAMES)).default(NAMES, 'all'))
  .option('--only <systems>', `some of ${IDS.join(', ')} (default: all)`, words(IDS))
  .addOption(beforeOption('too'))
  .addOption(etcdOption())
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of commonOptions('slow', FULL)) if (option.long !== '--in-flight') program.addOption(option);

const options = program.parse().opts<RunOptions & { rows: string[]; only?: SystemId[] }>();
process.exitCode = await onSite(options.work, async (site) => {
  const systems = options.only ?? withBefore(options, SYSTEMS);
  const rows = pick(ROWS, options.rows);
  const run = await runOf(site, options, systems);
  const figures = await measureSlow(run, rows, systems);
  const machine = machineWords();
  const report = `${tableOf(['', linesOf(rows)], figures, pick(COLUMNS_WITH_BEFORE, systems))}\n\n${machine}.\n`;
  await save(options.out, { 'slow.md': report, 'slow.json': json({ machine, extent: run.extent, figures }) });
  site.tell(`\n${report}\nSaved in ${options.out}`);
  if (!isFinished({ figures })) throw new Error('Some figures are missing: see above, FAILED.');
});

function pick<T>(all: Record<string, T>, names: readonly string[]): Record<string, T> {
  return Object.fromEntries(Object.entries(all).filter(([name]) => names.includes(name)));
}
