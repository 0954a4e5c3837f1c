import { Command } from 'commander';
import { buildClient } from '../harness/client-build.ts';
import { SYSTEMS } from '../harness/gather.ts';
import { commonOptions, systemOptions } from '../harness/options.ts';
import { onSite } from '../harness/site.ts';
import { comparePeers, type Options, PARTS } from './compare.ts';

const MORE = `
It starts three members of stele over three NATS servers, and beside them three servers of each peer that it finds, on
loopback and in a directory of its own. One client, written in Go, keeps so many requests in flight, against each
system in turn, a few seconds at a time, round after round: what slows the machine down meets all of them. Whoever has
no turn idles; the report says what that costs. Where one answer is wrong or missing there is no figure, and exit code 1.

A figure alone says more of the machine than of the system: read the ratios. Close what else is running.

Which peers: Debian has them as packages (nats-server, etcd-server; golang-go and golang-etcd-server-dev to
build the client). bench/peers/README.md says how to get newer versions without installing them.

Examples:
  npm run build && npm run bench -- peers
  npm run bench -- peers --quick --only stele,etcd
  npm run bench -- peers --only stele,jetstream-durable --parts cold,creates
  npm run bench -- peers --nats-server newer/nats-server --etcd newer/etcd --work /mnt/disk

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- peers')
  .description('Measures stele side by side with JetStream KV and etcd, and saves tables, plots and raw figures.')
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of [...systemOptions(SYSTEMS, PARTS), ...commonOptions('peers')]) program.addOption(option);

const options = program.parse().opts<Options>();
process.exitCode = await onSite(options.work, async (site) => {
  const client = await buildClient(site.tell, options.only.includes('etcd'));
  await comparePeers(site, client, options);
});
