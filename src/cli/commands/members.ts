import type { Command } from 'commander';
import { problemWithMemberId } from '../../contract/names.ts';
import { action, EXIT } from '../failure.ts';
import type { ChangeKind } from '../members/sense.ts';
import { addServiceFlags, checked, type ServiceFlags, timeoutOption } from '../options.ts';
import { printLine, say } from '../output.ts';
import { addRewriteCommand } from './members-rewrite.ts';

/** The time for the members to vote in the new epoch, after a learner has copied the registers. */
const CHANGE_TIMEOUT_MS = 60_000;

const ABOUT = `
The members change while the cluster serves. Writes pause for about a second, and nothing is lost.
Each change begins a new epoch, in which only the stores of the listed members can vote.

To replace a disk or a machine, or to add a member, run a new store first. It copies the registers
of the members, and has no vote until you replace or add the member:
  stele init --learner --id n3 --data /var/lib/stele      # on the machine of the member
  stele node --data /var/lib/stele                        # runs in the foreground
  stele members replace n3                                # in another shell, as an operator

docs/RUNBOOK.md has the commands for a lost disk with systemd, Compose and Kubernetes, and
docs/OPERATIONS.md those for other changes.`;

const CHANGE = `
Exit codes:
  0  the members have changed, and a majority of them votes
  2  bad usage or input; or the change is impossible, or would leave too few members up to serve:
     nothing was changed
  3  no majority is up, so nothing was changed; or the change takes longer than --timeout, and may
     still complete; or no member answered; or NATS cannot be reached or trusted, rejected this
     user, or does not permit the change`;

const LIST = `
The first member is the home, which takes the writes.

Examples:
  stele members list
  stele members list --json | jq -r '.members[].member'

Exit codes:
  0  done
  2  bad usage or input
  3  no member answered, or NATS cannot be reached or trusted, or rejected this user`;

/** The help of each change. */
const CHANGES: Readonly<Record<ChangeKind, readonly [description: string, more: string]>> = {
  replace: [
    'Replace the store of a member with the new one that runs under its id',
    `
Use this for a lost disk or another machine. The new store must run as a learner: see stele members
--help. A process that still runs on the old store exits with code 4.

Examples:
  stele members replace n3`,
  ],
  add: [
    'Make a learner a member',
    `
Examples:
  stele members add n4`,
  ],
  remove: [
    'Remove a member',
    `
Its process exits with code 4. Its store can never vote again. You can delete it.

Examples:
  stele members remove n4`,
  ],
  home: [
    'Make a member the home, which takes the writes',
    `
The home decides a write in one round trip. Another member needs two, and takes writes only while the
home is down.

Examples:
  stele members home n2`,
  ],
};

interface MembersFlags extends ServiceFlags {
  readonly timeout: number;
}

export function addMembersCommand(program: Command): void {
  const members = program
    .command('members')
    .description('Show or change the members of a running cluster')
    .addHelpText('after', ABOUT);
  const list = members
    .command('list')
    .description('Show the members, their stores and the learners')
    .option('--json', 'print the result as JSON')
    .addHelpText('after', LIST)
    .action(action(EXIT.unavailable, listMembers));
  addServiceFlags(list);
  for (const [change, [description, more]] of Object.entries(CHANGES)) {
    const command = members
      .command(change)
      .description(description)
      .argument('<id>', 'the member, such as n3', checked(problemWithMemberId))
      .addOption(timeoutOption('the members to vote in the new epoch', CHANGE_TIMEOUT_MS))
      .option('--json', 'print the result as JSON')
      .addHelpText('after', `${more}\n${CHANGE}`)
      .action(
        action(EXIT.unavailable, (id: string, flags: MembersFlags) => runChange(change as ChangeKind, id, flags)),
      );
    addServiceFlags(command);
  }
  addRewriteCommand(members);
}

async function listMembers(flags: ServiceFlags): Promise<number> {
  const { withConnection } = await import('../connect/connection.ts');
  const { describe, lookAt } = await import('../members/present.ts');
  return await withConnection(flags, async (connection) => {
    const present = await lookAt(connection, flags);
    await printLine(flags.json ? JSON.stringify(present) : describe(present));
    return EXIT.ok;
  });
}

async function runChange(change: ChangeKind, id: string, flags: MembersFlags): Promise<number> {
  const { withConnection } = await import('../connect/connection.ts');
  const { changeMembers } = await import('../members/change.ts');
  const { describe } = await import('../members/present.ts');
  return await withConnection(flags, async (connection) => {
    let told = '';
    const tell = (what: string) => {
      if (what !== told) say(what);
      told = what;
    };
    const present = await changeMembers(connection, change, id, { ...flags, timeoutMs: flags.timeout, tell });
    await printLine(flags.json ? JSON.stringify(present) : describe(present));
    return EXIT.ok;
  });
}
