import { Command, Option } from 'commander';
import { installTool } from '../../scripts/tools.ts';
import { commonOptions, positiveNumbers, systemOptions, wholeNumbers } from '../harness/options.ts';
import { onSite } from '../harness/site.ts';
import { SYSTEMS } from '../service/contenders.ts';
import { isApart, runApart } from './apart.ts';
import { compareOverNetwork, FULL, type Options, PARTS, ROUND_TRIPS_MS } from './compare.ts';
import { RATES } from './regions/arrivals.ts';
import { compareRegions, REGION_PARTS, REGIONS_MS } from './regions/compare.ts';
import { IN_FLIGHT } from './regions/load.ts';

const MORE = `
It lays a network of four hosts. Three of them have a NATS server and a member of stele each, a server of a JetStream KV that
syncs every write, and a member of etcd. On the fourth are the clients: the one of "peers", and then the service of
"service" with as many calls at once as the most of --in-flight. The systems take turns, a few seconds each, round after
round. Where one answer is wrong or missing there is no figure, and exit code 1.

With --regions, each of the three hosts is a region with a client of its own. Gateways join the NATS servers of stele, and
JetStream has one stretched cluster. It measures lone requests in round trips, ${IN_FLIGHT} writes in flight in each region, and the
pauses of stele's writes when a link or a region is lost. In the part "arrivals", a service in each region writes through each
system's library at random times, without waiting for earlier answers.

Parts: ${PARTS.join(', ')}; with --regions: ${REGION_PARTS.join(', ')}.

The hosts are network namespaces that end with the run. The network of this machine is not touched.

Examples:
  npm run build && npm run bench -- network
  npm run bench -- network --quick --only stele,etcd --round-trip 2.5
  npm run bench -- network --regions --parts lone,pauses
  npm run bench -- network --regions --parts arrivals --only stele,jetstream-durable --seconds 4 --warm 3
  npm run bench -- network --nats-server newer/nats-server --etcd newer/etcd --work /mnt/disk

bench/peers/README.md says how it is measured, and how to get the servers.

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- network')
  .description('Measures stele side by side with JetStream KV and etcd over a network with a set round trip.')
  .addOption(
    new Option(
      '--round-trip <list>',
      `milliseconds that a packet and its answer take, one after another (default: ${ROUND_TRIPS_MS}; regions: ${REGIONS_MS})`,
    ).argParser(positiveNumbers(1_000)),
  )
  .addOption(
    new Option('--regions', 'put a client beside each server, and join NATS by gateways').conflicts('inFlight'),
  )
  .option('--rates <list>', `arrivals: writes per second in each region (default: ${RATES})`, wholeNumbers(1))
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of [...systemOptions(SYSTEMS, [...PARTS, ...REGION_PARTS]), ...commonOptions('network', FULL)])
  program.addOption(option);

const options = program.parse().opts<Options & { readonly regions?: true }>();
const parts: readonly string[] = options.regions ? REGION_PARTS : PARTS;
if (program.getOptionValueSource('parts') !== 'default' && !options.parts.every((part) => parts.includes(part)))
  program.error(`error: ${options.regions ? 'with' : 'without'} --regions, the parts are ${parts.join(', ')}.`);
if (options.regions && (options.roundTrip?.length ?? 1) > 1) program.error('error: --regions takes one round trip.');
if (options.rates && !options.regions) program.error('error: --rates needs --regions.');
// The namespace of the run has no network.
if (options.only.includes('etcd')) await installTool('etcd3');
const compare = options.regions ? compareRegions : compareOverNetwork;
process.exitCode = isApart() ? await onSite(options.work, (site) => compare(site, options)) : await runApart();
