import { type Command, Option } from 'commander';
import type { RegisterClient } from '../../client/index.ts';
import { BadInputError, RefusedError, SteleError } from '../../common/contract/errors.ts';
import { problemWithName } from '../../common/contract/names.ts';
import { EXIT, exitCodeOf, sentenceOf } from '../failure.ts';
import { checked, type ServiceFlags, wholeNumber } from '../options.ts';
import { say } from '../output.ts';
import { exitCodeOfEnding, Job } from './job.ts';

/* What `stele lock`, `lead` and `once` share: flags, help, and the exit codes of failures. */

export const HOW_IT_RUNS = `The command gets stele's standard streams, but runs in a session of its own: it can use a terminal
through them, and cannot open /dev/tty. Signals are passed on to its process group, and Ctrl-Z is
ignored. That group is killed with SIGKILL when the command ends, when the lease ends, and when stele
dies. This does not reach a child that has left the group, and comes late if stele or its machine is
paused. So let other systems refuse a lower STELE_TOKEN than they have seen.`;

/** Returns the help on exit codes, with the rows that differ between the commands. */
export function exitCodesWith(rows: string): string {
  return `Exit codes:
  0    the command has succeeded. If it fails, stele has its code, or 128 and its signal's number
  2    bad usage or input
${rows}
  125  stele failed, and did not start the command: NATS or the members cannot be used, or the name
       is retired
  126  the command cannot be executed; 127: it was not found
  129  SIGHUP while stele waited; 130: SIGINT; 143: SIGTERM`;
}

export interface JobFlags extends ServiceFlags {
  readonly lease?: number;
}

export interface KeyedJobFlags extends JobFlags {
  readonly scope: string;
  readonly keep?: string;
  readonly wait?: number;
}

/** A process takes a good part of a shorter lease to start. */
const LEASE_MS_MIN = 500;
const LEASE_MS_MAX = 60_000;
/** The longest time of a timer, which is 24 days. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

/** Adds a command that takes a name, and after `--` a command to run. */
export function addJobCommand(program: Command, name: string, operand: string, meaning: string): Command {
  const lease = 'the time for which the command outlasts an outage, and others wait after a crash, in milliseconds';
  return program
    .command(name)
    .usage(`[options] <${operand}> -- <command...>`)
    .argument(`<${operand}>`, meaning, checked(problemWithOperand))
    .argument('<command...>', 'the program and its arguments, after --')
    .option('--lease <ms>', lease, wholeNumber(LEASE_MS_MIN, LEASE_MS_MAX));
}

/** Adds the flags of a command whose operand is a key in a scope. */
export function addKeyFlags(command: Command, scope: string): void {
  // Locks and jobs need not share a scope, and STELE_KEEP belongs to `stele retire`.
  const own = (flag: string) => `STELE_${command.name().toUpperCase()}_${flag}`;
  const keep = 'erase the registers after this time, such as 7d; it must be the same in a whole scope';
  command
    .option('--wait <ms>', 'give up after this time; 0 only tries (default: never)', wholeNumber(0, TIMER_MS_MAX))
    .addOption(
      new Option('--scope <name>', 'the name below which the registers are; NATS must permit writing there')
        .env(own('SCOPE'))
        .argParser(checked(problemWithName))
        .default(scope),
    )
    .addOption(new Option('--keep <duration>', keep).env(own('KEEP')));
}

function problemWithOperand(text: string): string | undefined {
  return text === '' ? 'It is empty, as an unset variable would be.' : undefined;
}

/**
 * Connects, lets a recipe run the command, and sets the exit code.
 * @param hold returns the exit code of the command.
 */
export async function runJob(
  command: readonly string[],
  flags: JobFlags,
  hold: (registers: RegisterClient, job: Job) => Promise<number>,
): Promise<void> {
  const job = new Job(command);
  try {
    assertRunnable(command);
    const { withRegisters } = await import('../connect/connection.ts');
    process.exitCode = await withRegisters(flags, (registers) => hold(registers, job));
  } catch (error) {
    process.exitCode = reportFailure(error, job, flags);
  }
}

function assertRunnable(command: readonly string[]): void {
  if (process.platform === 'win32') throw new BadInputError('This needs process groups, which Windows does not have.');
  // Without the name, as from an unset variable, the parser would take the program for it, and run its first argument.
  const dashes = process.argv.indexOf('--');
  if (dashes === -1 || process.argv.length - dashes - 1 !== command.length || command[0] === '') {
    throw new BadInputError('Give one name, then --, and then the command. Nothing was started.');
  }
}

/** Says what went wrong, and returns the exit code. */
function reportFailure(error: unknown, { hasStarted, stoppedBy, signal }: Job, flags: JobFlags): number {
  if (stoppedBy !== undefined && error === signal.reason) {
    say(`stele: stopped by ${stoppedBy}, before the command ${hasStarted ? 'had finished' : 'was started'}.`);
    return exitCodeOfEnding({ type: 'signaled', signal: stoppedBy });
  }
  const isDenied = RefusedError.is(error) && error.status === 403 && 'scope' in flags;
  say(`stele: ${sentenceOf(error)}${isDenied ? ` The registers are below ${flags.scope}: see --scope.` : ''}`);
  if (hasStarted) return EXIT.leaseEnded;
  if (SteleError.is(error) && ['STELE_LOCK_HELD', 'STELE_IN_PROGRESS'].includes(error.code)) return EXIT.waitOver;
  return exitCodeOf(error, EXIT.notStarted) === EXIT.badInput ? EXIT.badInput : EXIT.notStarted;
}
