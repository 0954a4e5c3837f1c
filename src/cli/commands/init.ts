import type { Command } from 'commander';
import { BadInputError } from '../../common/contract/errors.ts';
import { problemWithMemberId } from '../../common/contract/names.ts';
import { action, EXIT } from '../failure.ts';
import { sentenceOfHome, warnOfTwo } from '../members/member-notes.ts';
import { addServiceFlags, checked, type ServiceFlags } from '../options.ts';
import { printLine } from '../output.ts';

interface InitFlags extends ServiceFlags {
  readonly id: string;
  readonly members?: readonly string[];
  readonly learner?: true;
  readonly data: string;
  readonly cluster?: string;
}

const MORE = `
For a new cluster, run this once for each member, on the member's machine and disk, with the same
--members each time. The member whose id sorts first is the home, which takes the writes.

To join a running cluster, use --learner. The new store copies the registers of the members. It has
no vote until you run "stele members add" or "stele members replace". --learner needs NATS, to find
the members; the user of the member is enough.

A directory that already holds a store is refused. Without --learner, the other members refuse a new
store if its id has already voted, because it would have forgotten its votes. Only this user can
access the files (mode 0600; a new directory 0700), so run the member as the same user.

Examples:
  stele init --id n1 --members n1,n2,n3 --data /var/lib/stele
  stele init --id eu-1 --members eu-1,eu-2,us-1,us-2,us-3 --data /var/lib/stele --cluster orders
  stele init --learner --id n4 --data /var/lib/stele --nats nats://nats-1:4222

Exit codes:
  0  the store was created
  1  the disk could not be written: the message has the path and the reason
  2  bad usage or input: nothing was created
  3  with --learner: no other member answered, or NATS cannot be reached or trusted, or rejected
     this user. Nothing was created
  4  the directory already holds a store, which was not changed
  5  SQLite's driver or the package that locks files is missing or does not load: the message
     explains how to get it`;

export function addInitCommand(program: Command): void {
  const command = program
    .command('init')
    .description('Create the store of a member')
    .requiredOption('--id <member>', "this member's id, such as n1", checked(problemWithMemberId))
    .option('--members <ids>', 'the ids of all members, separated by commas', (text) =>
      text.split(',').map((id) => id.trim()),
    )
    .requiredOption('--data <directory>', 'the directory for the new store')
    .option('--cluster <name>', 'the name of the cluster; members ignore other clusters')
    .option('--learner', 'create a store without a vote, for a running cluster')
    .option('--json', 'print the new store as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.otherwise, init));
  addServiceFlags(command);
}

async function init(flags: InitFlags): Promise<number> {
  const { id, members, data, cluster, json } = flags;
  if (flags.learner) return await initLearner(flags);
  if (members === undefined) {
    throw new BadInputError(
      '--members is missing. List all members of the new cluster, or use --learner to join a running one. Nothing was created.',
    );
  }
  const { initStore } = await import('../../store/init.ts');
  const identity = { dataDir: data, member: id, members, ...(cluster === undefined ? {} : { cluster }) };
  const { storeId } = await initStore(identity);
  warnOfTwo(members);
  const made = `Made the store of ${id} (of ${members.join(', ')}) in ${data}. ${sentenceOfHome(members)} Run it with: stele node --data ${data}`;
  await printLine(json ? JSON.stringify({ member: id, members, data, storeId }) : made);
  return EXIT.ok;
}

async function initLearner(flags: InitFlags): Promise<number> {
  const { id, data, json } = flags;
  const { withConnection } = await import('../connect/connection.ts');
  const { makeLearner } = await import('../admin/change/learner.ts');
  return await withConnection(flags, async (connection) => {
    const { cluster, storeId } = await makeLearner(connection, flags, { member: id, dataDir: data });
    const made = `Made the store of the learner ${id} (cluster ${cluster}) in ${data}. Run it with: stele node --data ${data}`;
    await printLine(json ? JSON.stringify({ member: id, cluster, data, storeId }) : made);
    return EXIT.ok;
  });
}
