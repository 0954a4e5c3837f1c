import type { Command } from 'commander';
import { parseGroup } from '../../common/contract/group.ts';
import { problemWithPrefix } from '../../common/contract/names.ts';
import { action, EXIT } from '../failure.ts';
import { acceptLossOption, checked, groupOption } from '../options.ts';
import { printLine } from '../output.ts';

const MORE = `
A member records the prefix and the group with which it first serves, and refuses to start with
others. To move a whole cluster to another prefix, stop all its members and observers, and run this
for each store, as the user who owns it. No register is changed.

Examples:
  stele assign /var/lib/stele --prefix orders --accept-loss

Exit codes:
  0  the store has this prefix and group
  1  the disk is full or fails, or the store is another user's
  2  bad usage; or --accept-loss is missing: nothing was changed
  4  the store is missing, in use, of another version, or damaged: the message says which`;

interface AssignFlags {
  readonly prefix: string;
  readonly group?: string;
  readonly acceptLoss?: true;
  readonly json?: true;
}

export function addAssignCommand(program: Command): void {
  program
    .command('assign')
    .description("Give a stopped member's store another prefix or group")
    .argument('<directory>', 'the directory of the store')
    .requiredOption('--prefix <prefix>', 'the prefix that it is to serve', checked(problemWithPrefix))
    .addOption(groupOption())
    .addOption(acceptLossOption('registers can be won again, in the old place and in the new one'))
    .option('--json', 'print the result as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.otherwise, assign));
}

async function assign(directory: string, { prefix, group, acceptLoss, json }: AssignFlags): Promise<number> {
  const { assignStore } = await import('../../store/assign.ts');
  const { member } = await assignStore(directory, { prefix, group: parseGroup(group) }, acceptLoss === true);
  const sentence = `The store of ${member} now serves the prefix ${prefix}${group ? `, as group ${group}` : ''}.`;
  await printLine(json ? JSON.stringify({ member, prefix, group }) : sentence);
  return EXIT.ok;
}
