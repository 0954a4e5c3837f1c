import { fileURLToPath } from 'node:url';
import { Command, Option } from 'commander';
import { installTool } from '../../scripts/tools.ts';
import type { LoadClient } from '../harness/client.ts';
import { gather, type SystemId } from '../harness/gather.ts';
import { machineWords } from '../harness/machine.ts';
import { median } from '../harness/median.ts';
import { type CommonOptions, commonOptions, etcdOption, extentOf, words } from '../harness/options.ts';
import { figure, table } from '../harness/report/markdown.ts';
import { json, save } from '../harness/save.ts';
import { onSite } from '../harness/site.ts';
import { type Cell, takeTurns } from '../harness/turns.ts';
import { throughLibrary } from '../service/contenders.ts';
import { handOver } from './handovers.ts';

const SYSTEMS = ['stele', 'jetstream-durable', 'etcd'];
const FULL = { inFlight: [256], warmupSeconds: 2 };
const WARM_SECONDS = 4;
const HANDOVERS = { full: 200, quick: 10 };
const LOAD: LoadClient = [
  process.execPath,
  '--import',
  import.meta.resolve('tsx'),
  fileURLToPath(new URL('./load.ts', import.meta.url)),
];

const MORE = `
One Node process takes and releases 256 locks at once, again and again: with withLock, with a put and a delete of a JetStream KV
that syncs every write, and with a transaction and a delete of etcd. They take turns. Then two processes pass one lock to and
fro: with withLock, and with the lock of etcd3, whose waiter watches the key.

bench/peers/README.md says how to get the servers.

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- locks')
  .description('Measures withLock, beside JetStream KV and etcd.')
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .addOption(
    new Option('--only <systems>', `some of ${SYSTEMS.join(', ')}`).argParser(words(SYSTEMS)).default(SYSTEMS, 'all'),
  )
  .addOption(etcdOption());
for (const option of commonOptions('locks', FULL)) if (option.long !== '--in-flight') program.addOption(option);

const options = program.parse().opts<CommonOptions & { only: SystemId[]; etcd: string }>();
const extent = extentOf({ ...options, inFlight: FULL.inFlight }, FULL);

process.exitCode = await onSite(options.work, async (site) => {
  const { contenders: started, missing } = await gather(site, options.only, { ...options, speaksEtcd: true });
  const contenders = started.map((contender) => throughLibrary(contender, options, 1));
  if (contenders.some(({ id }) => id === 'etcd')) await installTool('etcd3');
  const warmth = { warmSeconds: options.quick ? 0 : WARM_SECONDS, isWarm: true };
  const cells = await takeTurns({
    site,
    client: LOAD,
    contenders,
    everyone: contenders,
    operation: 'create',
    ...extent,
    ...warmth,
  });
  const handoversMs: Record<string, number[]> = {};
  for (const { id, load } of contenders.filter((contender) => contender.id !== 'jetstream-durable')) {
    handoversMs[id] = await handOver(site, load, HANDOVERS[options.quick ? 'quick' : 'full']);
  }
  const row = (title: string, valuesOf: (id: string) => number[] | undefined) => [
    title,
    ...contenders.map(({ id }) => spreadOf(valuesOf(id) ?? [])),
  ];
  const rows = [
    row('take and release 256 locks, a second', (id) => ratesOf(cells, id)),
    row('hand one lock from process to process, ms', (id) => handoversMs[id]),
  ];
  const machine = machineWords();
  const about = `${machine}. Figures are the median, and the range.`;
  const report = `${[table(['work', ...contenders.map(({ label }) => label)], rows), about, ...missing].join('\n\n')}\n`;
  await save(options.out, { 'locks.md': report, 'locks.json': json({ machine, extent, cells, handoversMs, missing }) });
  site.tell(`\n${report}`);
  if (cells.some(({ failure }) => failure !== undefined)) throw new Error('Some figures are missing: see above.');
});

function ratesOf(cells: readonly Cell[], id: string): number[] | undefined {
  return cells.find(({ contender }) => contender === id)?.turns.map((turn) => turn.figure.perSecond);
}

function spreadOf(values: readonly number[]): string {
  if (values.length === 0) return '';
  return `${figure(median(values))} (${figure(Math.min(...values))}–${figure(Math.max(...values))})`;
}
