import { Command } from 'commander';
import { gather } from '../harness/gather.ts';
import {
  compareLargeLoads,
  KEYS,
  type LargeOptions,
  QUICK_KEYS,
  VALUE_BYTES,
  valueBytesOption,
} from '../harness/large-loads.ts';
import { commonOptions, extentOf, systemOptions, wholeNumbers } from '../harness/options.ts';
import { inNewSite, onSite, type Site } from '../harness/site.ts';
import { compareServices, type Options, PARTS } from './compare.ts';
import { FULL, SERVICE, SYSTEMS, throughLibrary } from './contenders.ts';

const MORE = `
One Node process stands for a service: it awaits 1, 64, 1,024 and 10,000 calls at once, of stele through its library, of a
JetStream KV that syncs every write through nats, and of etcd through etcd3. They take turns, a few seconds each, round after
round. Then it makes 100,000 calls of stele at once. A Fastify route takes 256 first requests at once, with stele's plugin and
with JetStream KV by hand, and then a million keys that expire. Where one answer is wrong or missing there is no figure, and
exit code 1.

The part random-reads reads from a large store, and the part values writes large values. Each has new servers, and
64 calls at once unless --in-flight is given.

Examples:
  npm run build && npm run bench -- service
  npm run bench -- service --quick --only stele,etcd
  npm run bench -- service --only stele,jetstream-durable --parts creates --in-flight 64,1024
  npm run bench -- service --parts route --only stele,before --before earlier/dist/cli/main.js --expiring-keys 0
  npm run bench -- service --nats-server newer/nats-server --etcd newer/etcd --work /mnt/disk

bench/peers/README.md says how it is measured, and how to get the servers.

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- service')
  .description('Measures what a Node service gets of stele, JetStream KV and etcd through their libraries.')
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of [
  ...systemOptions(SYSTEMS, [...PARTS, 'random-reads', 'values']),
  ...commonOptions('service', FULL),
])
  program.addOption(option);
program.option(
  '--expiring-keys <n>',
  'keys for the memory under keep; 0 skips it (default: 1000000; quick: 5000)',
  (text) => wholeNumbers(0)(text)[0],
);
program.option(
  '--keys <list>',
  `random-reads: the sizes of the stores (default: ${KEYS[0]}; quick: ${QUICK_KEYS[0]})`,
  wholeNumbers(1),
);
program.addOption(valueBytesOption([VALUE_BYTES[0]]));

const options = program.parse().opts<Options & LargeOptions>();
process.exitCode = await onSite(options.work, async (site) => {
  if (PARTS.some((part) => options.parts.includes(part))) await inNewSite(site, (own) => compareServices(own, options));
  const { quick, keys = [quick ? QUICK_KEYS[0] : KEYS[0]] } = options;
  await compareLargeLoads(site, { client: SERVICE, extent: extentOf(options, FULL), start }, { ...options, keys });
});

async function start(site: Site) {
  const { contenders, missing } = await gather(site, options.only, { ...options, speaksEtcd: true });
  return { contenders: contenders.map((contender) => throughLibrary(contender, options, 1)), missing };
}
