import { Command, Option } from 'commander';
import { machineWords } from '../harness/machine.ts';
import { type CommonOptions, commonOptions, wholeNumbers, words } from '../harness/options.ts';
import { json, save } from '../harness/save.ts';
import { onSite } from '../harness/site.ts';
import { type Options, overload, type Result } from './overload.ts';
import { overloadMarkdown } from './report.ts';
import { SCENARIOS, type ScenarioName } from './scenarios.ts';

const NAMES = Object.keys(SCENARIOS) as ScenarioName[];
const SHARED = ['natsServer', 'stele', 'work', 'out'];

const MORE = `
The scenarios (--only):
${NAMES.map((name) => `  ${name.padEnd(7)} ${SCENARIOS[name].title}`).join('\n')}

Each has a cluster of its own: three members over three NATS servers. The load comes from another process, which does not wait for
answers. A quiet client writes beside it, before, meanwhile and afterwards. In the end every register whose write was won is read.
docs/OPERATIONS.md explains the figures. The slow disk takes strace.

Examples:
  npm run build && npm run bench -- overload
  npm run bench -- overload --only burst,disk --seconds 10

Exit codes: 0 every write was answered and none was lost, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- overload')
  .description('Gives a cluster more than it can carry, and shows what becomes of the writes.')
  .addOption(new Option('--only <names>', `some of ${NAMES}`).argParser(words(NAMES)).default(NAMES, 'all'))
  .option('--seconds <n>', 'how long a load lasts that is not sent at once', (text) => wholeNumbers(1)(text)[0], 5)
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of commonOptions('overload')) if (SHARED.includes(option.attributeName())) program.addOption(option);

const options = program.parse().opts<CommonOptions & Options & { readonly only: readonly ScenarioName[] }>();
process.exitCode = await onSite(options.work, async (site) => {
  const results: Result[] = [];
  for (const name of options.only) results.push(await overload(site, name, SCENARIOS[name], options));
  const report = `${machineWords()}.\n\n${overloadMarkdown(results)}\n`;
  await save(options.out, { 'overload.md': report, 'overload.json': json(results) });
  site.tell(`\n${report}\nSaved in ${options.out}`);
  const failed = results.filter(({ flooded }) => flooded.unanswered + flooded.lost > 0);
  if (failed.length > 0) throw new Error('Some writes were not answered, or lost after they were won: see above.');
});
