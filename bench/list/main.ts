import { Command, Option } from 'commander';
import { wholeNumber } from '../../src/cli/options.ts';
import { createRegisters, type RegisterClient } from '../../src/index.ts';
import { exitOf, startCluster } from '../../test/support/cluster.ts';
import { Undo } from '../../test/support/undo.ts';
import { median } from '../harness/median.ts';
import { onSite, type Site } from '../harness/site.ts';
import { startEtcd } from '../harness/systems/etcd.ts';
import { createEtcdClient } from '../harness/systems/etcd-library.ts';
import { fillStores, MATCHES, measureIndex, nameOf, untilIndexed, VALUE } from './stores.ts';
import { measureWrites } from './writes.ts';

const LISTS = 15;
/** The most operations in a transaction of etcd, and the transactions in flight. */
const PUTS = 128;
const TRANSACTIONS = 16;

const thousands = (text: string) => Math.ceil(wholeNumber(MATCHES, 1e9)(text) / MATCHES) * MATCHES;
const flags = new Command('npm run bench -- list')
  .description('Measures lists beside etcd, and what the index of names costs. Run "npm run build" first.')
  .addOption(
    new Option('--registers <n,n>', 'the sizes of the clusters; etcd gets the first')
      .argParser((text) => text.split(',').map(thousands))
      .default([1_000_000, 10_000_000]),
  )
  .option('--writes <n>', 'the writes in a round; 0 for none', wholeNumber(0, 1e9), 200_000)
  .option('--rounds <n>', 'the rounds of writes', wholeNumber(1, 100), 5)
  .addOption(new Option('--etcd <path>', 'which etcd to start').env('STELE_BENCH_ETCD').default('etcd'))
  .parse()
  .opts<{ registers: number[]; writes: number; rounds: number; etcd: string }>();

/** Lists the names below a token, and returns how many there are. */
type Count = (token: string) => Promise<number>;

process.exitCode = await onSite(undefined, async (site) => {
  const memory: number[] = [];
  for (const [at, size] of flags.registers.entries()) {
    const own = { ...site, undo: new Undo() };
    site.undo.add(() => own.undo.all());
    memory.push(await measureSize(own, size, at === 0 ? await filledEtcd(own, size) : undefined));
    await own.undo.all();
  }
  const further = (flags.registers.at(-1) ?? 0) - (flags.registers[0] ?? 0);
  const grownBytes = (memory.at(-1) ?? 0) - (memory[0] ?? 0);
  if (further > 0) site.tell(`memory for the index: ${(grownBytes / further).toFixed(2)} bytes a further register`);
  if (flags.writes === 0) return;
  const { without, ...others } = await measureWrites(site, flags.writes, flags.rounds);
  site.tell(`writes a second without the index, 1,024 in flight: ${Math.round(median(without))}`);
  for (const [variant, rates] of Object.entries(others)) {
    const ratios = rates.map((rate, round) => rate / (without[round] ?? 0));
    site.tell(`  with it ÷ without, ${variant}: ${median(ratios).toFixed(2)} (${ratios.map((one) => one.toFixed(2))})`);
  }
});

/** Measures the lists of a cluster. Returns the memory of its index, in bytes. */
async function measureSize(site: Site, size: number, etcd: Count | undefined): Promise<number> {
  const cluster = await startCluster();
  site.undo.add(() => cluster.stop());
  await cluster.ready();
  for (const id of cluster.members) cluster.process(id).signal('SIGTERM');
  for (const id of cluster.members) await exitOf(cluster.process(id));
  await fillStores(cluster, size);
  const { memoryBytes, cpuUsEach, diskBytesEach } = await measureIndex(cluster.dataDir('n1'), size);
  site.tell(`${size} registers`);
  site.tell(
    `  index: ${(memoryBytes / 1e6).toFixed(1)} MB of memory; ${cpuUsEach.toFixed(1)} µs and ${diskBytesEach.toFixed(0)} bytes of disk a register`,
  );
  // The other members build theirs in the background.
  for (const id of cluster.members) cluster.start(id);
  await cluster.ready();
  await untilIndexed(cluster.members.map(cluster.dataDir));
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const stele: Count = (token) => countOf(registers, `${token}.>`);
  const tenant = (round: number) => `t${(round * 61) % (size / MATCHES)}`;
  for (const [what, tokenOf, expected] of [
    [`${MATCHES} of them`, tenant, MATCHES],
    ['a pattern without matches', (round: number) => `${tenant(round)}-none`, 0],
  ] as const) {
    const systems = etcd === undefined ? [stele] : [stele, etcd];
    const [ms = 0, etcdMs] = await medianMs(
      systems.map((count) => (round) => count(tokenOf(round))),
      expected,
    );
    const beside = etcdMs === undefined ? '' : `, etcd ${etcdMs.toFixed(1)} ms: ${(ms / etcdMs).toFixed(2)} ×`;
    site.tell(`  ${what}: ${ms.toFixed(1)} ms${beside}`);
  }
  const [pageMs = 0] = await medianMs([() => countOf(registers, '>', 1)], 1);
  site.tell(`  the first page of everything: ${pageMs.toFixed(1)} ms`);
  const startedMs = performance.now();
  if ((await countOf(registers, '>')) !== size) throw new Error('A list of everything had another length.');
  site.tell(`  everything: ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`);
  return memoryBytes;
}

/** Counts the names of a list. It leaves the loop at `most`, so the request is that of a whole list. */
async function countOf(registers: RegisterClient, pattern: string, most?: number): Promise<number> {
  let count = 0;
  for await (const _ of registers.list(pattern)) if (++count === most) break;
  return count;
}

/** Runs lists in turns, and returns the median time of each. */
async function medianMs(lists: readonly ((round: number) => Promise<number>)[], expected: number): Promise<number[]> {
  const times = lists.map((): number[] => []);
  for (let round = 0; round < LISTS; round += 1) {
    for (const [at, list] of lists.entries()) {
      const startedMs = performance.now();
      const count = await list(round);
      times[at]?.push(performance.now() - startedMs);
      if (count !== expected) throw new Error(`A list had ${count} names instead of ${expected}.`);
    }
  }
  return times.map(median);
}

async function filledEtcd(site: Site, size: number): Promise<Count> {
  const { load } = await startEtcd(site, flags.etcd, '');
  const client = await createEtcdClient({ hosts: load.servers });
  site.undo.add(async () => client.close());
  const value = Buffer.from(JSON.stringify(VALUE));
  let next = 0;
  const fill = async () => {
    for (let from = next; from < size && !site.signal.aborted; from = next) {
      next += PUTS;
      const keys = Array.from({ length: Math.min(PUTS, size - from) }, (_, at) => Buffer.from(nameOf(from + at, size)));
      await client.kv.txn({ success: keys.map((key) => ({ request_put: { key, value } })) });
    }
  };
  await Promise.all(Array.from({ length: TRANSACTIONS }, fill));
  return async (token) => (await client.getAll().prefix(`${token}.`).keys()).length;
}
