import { basename, resolve } from 'node:path';
import type { Command } from 'commander';
import { problemWithMemberId } from '../../common/contract/names.ts';
import { NO_EPOCH } from '../../protocol/epochs.ts';
import type { ChangeKind } from '../admin/change/checks.ts';
import type { Assessment, NewCluster, RewriteOptions } from '../admin/recovery/rewrite.ts';
import type { SalvageAssessment } from '../admin/recovery/salvage.ts';
import { action, EXIT } from '../failure.ts';
import { orNothing } from '../interruption.ts';
import { warnOfTwo } from '../members/member-notes.ts';
import { acceptLossOption, addServiceFlags, checked, type ServiceFlags, timeoutOption } from '../options.ts';
import { printLine, say } from '../output.ts';
import { type LossFlags, refuseLoss } from '../possible-loss.ts';
import { Progress } from '../progress.ts';

/** The time for the members to vote in the new epoch, after a learner has copied the registers. */
const CHANGE_TIMEOUT_MS = 60_000;
/** The time for a member to send a page of its journal. A page is asked for several times. */
const PAGE_TIMEOUT_MS = 2_000;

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
  0  the members have changed, and a majority of them votes; or a store without a vote is removed
  2  bad usage or input; or the change is impossible, or would leave too few members up to serve:
     nothing was changed
  3  too few members are up, or a store got no closer to the others for --timeout, so nothing was
     changed; or the change takes longer than --timeout, and may still complete; or no member
     answered; or a store that stays runs an unsupported release, so nothing was changed; or NATS
     cannot be reached or trusted, rejected this user, or does not permit it`;

const LIST = `
The first member is the home, which takes the writes. A learner or an observer that is down is shown
as absent, until you remove it.

Examples:
  stele members list
  stele members list --json | jq -r '.members[].member'

Exit codes:
  0  done
  2  bad usage or input
  3  no member answered, or NATS cannot be reached or trusted, or rejected this user`;

const VERIFY = `
This only reads, while the members serve. It compares the operation id and value of every register
that a member or an observer holds when it begins, and prints no values. It also reports how many
decisions each one lacks, and undecided votes that not all members share. Neither is a failure: a
member can be behind, and an abandoned write leaves such a vote. But a decision that no majority
holds is lost, and its register can be written again.

Learners are left out until they vote. An observer that is down counts as not compared, until you
remove it. With groups, run it for the prefix of each group. Retired names are left out.

It prints every difference and lost decision, and 20 votes of each kind. --json lists up to 100,000
of each, in "differences", "lost", "contradicted" and "undecided".

Examples:
  stele members verify
  stele members verify --json | jq -r '(.differences, .lost).registers[].name'

