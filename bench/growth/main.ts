import { existsSync } from 'node:fs';
import { Command, Option } from 'commander';
import { buildClient } from '../harness/client-build.ts';
import { machineWords, versionOf } from '../harness/machine.ts';
import { type CommonOptions, commonOptions, extentOf, wholeNumbers, words } from '../harness/options.ts';
import { json, save } from '../harness/save.ts';
import { onSite } from '../harness/site.ts';
import { aside, type Setting } from './clusters.ts';
import { KEEPING, measureKeeping, QUICK_KEEPING } from './keeping.ts';
import { measureRegisters } from './registers.ts';
import { growthMarkdown } from './report/growth-markdown.ts';
import { growthPlots } from './report/growth-plots.ts';
import type { GrowthReport } from './report/growth-report.ts';
import { measureResizing } from './resizing.ts';

const PARTS = ['registers', 'resized', 'keeping'] as const;
const SIZES = [0, 1_000_000, 10_000_000];
const QUICK_SIZES = [0, 20_000];
/** The registers that there are when members change, and the writes that are offered each second. */
const BURDEN = { registers: 100_000, offered: 1_000 };
const QUICK_BURDEN = { registers: 2_000, offered: 100 };

interface Options extends CommonOptions {
  readonly only: readonly (typeof PARTS)[number][];
  readonly registers?: readonly number[];
}

const MORE = `
The parts (--only):
  registers  the same figures with 0, 1 and 10 million registers already written, each on a cluster of its own; and
             what a member then needs of memory and disk, and how soon it serves again after a kill
  resized    three members become five, one by one, and three again, with 100,000 registers and 1,000 writes a second
  keeping    the decisions that a stream of three replicas deletes under --keep 10s, and the most that it can; four minutes

What is compared takes turns, a few seconds each, round after round. Ten million registers take some gigabytes of disk, and as
long to write as it takes: --registers 0,1000000 is enough to see which way it goes.

Examples:
  npm run build && npm run bench -- growth
  npm run bench -- growth --quick
  npm run bench -- growth --only resized --nats-server newer/nats-server

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

type Measure = (setting: Setting, report: GrowthReport, sizes: readonly number[]) => Promise<void>;

const measure: Record<(typeof PARTS)[number], Measure> = {
  registers: async (setting, report, sizes) => {
    report.registers = await aside(setting, (own) => measureRegisters(own, sizes));
  },
  resized: async (setting, report) => {
    report.resized = await aside(setting, (own) => measureResizing(own, options.quick ? QUICK_BURDEN : BURDEN));
  },
  keeping: async (setting, report) => {
    report.keeping = await measureKeeping(setting, options.quick ? QUICK_KEEPING : KEEPING);
  },
};

const program = new Command('npm run bench -- growth')
  .description('Measures stele as it grows; saves tables, plots and raw figures.')
  .addOption(new Option('--only <parts>', `some of ${PARTS.join(', ')}`).argParser(words(PARTS)).default(PARTS, 'all'))
  .addOption(
    new Option('--registers <list>', 'how many are written already (default: 0,1000000,10000000)').argParser(
      wholeNumbers(0),
    ),
  )
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of commonOptions('growth')) program.addOption(option);

const options = program.parse().opts<Options>();
process.exitCode = await onSite(options.work, async (site) => {
  const { stele, natsServer, out, only } = options;
  const version = await versionOf(natsServer);
  if (version === undefined) throw new Error(`There is no nats-server at ${natsServer}: give --nats-server.`);
  if (!existsSync(stele)) throw new Error(`There is no ${stele}: run npm run build first.`);
  const { client } = await buildClient(site.tell);
  const extent = extentOf(options);
  const startedAt = new Date().toISOString();
  const report: GrowthReport = { startedAt, machine: machineWords(), extent, natsServer: version };
  const setting: Setting = { site, client, extent, stele, natsServer };
  const sizes = options.registers ?? (options.quick ? QUICK_SIZES : SIZES);
  const failures: string[] = [];
  for (const part of PARTS.filter((one) => only.includes(one))) {
    try {
      await measure[part](setting, report, sizes);
    } catch (error) {
      site.signal.throwIfAborted();
      failures.push(`${part}: ${error instanceof Error ? error.message : error}`);
      site.tell(`FAILED ${failures.at(-1)}`);
    }
    // Saves the figures so far, in case the next part fails.
    await save(out, { ...growthPlots(report), 'growth.md': growthMarkdown(report), 'growth.json': json(report) });
  }
  site.tell(`\n${growthMarkdown(report)}\nSaved in ${out}`);
  const cells = report.registers?.cells ?? [];
  if (cells.some(({ failure }) => failure !== undefined)) failures.push('Some figures are missing: see above, Failed.');
  if (failures.length > 0) throw new Error(failures.join('\n'));
});
