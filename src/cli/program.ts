import { Command, type Option } from 'commander';
import { VERSION } from '../common/version.ts';
import { addAssignCommand } from './commands/assign.ts';
import { addBackupCommand } from './commands/backup.ts';
import { addCellCommand } from './commands/cell.ts';
import { addCompactCommand } from './commands/compact.ts';
import { addCompletionCommand } from './commands/completion.ts';
import { addDevCommand, addKeepCommand } from './commands/dev.ts';
import { addExportCommand } from './commands/export.ts';
import { addImportCommand } from './commands/import.ts';
import { addInitCommand } from './commands/init.ts';
import { addLeadCommand } from './commands/lead.ts';
import { addListCommand } from './commands/list.ts';
import { addLockCommand } from './commands/lock.ts';
import { addMembersCommand } from './commands/members.ts';
import { addNodeCommand } from './commands/node.ts';
import { addOnceCommand } from './commands/once.ts';
import { addPageCommand } from './commands/page.ts';
import { addReadCommand } from './commands/read.ts';
import { addReportCommand } from './commands/report.ts';
import { addRestoreCommand } from './commands/restore.ts';
import { addRetireCommand } from './commands/retire.ts';
import { addRetiredCommand } from './commands/retired.ts';
import { addStatusCommand } from './commands/status.ts';
import { addStreamCommand } from './commands/stream.ts';
import { addVerifyCommand } from './commands/verify.ts';
import { addWatchCommand } from './commands/watch.ts';
import { addWriteCommand } from './commands/write.ts';
import { withVariable } from './environment.ts';

const MORE = `
Start here:
  stele dev                        # a whole cluster on this machine
  stele write orders.17 alice      # in another terminal
  stele read orders.17

Every flag has an environment variable: see \`stele <command> --help\`. STELE_DEBUG=1 adds stack
traces to errors.`;

/** A command whose flags all have an environment variable: `STELE_OP_ID` for `--op-id`, unless they name another. */
class SteleCommand extends Command {
  override createCommand(name?: string): Command {
    return new SteleCommand(name);
  }

  override addOption(option: Option): this {
    const variable = `STELE_${option.name().replaceAll('-', '_').toUpperCase()}`;
    return super.addOption(withVariable(option, option.envVar ?? variable));
  }
}

export function createProgram(): Command {
  const program = new SteleCommand('stele')
    .description('A fault-tolerant, write-once distributed register on NATS.')
    .version(VERSION, '--version', 'print the version')
    .showHelpAfterError('(See --help for flags and examples.)')
    .addHelpText('after', MORE)
    .configureOutput({ outputError: (sentence, write) => write(withoutValues(sentence)) })
    .exitOverride();
  addDevCommand(program);
  addInitCommand(program);
  addNodeCommand(program);
  addWriteCommand(program);
  addReadCommand(program);
  addCellCommand(program);
  addListCommand(program);
  addWatchCommand(program);
  addLockCommand(program);
  addLeadCommand(program);
  addOnceCommand(program);
  addStatusCommand(program);
  addPageCommand(program);
  addMembersCommand(program);
  addRetireCommand(program);
  addRetiredCommand(program);
  addStreamCommand(program);
  addBackupCommand(program);
  addVerifyCommand(program);
  addCompactCommand(program);
  addAssignCommand(program);
  addRestoreCommand(program);
  addExportCommand(program);
  addImportCommand(program);
  addReportCommand(program);
  addCompletionCommand(program);
  addKeepCommand(program);
  return program;
}

/** Matches a flag. The limit is longer than any flag of stele, and shorter than most secrets with their flag. */
const FLAG = /^--[a-z][a-z-]{0,19}(?==|$)/;
const COMMAND = /^[a-z][a-z-]{0,11}$/;

/**
 * Deletes the values that the user typed from a message of the parser: one may be a misplaced password. Flags and
 * commands stay, so that a typing error is visible.
 */
export function withoutValues(sentence: string): string {
  return (
    sentence
      .replace(/command-argument value '.*' is invalid for/s, 'invalid value for')
      .replace(/ (?:argument|value) (?:'.*'( from env '\w+')|'.*') is invalid/s, '$1 is invalid')
      // A reason may quote the value again. Only a value that may contain a user is deleted there.
      .replace(/"[^"]*@[^"]*"/g, 'The value')
      .replace(/unknown (option|command) '(.*)'/s, (_, kind: string, typed: string) => {
        const [known] = (kind === 'option' ? FLAG : COMMAND).exec(typed) ?? [];
        return known === undefined ? `unknown ${kind}` : `unknown ${kind} '${known}'`;
      })
  );
}

/** The character that replaces invalid UTF-8 in Node. */
const REPLACEMENT = '\ufffd';

/**
 * Describes an argument, or a variable of stele, with bytes that are not UTF-8. Returns undefined if there is none.
 * Such bytes would be written as another text, permanently.
 */
export function problemWithBytes(given: readonly string[], environment: NodeJS.ProcessEnv): string | undefined {
  const texts = [
    ...given.map((text, at) => [`Argument ${at + 1}`, text]),
    ...Object.entries(environment).flatMap(([name, text]) =>
      name.startsWith('STELE_') ? [[`The variable ${name}`, text]] : [],
    ),
  ];
  const [foreign] = texts.find(([, text]) => text?.includes(REPLACEMENT)) ?? [];
  if (foreign === undefined) return undefined;
  return `${foreign} has U+FFFD, which stands for bytes that are not UTF-8. Nothing was done. Pass a value on standard input (stele write <name> - < file), and anything else in UTF-8.`;
}
