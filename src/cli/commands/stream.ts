import type { Command } from 'commander';
import { action, EXIT } from '../failure.ts';
import { acceptLossOption, addServiceFlags, domainOption, outputFile, wholeNumber } from '../options.ts';
import { printLine } from '../output.ts';
import { backup } from '../stream/backup.ts';
import { contextOf, requireNoGroups, type StreamAction, type StreamFlags } from '../stream/context.ts';
import { create, info } from '../stream/create.ts';
import { repair, verify } from '../stream/verify.ts';

/** The most replicas of JetStream. */
const REPLICAS_MAX = 5;
/** The largest number that `wholeNumber` parses: about a petabyte. */
const STREAM_BYTES_MAX = 999_999_999_999_999;
const NOT_FOR_GROUPS: readonly StreamAction[] = [create, verify, repair];

const ABOUT = `
The stream of decisions is a JetStream stream with one message for each decided register. Any
JetStream consumer can read it, from the start or from where it stopped. The members fill it and
keep it complete, including decisions that are older than the stream. See docs/STREAM.md.
Groups (docs/SCALE.md) cannot have a stream.

Examples:
  stele stream create               # safe to repeat
  stele stream verify               # does it have every decision, once, with its value?
  stele stream repair               # after JetStream has lost messages
  stele stream backup stream.backup # after the members have lost decisions`;

const CREATE = `
The stream gets three replicas on a cluster of NATS servers, and one on a single server. An existing
stream with other settings is left unchanged, and the difference is printed.

Some NATS accounts require --max-bytes. A full stream keeps its decisions and refuses new ones.
Writes go on, and the members publish the missing decisions once there is room.

Examples:
  stele stream create
  stele stream create --replicas 5
  stele stream create --max-bytes 10000000000

Exit codes:
  0  the stream exists
  2  bad usage or input; or the stream exists with other settings; or the prefix belongs to groups
  3  NATS, JetStream or the members cannot be reached, or refused the request`;

const INFO = `
Examples:
  stele stream info
  stele stream info --json | jq .messages

Exit codes:
  0  the stream exists
  2  bad usage or input
  3  there is no stream; or NATS, JetStream or the members cannot be reached, or refused the request`;

const VERIFY = `
Each running member compares its journal with the stream, and each message of the stream is compared
with its register. If JetStream is slow, decisions made during the check may count as missing.
Do not delete a stream with messages that the members lack: it may have their only copy.

Examples:
  stele stream verify
  stele stream verify --json | jq .isWhole

Exit codes:
  0  every decision is in the stream, once, with the register's value
  1  decisions are missing, or messages differ from their registers; they are printed
  2  bad usage or input
  3  there is no stream; or a majority of the members did not answer; or NATS, JetStream or the
     members cannot be reached, or refused the request`;

const REPAIR = `
Each running member compares its whole journal with the stream and publishes the missing decisions.
Their sequences are later than before the loss, so consumers that had them get them again. Members
also do this on their own, behind the writes, and from the start if the stream has lost messages.

Examples:
  stele stream repair

Exit codes:
  0  every decision is in the stream
  2  bad usage or input
  3  there is no stream, or it is damaged beyond repair; or a majority of the members did not answer;
     or NATS, JetStream or the members cannot be reached, or refused the request`;

const BACKUP = `
This needs no member. Use it when members are lost: the stream may have decisions that are newer than
their backups. Give the file to stele restore together with those backups, which have the rules of
retirement. The file contains values, and only this user can access it (mode 0600).

It fails if the stream has lost messages, unless the members have published them again. Erased
decisions of retired names are no loss, but only a running member can explain large gaps by that.
With --accept-loss, it saves what is left.

Examples:
  stele stream backup stream.backup

Exit codes:
  0  the backup is on disk
  2  bad usage or input; or the file already exists and was left unchanged; or the stream has lost
     messages, and there is no backup
  3  there is no backup: there is no stream; or the disk failed; or NATS or JetStream cannot be
     reached, or refused the request`;

export function addStreamCommand(program: Command): void {
  const stream = program
    .command('stream')
    .description('Keep every decision in a JetStream stream')
    .addHelpText('after', ABOUT);
  const define = (name: string, description: string, more: string) => {
    const command = stream
      .command(name)
      .description(description)
      .addOption(domainOption())
      .option('--json', 'print the result as JSON')
      .addHelpText('after', more);
    addServiceFlags(command);
    return command;
  };
  const add = (name: string, run: StreamAction, description: string, more: string) =>
    define(name, description, more).action(
      action(EXIT.unavailable, (flags: StreamFlags) => runStreamAction(run, flags)),
    );
  add('create', create, 'Create the stream, if there is none', CREATE)
    .option('--replicas <n>', 'the number of NATS servers that keep it', wholeNumber(1, REPLICAS_MAX))
    .option(
      '--max-bytes <bytes>',
      'the size at which it refuses new decisions (default: no limit)',
      wholeNumber(1, STREAM_BYTES_MAX),
    );
  add('info', info, 'Show the size of the stream', INFO);
  add('verify', verify, 'Compare the stream with the registers', VERIFY);
  add('repair', repair, 'Publish the decisions that the stream lacks', REPAIR);
  define('backup', 'Copy the decisions of the stream into a file for stele restore', BACKUP)
    .argument('<file>', 'the file to create', outputFile)
    .addOption(acceptLossOption('the stream has lost messages'))
    .action(
      action(EXIT.unavailable, (file: string, flags: StreamFlags) =>
        runStreamAction((context) => backup(context, file), flags),
      ),
    );
}

async function runStreamAction(run: StreamAction, flags: StreamFlags): Promise<number> {
  const { withRegisters } = await import('../connect/connection.ts');
  return await withRegisters(flags, async (registers, connection) => {
    if (NOT_FOR_GROUPS.includes(run)) await requireNoGroups(connection, flags);
    const { code = EXIT.ok, data, lines } = await run(await contextOf(flags, registers, connection));
    await printLine(flags.json ? JSON.stringify(data) : lines.join('\n'));
    return code;
  });
}
