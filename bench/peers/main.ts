import { Command } from 'commander';
import { buildClient } from '../harness/client-build.ts';
import { gather, SYSTEMS } from '../harness/gather.ts';
import {
  compareLargeLoads,
  KEYS,
  type LargeOptions,
  QUICK_KEYS,
  VALUE_BYTES,
  valueBytesOption,
} from '../harness/large-loads.ts';
import { commonOptions, extentOf, one, systemOptions, wholeNumbers } from '../harness/options.ts';
import { inNewSite, onSite, type Site } from '../harness/site.ts';
import { comparePeers, type Options, PARTS } from './compare.ts';

const MORE = `
It starts three members of stele over three NATS servers, and beside them three servers of each peer that it finds, on
loopback and in a directory of its own. One client, written in Go, keeps so many requests in flight, against each
system in turn, a few seconds at a time, round after round: what slows the machine down meets all of them. Whoever has
no turn idles; the report says what that costs. Where one answer is wrong or missing there is no figure, and exit code 1.

The parts random-reads and values measure large stores and large values, with 64 requests in flight unless --in-flight is
given. Each of their loads gets new servers. They take some gigabytes of disk, and minutes to fill the larger store.

A figure alone says more of the machine than of the system: read the ratios. Close what else is running.

Which peers: Debian has them as packages (nats-server, etcd-server; golang-go and golang-etcd-server-dev to
build the client). bench/peers/README.md says how to get newer versions without installing them.

Examples:
  npm run build && npm run bench -- peers
  npm run bench -- peers --quick --only stele,etcd
  npm run bench -- peers --only stele,jetstream-durable --parts cold,creates
  npm run bench -- peers --only stele,before --before old/dist/cli/main.js --parts random-reads --keys 200000
  npm run bench -- peers --nats-server newer/nats-server --etcd newer/etcd --work /mnt/disk

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- peers')
  .description('Measures stele side by side with JetStream KV and etcd, and saves tables, plots and raw figures.')
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of [...systemOptions(SYSTEMS, [...PARTS, 'random-reads', 'values']), ...commonOptions('peers')])
  program.addOption(option);
program
  .option(
    '--keys <list>',
    `random-reads: the keys in a store (default: ${KEYS}; quick: ${QUICK_KEYS})`,
    wholeNumbers(1),
  )
  .option('--read-bytes <n>', 'random-reads: the size of their values (default: 64)', one)
  .addOption(valueBytesOption(VALUE_BYTES));

const options = program.parse().opts<Options & LargeOptions>();
process.exitCode = await onSite(options.work, async (site) => {
  const built = await buildClient(site.tell, options.only.includes('etcd'));
  if (PARTS.some((part) => options.parts.includes(part)))
    await inNewSite(site, (own) => comparePeers(own, built, options));
  const start = (own: Site) => gather(own, options.only, { ...options, ...built });
  await compareLargeLoads(site, { client: built.client, extent: extentOf(options), start }, options);
});
