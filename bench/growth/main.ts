import { existsSync } from 'node:fs';
import { Command, Option } from 'commander';
import { wholeNumber } from '../../src/cli/options.ts';
import { buildClient } from '../harness/client-build.ts';
import { machineWords, versionOf } from '../harness/machine.ts';
import { type CommonOptions, commonOptions, extentOf, programPath, wholeNumbers, words } from '../harness/options.ts';
import { json, save } from '../harness/save.ts';
import { onSite } from '../harness/site.ts';
import { measureAge, measureStaying } from './age.ts';
import { aside, type Setting } from './clusters.ts';
import { measureLaggard, measureReturn } from './epochs.ts';
import { measureFailover } from './failover.ts';
import { KEEPING, measureKeeping, QUICK_KEEPING } from './keeping.ts';
import { measureObservers } from './observers.ts';
import { measureRegisters } from './registers.ts';
import { measureReplacement } from './replacement.ts';
import { growthMarkdown } from './report/growth-markdown.ts';
import { growthPlots } from './report/growth-plots.ts';
import type { GrowthReport } from './report/growth-report.ts';
import { measureResizing } from './resizing.ts';
import { measureErasing, measureRules } from './retiring.ts';
import { measureMembers, measureValues, measureWriters } from './shapes.ts';
import type { Burden } from './steady-load.ts';
import { measureVerifying } from './verifying.ts';
import { measureWindow } from './window.ts';

const PARTS = [
  'registers',
  'members',
  'observers',
  'values',
  'failover',
  'replaced',
  'resized',
  'returning',
  'laggard',
  'verify',
  'writers',
  'window',
  'erasing',
  'rules',
  'age',
  'staying',
  'keeping',
] as const;
const SIZES = [0, 1_000_000, 10_000_000];
const QUICK_SIZES = [0, 20_000];
/** The registers that there are when members change, and the writes that are offered each second. */
const CHANGED: Record<'replaced' | 'resized', Burden> = {
  replaced: { registers: 1_000_000, offered: 1_000 },
  resized: { registers: 100_000, offered: 1_000 },
};
const QUICK_CHANGED: typeof CHANGED = {
  replaced: { registers: 5_000, offered: 100 },
  resized: { registers: 2_000, offered: 100 },
};
const LAGGARD_BYTES = 1_000_000_000;
const QUICK_LAGGARD_BYTES = 20_000_000;
/** The registers in the window, those that a rule erases, and the rules. */
const RETIRING = { window: 1_000_000, erasing: 150_000, rules: 100_000 };
const QUICK_RETIRING = { window: 10_000, erasing: 20_000, rules: 2_000 };
/** The moves of a mark in the old cluster, the MiB that stay, and the seconds for which each is measured. */
const YEARS = { moves: 86_400, listSeconds: 15, stayingMib: [39, 390], readSeconds: 30 };
const QUICK_YEARS = { moves: 2_000, listSeconds: 3, stayingMib: [1, 10], readSeconds: 5 };

interface Options extends CommonOptions {
  readonly only: readonly (typeof PARTS)[number][];
  readonly registers?: readonly number[];
  readonly tryTimeout?: number;
  readonly before?: string;
  readonly window?: number;
  readonly moves?: number;
  readonly stream: boolean;
}

