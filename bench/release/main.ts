import { Command } from 'commander';
import { installTool } from '../../scripts/tools.ts';
import { beforeOption, commonOptions, etcdOption, words } from '../harness/options.ts';
import { onSite } from '../harness/site.ts';
import { isApart, runApart } from '../network/apart.ts';
import { measureRelease, type Options, PARTS } from './measure.ts';
import { FULL } from './parts/run.ts';

const MORE = `
Each part is saved when it ends. A marked table of README.md or docs/PERFORMANCE.md is written again once all its parts
are saved, and stays as it is until then. A later run keeps the finished parts of the same version of stele, on the same
machine and servers. A part that fails does not stop the others.
With --quick, copies of the pages go below --out, and the checkout stays as it is.

Close all other programs first. bench/peers/README.md says how to get the servers.

Examples:
  npm run build && npm run bench -- release --nats-server newer/nats-server --etcd newer/etcd
  npm run bench -- release --parts regions --rounds 9

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- release')
  .description('Measures this release beside JetStream KV and etcd, and writes the figures into the documentation.')
  .option('--parts <list>', `measure these again: ${PARTS.join(', ')} (default: the unfinished ones)`, words(PARTS))
  .addOption(
    beforeOption(
      'in all parts but regions, machine, network, recipes and lead; it is shown, but not written into the pages',
    ),
  )
  .addOption(etcdOption())
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of commonOptions('release', FULL)) if (option.long !== '--in-flight') program.addOption(option);

const options = program.parse().opts<Options>();
// The namespace of the run has no network.
await installTool('etcd3');
process.exitCode = isApart() ? await onSite(options.work, (site) => measureRelease(site, options)) : await runApart();
