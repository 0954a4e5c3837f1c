import { type Command, InvalidArgumentError } from 'commander';
import type { NatsConnection } from 'nats';
import type { RegisterClient, RetireOptions, RetireOutcome, RetirePreview } from '../../client/index.ts';
import { assertMissesNoKeys } from '../../client/retiring/recipe-keys.ts';
import { BadInputError, RefusedError, UnavailableError } from '../../common/contract/errors.ts';
import { describeLag, showTime } from '../../common/contract/mark-words.ts';
import { asSender, parseRetirement, problemWithRetiredName } from '../../common/contract/retirement.ts';
import { subjectsOf } from '../../common/contract/subjects.ts';
import type { Retirement } from '../../protocol/retirement.ts';
import { requireSupported } from '../admin/cluster/releases.ts';
import { NOT_ERASABLE } from '../admin/stream/erasure-verdict.ts';
import { action, EXIT } from '../failure.ts';
import { addServiceFlags, checkedName, OPERATION_TIMEOUT_MS, type ServiceFlags, timeoutOption } from '../options.ts';
import { printLine, say } from '../output.ts';
import { isConfirmed } from '../retirement/confirm.ts';
import { describePreview } from '../retirement/preview.ts';
import { localSender } from '../retirement/sender.ts';
import { meaningOf } from '../retirement/words.ts';

const MORE = `
A retired name can never be written or read again, and its value is erased. This cannot be undone,
so the command first counts the registers, warns of what looks like a slip, and asks. With --yes it
warns and goes on. Repeating it is harmless.

A mark covers <name>.<token> and all names below that, if the token is before the mark. A time mark
covers dates (2026-10, 2026-10-31, 2026-10-31T23) that have ended by then, UUIDv7s and ULIDs.
docs/RETIRE.md has more.

A time mark is refused if most ids below the name have impossible times: they are random, and some
look old by chance. So it needs the count, unless the disks are too full for that or this user may
not list. With groups, the user must be permitted to read and list. Other rules go on without it.

The idempotency keys of a scope have their mark on <scope>._keys. Use that name: a time mark on the
scope itself is refused, unless it has one already.

This user needs permission to publish on $RETIRE.register.@.<name>, and to list the registers. The
members need permission to subscribe to $RETIRE.register.@.>.

Examples:
  stele retire orders.2024               # that name, and all below it
  stele retire ledger --before 5000      # ledger.0 to ledger.4999
  stele retire leader --before epoch-40  # leader.epoch-0 to leader.epoch-39
  stele retire pay --before 2026-11-01   # or a time: 2026-11-01T12:30:00Z
  stele retire pay --keep 7d --dry-run   # a mark that moves; units are s, m (minutes), h and d
  stele retire pay --keep forever        # stops that mark; retires nothing, and does not ask

Exit codes:
  0  retired: a majority of the members has the rule; with --dry-run: counted
  1  the answer to the question was not yes: nothing was retired
  2  bad usage or input, a mark in the future, over random ids or beside <name>._keys, too many
     rules, or neither a terminal nor --yes: nothing was retired
  3  unknown (it may still take effect); or nothing was retired, because there is no quorum, a
     member or an observer runs an unsupported release, or NATS cannot be reached or does not
     permit it`;

interface RetireFlags extends ServiceFlags {
  readonly timeout: number;
  readonly before?: string;
  readonly keep?: string;
  readonly by?: string;
  readonly yes?: true;
  readonly dryRun?: true;
}

type Mark = Pick<RetireOptions, 'before' | 'keep'>;

export function addRetireCommand(program: Command): void {
  const command = program
    .command('retire')
    .description('Close names for ever, and erase their values')
    .argument('<name>', 'the name, such as orders.2024', checkedName(problemWithRetiredName))
    .option('--before <mark>', 'only the names below it before this number, stem and number, or time', once)
    .option('--keep <duration>', 'only the names below it with a time older than this, from now on', once)
    .option('--by <sender>', 'the sender, for the record; kept for ever (default: user@host)', asSender)
    .option('--yes', 'do not ask')
    .option('--dry-run', 'count the registers, and change nothing')
    .addOption(timeoutOption('each answer', OPERATION_TIMEOUT_MS))
    .option('--json', 'print the outcome as JSON')
    .addHelpText('after', MORE)
    .action(action(EXIT.unavailable, retire));
  addServiceFlags(command);
}

/** Refuses a second value of a flag. The parser would silently keep the last. */
function once(text: string, previous: string | undefined): string {
  if (previous === undefined || previous === text) return text;
  throw new InvalidArgumentError('It is given twice, with different values. Give it once. Nothing was retired.');
}

