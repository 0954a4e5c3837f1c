import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, Option } from 'commander';
import type { NatsConnection } from 'nats';
import { UnavailableError } from '../../common/contract/errors.ts';
import { counted } from '../../common/contract/mark-words.ts';
import { problemWithPrefix } from '../../common/contract/names.ts';
import { runbookOf } from '../../common/contract/runbook.ts';
import { DEFAULT_PREFIX } from '../../common/contract/subjects.ts';
import { majority } from '../../protocol/quorum.ts';
import { answersOf, silence } from '../admin/cluster/answers.ts';
import type { MemberAnswer } from '../admin/cluster/gather.ts';
import { action, EXIT } from '../failure.ts';
import { listenForShutdown } from '../interruption.ts';
import { addServiceFlags, checked, type NatsFlags, statusTimeoutOption } from '../options.ts';
import { onReaderGone, printLine, say, writeOut } from '../output.ts';
import { straysAmong } from '../status/faults.ts';
import { regionLines } from '../status/regions.ts';
import { type ClusterReport, reportOf } from '../status/report.ts';
import { columnsOf } from '../status/table.ts';

const COLUMNS = ['member', 'state', 'incarnation', 'registers', 'lag', 'pending', 'version', 'note'] as const;
const WORDS: readonly string[] = ['member', 'state', 'version', 'note'];

/** Formats a report for people. The last line says whether there is a quorum. */
export function tableOf(report: ClusterReport): string {
  const { cluster, prefix, floor, clash, members, retirementRules, regions, warnings = [] } = report;
  const rows = members.map((row) => COLUMNS.map((name) => String(row[name] ?? '-')));
  return [
    `cluster ${cluster}, prefix ${prefix}${floor === null ? '' : `, floor ${floor}`}`,
    '',
    ...columnsOf([COLUMNS, ...rows], (column) => !WORDS.includes(COLUMNS[column] ?? '')),
    '',
    ...(regions === undefined ? [] : [...regionLines(members), '']),
    ...(retirementRules === undefined ? [] : [`retirement: ${counted(retirementRules, 'rule')}, see stele retired`]),
    ...warnings.map((warning) => `warning: ${warning}`),
    ...(clash === null ? [] : [`clash: ${clash}`]),
    quorumLine(report),
    ...(report.quorum ? [] : [`See ${runbookOf(clash === null ? 'no-quorum' : 'other-cluster')}`]),
  ].join('\n');
}

function quorumLine({ quorum, serving, clash, size }: ClusterReport): string {
  const up = `${serving} of ${size} members up`;
  if (quorum) return `quorum: yes, ${up}`;
  if (clash !== null) return `quorum: no, ${up}, but not of one cluster`;
  const needed = majority(size);
  const lack = serving < needed ? `and ${needed} are needed` : `but ${needed} must hear each other`;
  return `quorum: no, ${up}, ${lack}: until then writes are unknown and reads unavailable`;
}

const WATCH_PAUSE_MS = 2_000;
/** The control sequences of terminals that clear the screen and move to its first line. */
const CLEAR_SCREEN = '\x1b[2J\x1b[H';

/** The prefixes if none are given. Then any other prefix will do if only one answers. */
const UNGIVEN: readonly string[] = [DEFAULT_PREFIX];

const MORE = `
There is one table for each prefix, or one line with --json. Without --prefix, if only one cluster
answers, it is shown whatever its prefix. This user needs permission to publish on
$SRV.STATS.register.

A failure does not show that the cluster is down: the cause may be a certificate, or a slow member.
--expect-down succeeds only if each member has answered or NATS has said that it does not listen,
and there is no quorum. It also needs permission to publish on _<prefix>.*.status.get.

Columns:
  incarnation  rises with each start and with each change of members
  registers    how many registers the member has a state of
  lag          how many fewer it has than the fullest member that answered
  pending      operations in progress or waiting at the member
  version      its release of stele; a warning follows if that is too old

If the members are in several regions (docs/REGIONS.md), a second table shows the region of each,
its round trips to the others, and whether it takes its region's writes. A warning follows if the
loss of one region would leave no majority, or if a NATS server is too old for regions.

Examples:
  stele status
  stele status --watch
  stele status --json | jq .quorum
  stele status --prefix stele.0,stele.1,stele.2           # several groups (docs/SCALE.md)
  until stele status > /dev/null 2>&1; do sleep 1; done   # wait for a quorum

Exit codes:
  0  there is a quorum: a majority of the members serve and hear each other, on each prefix; with
     --watch: stopped on request; with --expect-down: there is none, on each prefix
  1  with --expect-down: there is a quorum
  2  bad usage or input; or members of several clusters answered: choose one with --cluster
  3  there is no quorum, or two clusters with one name hide whether there is; or no member answered;
     or NATS cannot be reached or trusted, rejected this user, or does not permit the request; with
     --expect-down: it is not known whether there is a quorum`;

