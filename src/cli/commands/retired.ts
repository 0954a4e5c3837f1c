import type { Command } from 'commander';
import type { NatsConnection } from 'nats';
import { BadInputError } from '../../common/contract/errors.ts';
import { problemWithRetiredName, Retirements } from '../../common/contract/retirement.ts';
import type { ServiceStatus } from '../../common/contract/status.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import { answersOf } from '../admin/cluster/answers.ts';
import { requireSupported } from '../admin/cluster/releases.ts';
import { action, EXIT } from '../failure.ts';
import { addServiceFlags, checked, type ServiceFlags, statusTimeoutOption } from '../options.ts';
import { printLine, say } from '../output.ts';
import { describeOverview, overviewOf } from '../retirement/overview.ts';

const MORE = `
The first table has the rules of \`stele retire\`, and the second the stores. With a name, both are
about the rules for that name, for names below it, and those that cover it. An observer or a learner
that is down is shown until you remove it with stele members remove. A name counts as erased only if
it is retired itself: for the name of a mark, isCoveredErased of --json says whether all that the
rules cover is erased.

This user needs permission to publish on $SRV.STATS.register, _register.*.pull and
_register.*.stream.check. A line says how far the stream of decisions is erased, if there is one.

Columns:
  made, by     when the rule was last requested, and what the request said of its sender
  state        erased; erasing; behind, if it lacks some of the rules; or down
  applied      how many changes of the rules the store has applied
  erased       for how many of these changes it has erased all values
  registers    how many registers it has erased so far
  freed bytes  how much of its journal that has freed

Examples:
  stele retired
  stele retired users.17
  stele retired users.17 --json | jq -e .isErased    # fails unless it is erased

Exit codes:
  0  the rules were printed, whether or not all is erased
  2  bad usage or input; or the prefix belongs to groups, or to several clusters
  3  there is no quorum, so rules may be missing; or no member answered; or one runs an unsupported
     release; or NATS cannot be reached or does not permit it`;

interface RetiredFlags extends ServiceFlags {
  readonly timeout?: number;
}

export function addRetiredCommand(program: Command): void {
  const command = program
    .command('retired')
    .description('Show the retired names, and how far each store has erased them')
    .argument('[name]', 'show only the rules that concern this name', checked(problemWithRetiredName))
    .addOption(statusTimeoutOption())
    .option('--json', 'print the rules and the stores as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, retired));
  addServiceFlags(command);
}

async function retired(name: string | undefined, flags: RetiredFlags): Promise<number> {
  const { withConnection } = await import('../connect/connection.ts');
  const { memberSource } = await import('../admin/journal/pull.ts');
  const { takeRules } = await import('../admin/journal/entries.ts');
  const { listRules, withEarlierMoves } = await import('../retirement/rule-list.ts');
  const { streamProgressOf } = await import('../admin/stream/erasure.ts');
  return await withConnection(flags, async (connection) => {
    const before = await statusesOf(connection, flags);
    const entriesOf = ({ retirement }: ServiceStatus) => retirement?.entries ?? 0;
    const fullest = before.reduce((a, b) => ((entriesOf(b) - entriesOf(a) || b.epoch - a.epoch) > 0 ? b : a));
    const source = memberSource(connection, subjectsOf(flags.prefix), fullest);
    const table = new Retirements();
    await takeRules(source, table, entriesOf(fullest));
    const listed = listRules(table, Date.now(), name);
    const list = name === undefined ? listed : await withEarlierMoves(listed, name, source);
    // If the rules are later than the statuses, all stores would seem to be behind.
    const answers = list.entries > entriesOf(fullest) ? await statusesOf(connection, flags) : before;
    const stream =
      list.entries === 0 ? undefined : await streamProgressOf(connection, subjectsOf(flags.prefix), answers, list);
    const overview = overviewOf(list, answers, stream);
    await printLine(flags.json ? JSON.stringify(overview) : describeOverview(overview, name));
    if (overview.quorum) return EXIT.ok;
    say('stele: There is no quorum, so rules may be missing. Run stele status.');
    return EXIT.unavailable;
  });
}

/** @throws BadInputError if NATS distributes the prefix over groups, and as `answersOf` and `requireSupported`. */
async function statusesOf(connection: NatsConnection, flags: RetiredFlags): Promise<readonly ServiceStatus[]> {
  const { prefix, inboxPrefix, timeout } = flags;
  const { askForStatus } = await import('../admin/cluster/gather.ts');
  const { groupsBehind } = await import('../status/groups.ts');
  const answers = await askForStatus(connection, { inboxPrefix, prefixes: [prefix] }, timeout);
  const groups = answers.some((answer) => answer.prefix === prefix) ? [] : await groupsBehind(connection, flags);
  if (groups.length > 0) {
    throw new BadInputError(
      `The prefix ${prefix} belongs to groups, and each has its own rules. Ask each with its --prefix (members answer on ${groups.join(', ')}).`,
    );
  }
  const statuses = answersOf(answers, prefix);
  requireSupported(statuses, 'It is not known what is erased.');
  return statuses;
}
