import { Command, Option } from 'commander';
import { installTool } from '../../scripts/tools.ts';
import { gather, type SystemId } from '../harness/gather.ts';
import { machineWords } from '../harness/machine.ts';
import { median } from '../harness/median.ts';
import { type CommonOptions, commonOptions, etcdOption, wholeNumbers, words } from '../harness/options.ts';
import { figure, table } from '../harness/report/markdown.ts';
import { json, save } from '../harness/save.ts';
import { inNewSite, onSite } from '../harness/site.ts';
import { DEFAULT_LEASE_MS, type Extent, type Figures, measure } from './measure.ts';

const SYSTEMS = ['stele', 'etcd'];

const MORE = `
Two processes campaign for one office, with the recipe lead or with the election of etcd3, against three members. The leader
resigns, gets kill -9, or is frozen. Then, with a lease of 15 s, the member that leads the writes gets kill -9, and so does the
NATS server of the leader.

bench/peers/README.md says how to get etcd.

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- lead')
  .description('Measures changes of leader, beside the election of etcd3 with the same lease.')
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .option('--lease <seconds>', 'from 2 to 60 (default: 5; quick: 2)', (text) => wholeNumbers(2)(text)[0])
  .addOption(new Option('--only <systems>', 'stele, etcd or both').argParser(words(SYSTEMS)).default(SYSTEMS, 'both'))
  .addOption(etcdOption());
for (const option of commonOptions('lead'))
  if (!['--in-flight', '--seconds'].includes(option.long ?? '')) program.addOption(option);

const options = program.parse().opts<CommonOptions & { lease?: number; only: SystemId[]; etcd: string }>();
const { quick, lease = quick ? 2 : 5, rounds = quick ? 1 : 3 } = options;
if (lease > 60) program.error('The longest lease is 60 seconds.');
const extent: Extent = { leaseMs: lease * 1_000, rounds };

process.exitCode = await onSite(options.work, async (site) => {
  const all: Figures[] = [];
  const missing: string[] = [];
  for (const id of options.only) {
    await inNewSite(site, async (own) => {
      const gathered = await gather(own, [id], { ...options, speaksEtcd: true });
      missing.push(...gathered.missing);
      for (const system of gathered.contenders) {
        if (id === 'etcd') await installTool('etcd3');
        all.push(await measure(own, system, extent));
      }
    });
  }
  const machine = machineWords();
  const about = `${machine}. Times are in milliseconds: the median, and the range.`;
  const report = `${[tableOf(all), about, ...missing].join('\n\n')}\n`;
  await save(options.out, { 'lead.md': report, 'lead.json': json({ machine, ...extent, all, missing }) });
  site.tell(`\n${report}`);
});

function tableOf(all: readonly Figures[]): string {
  const spread = (times: readonly number[]) =>
    `${figure(median(times))} (${figure(Math.min(...times))}–${figure(Math.max(...times))})`;
  const steady = `with a lease of ${DEFAULT_LEASE_MS / 1_000} s`;
  const rows: [string, (figures: Figures) => unknown][] = [
    ["from a resignation to the successor's work", ({ resignMs }) => spread(resignMs)],
    ['from `kill -9` of the leader', ({ killMs }) => spread(killMs)],
    ['from a freeze of the leader', ({ freezeMs }) => spread(freezeMs)],
    ['writes during one lease of a term', ({ writes }) => writes],
    [`changes of leader when a member dies, ${steady}`, ({ changesByMember }) => changesByMember],
    ['the same when a NATS server dies', ({ changesByNats }) => changesByNats ?? ''],
  ];
  return table(
    [`a lease of ${lease} s; lower is better`, ...all.map(({ label }) => label)],
    rows.map(([name, cellOf]) => [name, ...all.map((figures) => String(cellOf(figures)))]),
  );
}
