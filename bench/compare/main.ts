import { Command, Option } from 'commander';
import { LAST_VERSION } from '../../test/compatibility/releases/last-release.ts';
import { beforeOption, commonOptions, words } from '../harness/options.ts';
import { onSite } from '../harness/site.ts';
import { compareBuilds, type Options, SIZES } from './measure.ts';
import { ROWS } from './rows.ts';

const MORE = `
A figure is worse if its median is more than a tenth worse, and its rounds rule out chance. If they do not, it is
inconclusive, and gets twice as many rounds more. With one round, as under --quick, a verdict means nothing.
A row that ends in 2ms or 20ms adds that delay to every sync.

It needs nats-server, Go and strace, and half an hour or more. Close all other programs first.

Examples:
  npm run build && npm run bench -- compare
  npm run bench -- compare --rows reads-1kb-20ms --stele later/dist/cli/main.js --before earlier/dist/cli/main.js

Exit codes: 0 nothing is worse, 1 a figure is worse or missing, 2 bad usage, 130 ended by Ctrl-C.`;

const rows = Object.keys(ROWS);
const program = new Command('npm run bench -- compare')
  .description('Measures this build and the last release in turns, and lists the figures that have become worse.')
  .addOption(new Option('--rows <list>', `some of ${rows.join(', ')}`).argParser(words(rows)).default(rows, 'all'))
  .addOption(beforeOption(`in place of ${LAST_VERSION}, which is built from the git history`))
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of commonOptions('compare', SIZES)) if (option.long !== '--in-flight') program.addOption(option);

const options = program.parse().opts<Options>();
process.exitCode = await onSite(options.work, (site) => compareBuilds(site, options));