Exit codes:
  0  all members were compared, no register has two decisions, and a majority holds each
  2  bad usage or input
  3  no difference was found, but a member or an observer was not compared; or one runs an
     unsupported release; or NATS cannot be reached or trusted, rejected this user, or does not
     permit it
  7  members hold different decisions, or have lost one. The registers are printed: see
     docs/RUNBOOK.md`;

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
A majority of the members must be up. So a cluster of two needs both, until you add a third.

Examples:
  stele members add n4`,
  ],
  remove: [
    'Remove a member, or a learner or an observer that is down',
    `
The process of a member exits with code 4, and its store can never vote again. Delete its directory:
names that are retired later are not erased there.

Stop a learner or an observer first, and delete its directory. Until it is removed, stele retired
waits for it. If it has the id of a member, name its store, which stele members list shows. Removing
it begins no epoch, and the members list it again if it starts again.

Examples:
  stele members remove n4
  stele members remove observer`,
  ],
  home: [
    'Make a member the home, which takes the writes',
    `
The home takes the writes whenever it is up. Choose the member that is nearest to your clients.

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
    .description('Show, compare or change the members of a running cluster')
    .addHelpText('after', ABOUT);
  const list = members
    .command('list')
    .description('Show the members, their stores and the learners')
    .option('--json', 'print the result as JSON')
    .addHelpText('after', LIST)
    .action(action(EXIT.unavailable, listMembers));
  addServiceFlags(list);
  const verify = members
    .command('verify')
    .description('Compare the decisions of all members')
    .addOption(timeoutOption('each answer of a member', PAGE_TIMEOUT_MS))
    .option('--json', 'print the result as JSON')
    .addHelpText('after', VERIFY)
    .action(action(EXIT.unavailable, runVerify));
  addServiceFlags(verify);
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
  const { describe } = await import('../members/present-report.ts');
  const { lookAt } = await import('../admin/cluster/present.ts');
  return await withConnection(flags, async (connection) => {
    const present = await lookAt(connection, flags);
    await printLine(flags.json ? JSON.stringify(present) : describe(present));
    if (present.epoch !== NO_EPOCH) return EXIT.ok;
    say('stele: Only learners or observers answered, so the members may be others. Run stele status.');
    return EXIT.unavailable;
  });
}

async function runVerify(flags: MembersFlags): Promise<number> {
  const { withConnection } = await import('../connect/connection.ts');
  const { verifyMembers } = await import('../admin/verify/verify.ts');
  const { describeVerified } = await import('../members/verify-report.ts');
  return await withConnection(flags, async (connection) => {
    const progress = new Progress();
    const options = { ...flags, timeoutMs: flags.timeout, onProgress: progress.show.bind(progress) };
    const verified = await verifyMembers(connection, options).finally(() => progress.end());
    await printLine(flags.json ? JSON.stringify(verified) : describeVerified(verified));
    return { agree: EXIT.ok, incomplete: EXIT.unavailable, differ: EXIT.differ }[verified.outcome];
  });
}

async function runChange(change: ChangeKind, id: string, flags: MembersFlags): Promise<number> {
  const { withConnection } = await import('../connect/connection.ts');
  const { changeMembers } = await import('../admin/change/change.ts');
  const { removeStore } = await import('../admin/change/forget.ts');
  const { describe } = await import('../members/present-report.ts');
  return await withConnection(flags, async (connection) => {
    let told = '';
    const tell = (what: string) => {
      if (what !== told) say(what);
      told = what;
    };
    const options = { ...flags, timeoutMs: flags.timeout, tell };
    const present = await (change === 'remove'
      ? removeStore(connection, id, options)
      : changeMembers(connection, change, id, options));
    warnOfTwo(present.members);
    await printLine(flags.json ? JSON.stringify(present) : describe(present));
    return EXIT.ok;
  });
}

const MORE = `
Use this if a majority of the members is lost for good. The others can then never serve or change
again. Stop them, and copy their directories to one machine. The command changes no register there,
but brings stores of an earlier release up to date. Add every backup that is left with --backups,
including a new one of the stream of decisions: they are merged as by stele restore.

Unless the stores are a majority with all their files, it says which registers they may lack, and
goes on only with --accept-loss. So it does if the backup of the stream is missing or out of date,
or contradicts them.

With --salvage, it saves every register that is intact in some store, however damaged the stores
are, and changes nothing in their directories. Give it all of them. It says that nothing is lost only
if it can prove that. Otherwise it says what is in doubt, and needs --accept-loss too. See
docs/RUNBOOK.md#every-store-is-damaged.

The last part of each new directory is the id of its member. Move each directory to the machine of
that member, and start the member. The new cluster has another name, so that its members and the old
ones ignore each other.

Stop all clients that remember the old registers: missing ones can be written again, with another
value.

Examples:
  stele members rewrite --from /mnt/n3 --to new/n1 new/n2 new/n3 --accept-loss
  stele members rewrite --from /mnt/n3 /mnt/n4 --backups n1.backup stream.backup --to new/a1
  stele members rewrite --salvage --from /mnt/n1 /mnt/n2 /mnt/n3 --to new/n1 new/n2 new/n3

Exit codes:
  0  the new stores were created
  1  the disk could not be read or written: nothing was created
  2  bad usage or input; or registers may be lost; or a backup is damaged, or the sources are of
     different clusters or contradict each other: nothing was created
  4  an old store is missing, in use or damaged (see --salvage), or a new directory is not empty:
     nothing was created
  5  SQLite's driver or the package that locks files is missing or does not load`;

interface RewriteFlags extends LossFlags {
  readonly from: readonly string[];
  readonly backups?: readonly string[];
  readonly to: readonly string[];
  readonly cluster: string;
  readonly salvage?: true;
  readonly json?: true;
}

function addRewriteCommand(members: Command): void {
  const isMember = checked((directory) => problemWithMemberId(basename(resolve(directory))));
  members
    .command('rewrite')
    .description('Create a new cluster from the stores that remain after the loss of a majority')
    .requiredOption('--from <directories...>', 'the remaining stores, of stopped members')
    .requiredOption(
      '--to <directories...>',
      'a directory for each new member, ending with its id',
      (directory, others: readonly string[] = []) => [...others, isMember(directory)],
    )
    .option('--backups <files...>', 'backups of members, of observers and of the stream of decisions')
    .option('--salvage', 'skip the damaged parts of the stores, and report what is in doubt')
    .option('--cluster <name>', 'the first part of the name of the new cluster', 'rewritten')
    .addOption(acceptLossOption('the sources may lack acknowledged writes'))
    .option('--json', 'print the new members and the possible loss as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.otherwise, rewrite));
}

async function rewrite({ json, salvage, ...flags }: RewriteFlags): Promise<number> {
  const { describeRewrite } = await import('../members/loss-report.ts');
  const { describeSalvage } = await import('../members/salvage-report.ts');
  const { rewriteMembers } = await import('../admin/recovery/rewrite.ts');
  const { salvageMembers } = await import('../admin/recovery/salvage.ts');
  const progress = new Progress();
  const onProgress = (registers: number, share: number, step: string) => progress.showStep(step, registers, share);
  const warn = (line: string) => {
    progress.end();
    say(`stele: ${line}`);
  };
  const options = { ...flags, onProgress, warn, guard: orNothing };
  const make = async <Found extends Assessment>(
    recover: (options: RewriteOptions<Found>) => Promise<Found & NewCluster>,
    describe: (found: Found) => string,
  ) => {
    const confirm = (doubts: readonly string[], found?: Found) =>
      refuseLoss(found === undefined || found.loss.isNone ? doubts : [describe(found), ...doubts], flags);
    const made = await recover({ ...options, confirm });
    return { made, report: describe(made) };
  };
  const making = salvage
    ? make<SalvageAssessment>(salvageMembers, describeSalvage)
    : make<Assessment>(rewriteMembers, describeRewrite);
  const { made, report } = await making.finally(() => progress.end());
  warnOfTwo(made.members);
  if (json) {
    await printLine(JSON.stringify(made));
    return EXIT.ok;
  }
  const { cluster, members, registers } = made;
  await printLine(`Made the cluster ${cluster} with ${registers} registers. Run its members with:`);
  for (const { data } of members) await printLine(`  stele node --data ${data}`);
  await printLine(report);
  return EXIT.ok;
}
