import { readFile } from 'node:fs/promises';
import { Command } from 'commander';
import { buildClient } from './harness/client-build.ts';
import { machineWords } from './harness/machine.ts';
import { type CommonOptions, commonOptions, extentOf } from './harness/options.ts';
import { table } from './harness/report/markdown.ts';
import { counts, failureLines, operationTable, ratios } from './harness/report/tables.ts';
import { json, save } from './harness/save.ts';
import { onSite, type Site } from './harness/site.ts';
import type { Contender } from './harness/systems/contender.ts';
import { startNatsCluster } from './harness/systems/nats-cluster.ts';
import { startStele } from './harness/systems/stele.ts';
import { takeTurns } from './harness/turns.ts';

const MAPPINGS = new URL('../deploy/groups/mappings.conf', import.meta.url);
const GROUPS = [0, 1, 2];
const FULL = { inFlight: [256, 1_024] };

const MORE = `
Each group has three members, and each side has three NATS servers of its own. All of them share this machine: where its cores
are busy with one group already, three can do no more. See docs/SCALE.md.

Examples:
  npm run build && npm run bench -- groups
  npm run bench -- groups --quick

Exit codes: 0 measured, 1 something failed, 2 bad usage, 130 ended by Ctrl-C.`;

const program = new Command('npm run bench -- groups')
  .description('Measures creates on one group and on three, in alternating turns.')
  .addHelpText('after', MORE)
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
for (const option of commonOptions('groups', FULL)) program.addOption(option);

const options = program.parse().opts<CommonOptions>();
process.exitCode = await onSite(options.work, async (site) => {
  const { client } = await buildClient(site.tell);
  const extent = extentOf(options, FULL);
  const contenders = [await startOne(site), await startThree(site)];
  const cells = await takeTurns({ site, client, contenders, everyone: contenders, operation: 'create', ...extent });
  const { inFlight } = extent;
  const page = [
    `# Creates a second (p50 ms, p99 ms), by requests in flight\n\n${machineWords()}\n`,
    operationTable(contenders, cells, 'create', inFlight),
    '',
    table(
      ['', ...counts(inFlight)],
      [['three ÷ one', ...ratios(cells, 'three', 'one', 'create', inFlight, 'perSecond')]],
    ),
    '',
    ...failureLines(cells),
  ].join('\n');
  await save(options.out, { 'groups.md': page, 'groups.json': json({ extent, cells }) });
  site.tell(`\n${page}\nSaved in ${options.out}`);
  if (cells.some(({ failure }) => failure !== undefined))
    throw new Error('Some figures are missing: see above, Failed.');
});

async function startOne(site: Site): Promise<Contender> {
  const { stele: main, natsServer } = options;
  const one = await startStele(site, { name: 'one', main, natsServer, members: 3 });
  return { ...one, label: 'one group', load: { ...one.load, oneToken: true } };
}

/** Starts three groups behind NATS servers with the mappings of `deploy/groups/`. */
async function startThree(site: Site): Promise<Contender> {
  const { stele: main, natsServer } = options;
  const nats = await startNatsCluster(site, {
    binary: natsServer,
    name: 'three',
    config: await readFile(MAPPINGS, 'utf8'),
  });
  const members = [];
  for (const group of GROUPS) {
    const stele = await startStele(site, {
      name: `group-${group}`,
      main,
      natsServer,
      members: 3,
      nats,
      prefix: `stele.${group}`,
    });
    members.push(...stele.members.map(({ server }) => server()));
  }
  const load = { system: 'stele', servers: nats.addresses, oneToken: true } as const;
  return { id: 'three', label: 'three groups', note: '', servers: [...nats.servers, ...members], load };
}
