import { Command } from 'commander';
import { commonOptions, etcdOption, words } from '../harness/options.ts';
import { onSite } from '../harness/site.ts';
import { compareCells, FULL, type Options, SYSTEMS } from './compare.ts';

const MORE = `
One Node process calls stele's Cell, a JetStream KV that syncs every write, and etcd through etcd3. They take turns:
  swap     256 callers each call compareAndSet on a cell of their own, beside update of KV and a transaction of etcd
  counter  48 callers on three connections add to one counter: with update, beside a loop that reads and then compares
  get      256 callers read cells that do not change. A get of KV may be stale
Where one answer is wrong or missing there is no figure, and exit code 1.

Examples:
  npm run build && npm run bench -- cells
  npm run bench -- cells --quick --only stele,etcd

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- cells')
  .description('Measures values that change, in stele, JetStream KV and etcd.')
  .option('--only <systems>', `some of ${SYSTEMS.join(', ')}`, words(SYSTEMS), [...SYSTEMS])
  .addOption(etcdOption())
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
// Each row has its own number of callers.
for (const option of commonOptions('cells', FULL)) if (option.name() !== 'in-flight') program.addOption(option);

const options = program.parse().opts<Options>();
process.exitCode = await onSite(options.work, (site) => compareCells(site, options));
