import { randomInt } from 'node:crypto';
import { Command, InvalidArgumentError } from 'commander';
import { buildClient } from '../harness/client-build.ts';
import { machineWords, versionOf } from '../harness/machine.ts';
import { type CommonOptions, commonOptions, one, secondsOf } from '../harness/options.ts';
import { json, save } from '../harness/save.ts';
import { onSite } from '../harness/site.ts';
import { type NamedRow, ROWS, rowsOf } from './catalog.ts';
import { sweepMarkdown } from './report.ts';
import { sweepRows } from './sweep.ts';

const FULL = { seconds: 0.25, rounds: 3, warmSeconds: 8 };
const QUICK = { seconds: 0.1, rounds: 1, warmSeconds: 0.8 };
/** The time to end the servers and to print, after the last turn. */
const ENDING_MS = 15_000;

const groups = Map.groupBy(ROWS, ({ group }) => group).entries();
const MORE = `
Rows:
${groups
  .map(([group, rows]) => `  ${group}.: ${rows.map(({ name }) => name.slice(group.length + 1)).join(', ')}`)
  .toArray()
  .join('\n')}

Examples:
  npm run build && npm run bench -- interfaces
  npm run bench -- interfaces --rows middleware,plain.write --seconds 1 --seed 7

bench/peers/README.md says how it is measured, and how to get the servers.

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- interfaces')
  .description('Times each feature through each interface, on two sizes of input and beside a baseline.')
  .option('--rows <list>', 'names of rows, or their beginnings (default: all)', parseRows)
  .option('--seed <n>', 'draws the sizes of the inputs (default: a random one)', one)
  .option('--seconds <n>', `the length of a usual turn (default: ${FULL.seconds})`, secondsOf)
  .option('--warm <seconds>', `how long new members get writes first (default: ${FULL.warmSeconds})`, secondsOf)
  .option('--minutes <n>', 'the limit of the whole run; rows that it cuts off have failed', one, 15)
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of commonOptions('interfaces', FULL))
  if (!['in-flight', 'seconds'].includes(option.name())) program.addOption(option);

const options = program
  .parse()
  .opts<CommonOptions & { rows?: NamedRow[]; seed?: number; warm?: number; minutes: number }>();
const usual = options.quick ? QUICK : FULL;
const { rows = ROWS, seed = randomInt(1, 1e6), seconds = usual.seconds, rounds = usual.rounds } = options;
const deadline = AbortSignal.timeout(options.minutes * 60_000 - ENDING_MS);

process.exitCode = await onSite(options.work, async (site) => {
  const { client } = await buildClient(site.tell);
  const extent = { seed, seconds, rounds, warmSeconds: options.warm ?? usual.warmSeconds };
  const results = await sweepRows(site, { ...options, ...extent, client, deadline }, rows);
  const machine = `${machineWords()}, nats-server ${await versionOf(options.natsServer)}`;
  const markdown = `${sweepMarkdown(results)}\n\n${machine}; --seed ${seed} --seconds ${seconds} --rounds ${rounds}\n`;
  await save(options.out, { 'interfaces.md': markdown, 'interfaces.json': json({ machine, ...extent, results }) });
  site.tell(`\n${markdown}\nSaved in ${options.out}`);
  if (results.some(({ failure }) => failure !== undefined)) throw new Error('Some rows have failed: see above.');
});

function parseRows(text: string): NamedRow[] {
  const chosen = text.split(',').flatMap((word) => {
    const found = rowsOf(word);
    if (found.length === 0) throw new InvalidArgumentError(`No row begins with ${word}. --help lists the rows.`);
    return found;
  });
  return ROWS.filter((row) => chosen.includes(row));
}