interface StatusFlags extends NatsFlags {
  readonly prefix: readonly string[];
  readonly json?: true;
  readonly timeout?: number;
  readonly cluster?: string;
  readonly watch?: true;
  readonly expectDown?: true;
}

export function addStatusCommand(program: Command): void {
  const command = program
    .command('status')
    .description('Show each member, and whether there is a quorum')
    .option('--cluster <name>', 'the cluster to show, if several share the prefix')
    .addOption(statusTimeoutOption())
    .option('--watch', 'repeat until Ctrl-C')
    .addOption(new Option('--expect-down', 'succeed only if there is certainly no quorum').conflicts('watch'))
    .option('--json', 'print the report as JSON, one line each')
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, status));
  const prefixes = new Option('--prefix <prefixes>', 'the first part of all subjects; separate several by commas')
    .argParser((text) => text.split(',').map(checked(problemWithPrefix)))
    .default(UNGIVEN, DEFAULT_PREFIX);
  addServiceFlags(command, prefixes);
}

async function status(flags: StatusFlags): Promise<number> {
  const { withConnection } = await import('../connect/connection.ts');
  return await withConnection(flags, async (connection) => {
    const show = () => showOnce(connection, flags);
    return flags.watch ? await again(show) : await show();
  });
}

async function showOnce(connection: NatsConnection, flags: StatusFlags): Promise<number> {
  const { prefix, cluster, timeout, json, inboxPrefix, expectDown } = flags;
  const { askForStatus, silentOf } = await import('../admin/cluster/gather.ts');
  const answers = await askForStatus(connection, { inboxPrefix, prefixes: prefix }, timeout);
  // Without any answer, NATS has said that nobody listens.
  if (expectDown && answers.length === 0) return await showNobody(flags);
  const prefixes = prefix === UNGIVEN && !expectDown ? prefixesAmong(answers, cluster) : prefix;
  const silent = silentOf(prefixes, answers);
  const reports = prefixes
    .filter((prefix) => !silent.includes(prefix))
    .map((prefix) => {
      const strays = cluster === undefined ? straysAmong(answers, prefix) : [];
      const others = answers.filter((answer) => !strays.includes(answer));
      return reportOf(answersOf(others, prefix, cluster), strays);
    });
  const shown = reports.map((report) => (json ? JSON.stringify(report) : tableOf(report)));
  if (flags.watch && process.stdout.isTTY) await writeOut(CLEAR_SCREEN);
  if (shown.length > 0) await printLine(shown.join(json ? '\n' : '\n\n'));
  if (silent.length > 0) throw silence(answers, silent, cluster);
  if (expectDown) return await judgeOutage(connection, reports, timeout);
  return reports.every(({ quorum }) => quorum) ? EXIT.ok : EXIT.unavailable;
}

async function showNobody({ json }: StatusFlags): Promise<number> {
  await printLine(json ? JSON.stringify({ quorum: false, members: [] }) : 'quorum: no, no member is connected to NATS');
  return EXIT.ok;
}

async function judgeOutage(
  connection: NatsConnection,
  reports: readonly ClusterReport[],
  timeoutMs?: number,
): Promise<number> {
  if (reports.some(({ quorum }) => quorum)) return EXIT.otherwise;
  const { confirmOutage } = await import('../status/outage.ts');
  for (const report of reports) await confirmOutage(connection, report, timeoutMs);
  return EXIT.ok;
}

/**
 * Finds the prefix to show if none was given: the only one on which members of the cluster answered, or the default
 * one.
 */
function prefixesAmong(all: readonly MemberAnswer[], cluster: string | undefined): readonly string[] {
  const answers = all.filter((answer) => cluster === undefined || answer.cluster === cluster);
  const found = [...new Set(answers.map(({ prefix }) => prefix))];
  return found.length === 1 ? found : UNGIVEN;
}

/** Prints the status repeatedly until the command is stopped. If nobody answers, it reports that and continues. */
async function again(show: () => Promise<number>): Promise<number> {
  const { signal, request } = listenForShutdown();
  onReaderGone(() => request('nobody reads its output'));
  while (!signal.aborted) {
    try {
      await show();
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      say(`stele: ${error.message}`);
    }
    await sleep(WATCH_PAUSE_MS, undefined, { signal }).catch(() => undefined);
  }
  return EXIT.ok;
}
