import { Command, Option } from 'commander';
import { commonOptions, positiveNumbers, systemOptions } from '../harness/options.ts';
import { onSite } from '../harness/site.ts';
import { SYSTEMS } from '../service/contenders.ts';
import { isApart, runApart } from './apart.ts';
import { compareOverNetwork, FULL, type Options, PARTS } from './compare.ts';

const ROUND_TRIPS_MS = [0.5, 2.5, 30];
const MORE = `
It lays a network of four hosts. Three of them have a NATS server and a member of stele each, a server of a JetStream KV that
syncs every write, and a member of etcd. On the fourth are the clients: the one of bench:peers, and then the service of
bench:service with as many calls at once as the most of --in-flight. The systems take turns, a few seconds each, round after
round. Where one answer is wrong or missing there is no figure, and exit code 1.

The hosts are network namespaces that end with the run. The network of this machine is not touched.

Examples:
  npm run build && npm run bench:network
  npm run bench:network -- --quick --only stele,etcd --round-trip 2.5
  npm run bench:network -- --nats-server newer/nats-server --etcd newer/etcd --work /mnt/disk

bench/peers/README.md says how it is measured, and how to get the servers.

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('bench:network')
  .description('Measures stele side by side with JetStream KV and etcd over a network with a set round trip.')
  .addOption(
    new Option('--round-trip <list>', 'milliseconds that a packet and its answer take, one after another')
      .argParser(positiveNumbers(1_000))
      .default(ROUND_TRIPS_MS, ROUND_TRIPS_MS.join()),
  )
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of [...systemOptions([...SYSTEMS, 'floor'], PARTS), ...commonOptions('network', FULL)])
  program.addOption(option);

const options = program.parse().opts<Options>();
process.exitCode = isApart()
  ? await onSite(options.work, (site) => compareOverNetwork(site, options))
  : await runApart();
