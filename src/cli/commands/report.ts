import type { Command } from 'commander';
import { action, EXIT } from '../failure.ts';
import { orNothing } from '../interruption.ts';
import { addServiceFlags, outputFile } from '../options.ts';
import { say } from '../output.ts';
import type { Part, ReportFlags } from '../report/collect.ts';

const MORE = `
The file has the versions of stele, Node, NATS and the system, the output of stele status, and the
settings that members were given. --data adds the size and identity of a store; its member can keep
running. --log adds the last 1,000 lines of a member's log in JSON. If a part is not available, the
file and standard error say why.

Only what is known to be harmless is copied: numbers, versions, codes, the names of members,
clusters, prefixes and regions, and stele's own phrases. The rest of a message becomes …, so the file
has no values, names of registers, senders, paths or credentials.

Examples:
  stele report report.json
  stele report report.json --data /var/lib/stele --log /var/log/stele.log
  journalctl -u stele -o cat | stele report report.json --log -

Exit codes:
  0  the file was written, even if the cluster does not answer
  1  the file was written, but the store of --data or the log of --log could not be read
  2  bad usage or input, or the file already exists and was left unchanged`;

export function addReportCommand(program: Command): void {
  const command = program
    .command('report')
    .description('Collect diagnostics for a bug report, without values')
    .argument('<file>', 'the file to create', outputFile)
    .option('--data <directory>', "the directory of a member's store")
    .option('--log <file>', "a member's log in JSON; - for standard input")
    .addHelpText('after', MORE)
    .action(action(EXIT.badInput, report));
  addServiceFlags(command);
}

async function report(file: string, flags: ReportFlags): Promise<number> {
  const { writeWhole } = await import('../admin/files/whole-file.ts');
  const { collect } = await import('../report/collect.ts');
  const missing = new Set<Part>();
  const collected = await collect(flags, (part, why) => {
    missing.add(part);
    say(`stele: the report lacks the part "${part}". ${why}`);
  });
  await writeWhole(file, (handle) => handle.writeFile(`${JSON.stringify(collected, undefined, 2)}\n`), orNothing, say);
  say(`Wrote ${file}. It has no values and no names of registers. Check it before you send it.`);
  return missing.has('store') || missing.has('log') ? EXIT.otherwise : EXIT.ok;
}