async function retire(name: string, flags: RetireFlags): Promise<number> {
  const { before, keep, prefix } = flags;
  const mark = { ...(before !== undefined && { before }), ...(keep !== undefined && { keep }) };
  const rule = checkedRule(name, mark);
  const { withRegisters } = await import('../connect/connection.ts');
  const { isGroup } = await import('../status/groups.ts');
  const { isNotErasable } = await import('../admin/stream/erasure.ts');
  return await withRegisters(flags, async (registers, connection) => {
    if (await isGroup(connection, prefix)) {
      throw new BadInputError(
        `The prefix ${prefix} is that of one group, and ${name} may be in another. Nothing was retired. Use the prefix that the clients use.`,
      );
    }
    await checkReleases(connection, rule, flags);
    await checkStop(registers, rule);
    await tell(meaningOf(rule, Date.now()), flags);
    const preview = stopsMark(rule) ? undefined : await showPreview(registers, rule, mark, flags);
    if (!stopsMark(rule) && (await isNotErasable(connection, subjectsOf(prefix))))
      say(`stele: warning: ${NOT_ERASABLE}`);
    const { outcome, isNew, lagMs } = await carryOut(registers, rule, mark, flags);
    const sentence = isNew === false ? 'nothing was changed, because the rules already say so' : SENTENCES[outcome];
    const text = [`${outcome}: ${sentence}`, ...(lagMs === undefined ? [] : [describeLag(name, lagMs)])].join('\n');
    await printLine(flags.json ? JSON.stringify({ outcome, rule, ...preview, isNew, lagMs }) : text);
    return outcome === 'declined' ? EXIT.otherwise : EXIT.ok;
  });
}

/** Refuses members of an unsupported release, unless the request retires nothing. */
async function checkReleases(connection: NatsConnection, rule: Retirement, flags: RetireFlags): Promise<void> {
  if (flags.dryRun || stopsMark(rule)) return;
  const { askIfPossible } = await import('../admin/cluster/present.ts');
  requireSupported(await askIfPossible(connection, flags), 'Nothing was retired.');
}

/** Refuses to stop a mark that is on another name, also in a dry run. Other rules get this check with their count. */
async function checkStop(registers: RegisterClient, rule: Retirement): Promise<void> {
  if (stopsMark(rule)) await assertMissesNoKeys(rule, (name) => registers.readBytes(name));
}

const SENTENCES = {
  'dry-run': 'nothing was changed',
  declined: 'nothing was retired',
  stopped: 'the mark stays where it is',
  retired: '`stele retired` shows when the values are erased',
} as const;

async function carryOut(
  registers: RegisterClient,
  rule: Retirement,
  mark: Mark,
  { dryRun, yes, by }: RetireFlags,
): Promise<{ readonly outcome: keyof typeof SENTENCES } & Partial<RetireOutcome>> {
  if (dryRun) return { outcome: 'dry-run' };
  if (!yes && !stopsMark(rule) && !(await isConfirmed())) return { outcome: 'declined' };
  const result = await registers.retire(rule.name, { ...mark, by: by || localSender() });
  return { outcome: stopsMark(rule) ? 'stopped' : 'retired', ...result };
}

function stopsMark(rule: Retirement): boolean {
  return rule.kind === 'keep' && rule.keepMs === null;
}

/** Prints a text for people. With `--json`, standard output has the outcome only. */
async function tell(text: string, { json }: RetireFlags): Promise<void> {
  if (json) say(text);
  else await printLine(text);
}

/** @throws BadInputError for a mark of no known form, or in the future. The members check their own clocks too. */
function checkedRule(name: string, mark: Mark): Retirement {
  const rule = parseRetirement(name, mark);
  if (typeof rule === 'string') throw new BadInputError(`${rule} Nothing was retired.`);
  if (rule.kind !== 'time' || rule.before <= Date.now()) return rule;
  throw new BadInputError(
    `The mark ${showTime(rule.before)} is in the future: by this machine's clock it is ${showTime(Date.now())}. Nothing was retired.`,
  );
}

/** Part of the answer of a member whose disk has no room to list registers. */
const NO_INDEX = 'cannot write its index of names';

/**
 * Prints the count and the warnings.
 * @throws BadInputError if the rule would erase registers by chance.
 */
async function showPreview(
  registers: RegisterClient,
  rule: Retirement,
  mark: Mark,
  flags: RetireFlags,
): Promise<RetirePreview | undefined> {
  const preview = await registers
    .retire(rule.name, { ...mark, dryRun: true })
    .catch((error: unknown) => goOnUncounted(error, rule, flags));
  if (preview === undefined) return undefined;
  if (preview.danger !== undefined) throw new BadInputError(`${preview.danger} Nothing was retired.`);
  await tell(describePreview(preview), flags);
  for (const warning of preview.warnings ?? []) say(`stele: warning: ${warning}`);
  return preview;
}

/**
 * Says that the registers were not counted. Retiring goes on, because it is the way out of a full disk. But only the
 * count shows whether a time mark is safe, so that stops if another try can get it.
 * @throws the error, if retiring must not go on.
 */
function goOnUncounted(error: unknown, { kind }: Retirement, { dryRun, yes }: RetireFlags): undefined {
  if (!(RefusedError.is(error) || UnavailableError.is(error))) throw error;
  const isDiskFull = error.message.includes(NO_INDEX);
  const isDenied = RefusedError.is(error) && error.status === 403;
  if (!(dryRun ? isDiskFull : yes || process.stdin.isTTY)) throw error;
  if ((kind === 'time' || kind === 'keep') && !isDiskFull && !isDenied) {
    throw new UnavailableError(
      `The registers could not be listed, so it is not known whether their ids have times. Nothing was retired. Run it again, or retire by name. ${error.message}`,
      error,
    );
  }
  say(
    isDenied
      ? 'stele: NATS does not permit this user to list the registers, so they are not counted.'
      : `stele: warning: It could not count the registers, and goes on without. ${error.message}`,
  );
}