const MORE = `
The parts (--only):
  registers  the same figures with 0, 1 and 10 million registers already written, each on a cluster of its own; and
             what a member then needs of memory and disk, and how soon it serves again after a kill
  members    3 members and 5
  observers  3 members alone, and with an observer each
  values     64 B, 1 KiB and 16 KiB
  failover   one of three members killed under load, and started again
  replaced   a member loses its disk, and a new store takes its place, with a million registers and 1,000 writes a second
  resized    three members become five, one by one, and three again, under the same load
  returning  a member with a million registers restarts, and returns after a change of members
  laggard    the members change while one of five is 1 GB behind; takes 5 GB of disk, and more with --before
  verify     stele members verify with a million registers and 1,000 writes a second, beside a backup of one member
  writers    1,000 writers at once on one register, and each on its own
  window     ten million writes through a window of one million: what a member and the stream need at the end
  erasing    writes while the stores erase 150,000 retired registers
  rules      writes with 100,000 rules of retirement
  age        lists, stele retired and starts after 86,400 moves of a mark, beside the same after 100
  staying    the bytes that a member reads under --keep 10s, beside 39 MiB that stay and beside 390 MiB; Linux only
  keeping    the decisions that a stream of three replicas deletes under --keep 10s, and the most that it can; four minutes

What is compared takes turns, a few seconds each, round after round. Ten million registers take some gigabytes of disk, and as
long to write as it takes: --registers 0,1000000 is enough to see which way it goes.

Examples:
  npm run build && npm run bench -- growth
  npm run bench -- growth --quick
  npm run bench -- growth --only failover,writers --nats-server newer/nats-server

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

type Measure = (setting: Setting, report: GrowthReport, sizes: readonly number[]) => Promise<void>;

const measure: Record<(typeof PARTS)[number], Measure> = {
  registers: async (setting, report, sizes) => {
    report.registers = await aside(setting, (own) => measureRegisters(own, sizes));
  },
  members: async (setting, report) => {
    report.members = await aside(setting, measureMembers);
  },
  observers: async (setting, report) => {
    report.observers = await aside(setting, measureObservers);
  },
  values: async (setting, report) => {
    report.values = await aside(setting, measureValues);
  },
  failover: async (setting, report) => {
    const [ofThis, ofBefore] = await eachBuild(setting, (own) => measureFailover(own, options.tryTimeout));
    report.failover = ofThis;
    report.failoverBefore = ofBefore;
  },
  replaced: async (setting, report) => {
    const { replaced } = options.quick ? QUICK_CHANGED : CHANGED;
    report.replaced = await aside(setting, (own) => measureReplacement(own, replaced));
  },
  resized: async (setting, report) => {
    const { resized } = options.quick ? QUICK_CHANGED : CHANGED;
    report.resized = await aside(setting, (own) => measureResizing(own, resized));
  },
  returning: async (setting, report) => {
    const { registers } = (options.quick ? QUICK_CHANGED : CHANGED).replaced;
    report.returning = await eachBuild(setting, (own, build) => measureReturn(own, build, registers));
  },
  laggard: async (setting, report) => {
    const bytes = options.quick ? QUICK_LAGGARD_BYTES : LAGGARD_BYTES;
    report.laggard = await eachBuild(setting, (own, build) => measureLaggard(own, build, bytes));
  },
  verify: async (setting, report) => {
    const { replaced } = options.quick ? QUICK_CHANGED : CHANGED;
    report.verify = await aside(setting, (own) => measureVerifying(own, replaced));
  },
  writers: async (setting, report) => {
    report.writers = await aside(setting, measureWriters);
  },
  window: async (setting, report) => {
    report.window = await aside(setting, (own) =>
      measureWindow(own, options.window ?? retiring.window, options.stream),
    );
  },
  erasing: async (setting, report) => {
    report.erasing = await aside(setting, (own) => measureErasing(own, retiring.erasing));
  },
  rules: async (setting, report) => {
    report.rules = await aside(setting, (own) => measureRules(own, retiring.rules));
  },
  age: async (setting, report) => {
    report.age = await aside(setting, (own) => measureAge(own, options.moves ?? years.moves, years.listSeconds));
  },
  staying: async (setting, report) => {
    const sizes = years.stayingMib.map((mib) => mib * 2 ** 20);
    report.staying = await aside(setting, (own) => measureStaying(own, sizes, years.readSeconds));
  },
  keeping: async (setting, report) => {
    report.keeping = await measureKeeping(setting, options.quick ? QUICK_KEEPING : KEEPING);
  },
};

/** Measures this build, and then the one that `--before` names. */
async function eachBuild<T>(setting: Setting, part: (setting: Setting, build: string) => Promise<T>): Promise<T[]> {
  const results = [await aside(setting, (own) => part(own, 'this'))];
  const { before } = options;
  if (before !== undefined) results.push(await aside({ ...setting, stele: before }, (own) => part(own, 'before')));
  return results;
}

const program = new Command('npm run bench -- growth')
  .description('Measures stele as it grows, and when a member is down; saves tables, plots and raw figures.')
  .addOption(new Option('--only <parts>', `some of ${PARTS.join(', ')}`).argParser(words(PARTS)).default(PARTS, 'all'))
  .addOption(
    new Option('--registers <list>', 'how many are written already (default: 0,1000000,10000000)').argParser(
      wholeNumbers(0),
    ),
  )
  .addOption(
    new Option(
      '--try-timeout <seconds>',
      'failover: after how long a request is repeated (default: as in the library)',
    ).argParser(Number),
  )
  .addOption(
    new Option('--before <main.js>', 'failover, returning, laggard: an earlier build to measure too').argParser(
      programPath,
    ),
  )
  .option('--window <n>', 'window: how many registers it holds (default: 1000000)', wholeNumber(10_000, 1e8))
  .option('--moves <n>', 'age: how often the mark has moved (default: 86400)', wholeNumber(101, 1e7))
  .option('--no-stream', 'window: without a stream of decisions')
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of commonOptions('growth')) program.addOption(option);

const options = program.parse().opts<Options>();
const retiring = options.quick ? QUICK_RETIRING : RETIRING;
const years = options.quick ? QUICK_YEARS : YEARS;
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
  const parts = [report.registers, report.members, report.observers, report.values, report.writers, report.rules];
  const cells = parts.flatMap((part) => part?.cells ?? []);
  if (cells.some(({ failure }) => failure !== undefined)) failures.push('Some figures are missing: see above, Failed.');
  if (failures.length > 0) throw new Error(failures.join('\n'));
});
