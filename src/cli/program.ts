import { Command, type Option } from 'commander';
import { VERSION } from '../common/version.ts';
import { withVariable } from './environment.ts';

const COMMANDS: Readonly<Record<string, () => Promise<(program: Command) => void>>> = {
  dev: async () => (await import('./commands/dev.ts')).addDevCommand,
  init: async () => (await import('./commands/init.ts')).addInitCommand,
  node: async () => (await import('./commands/node.ts')).addNodeCommand,
  write: async () => (await import('./commands/write.ts')).addWriteCommand,
  read: async () => (await import('./commands/read.ts')).addReadCommand,
  cell: async () => (await import('./commands/cell.ts')).addCellCommand,
  list: async () => (await import('./commands/list.ts')).addListCommand,
  watch: async () => (await import('./commands/watch.ts')).addWatchCommand,
  lock: async () => (await import('./commands/lock.ts')).addLockCommand,
  lead: async () => (await import('./commands/lead.ts')).addLeadCommand,
  once: async () => (await import('./commands/once.ts')).addOnceCommand,
  status: async () => (await import('./commands/status.ts')).addStatusCommand,
  page: async () => (await import('./commands/page.ts')).addPageCommand,
  members: async () => (await import('./commands/members.ts')).addMembersCommand,
  retire: async () => (await import('./commands/retire.ts')).addRetireCommand,
  retired: async () => (await import('./commands/retired.ts')).addRetiredCommand,
  stream: async () => (await import('./commands/stream.ts')).addStreamCommand,
  backup: async () => (await import('./commands/backup.ts')).addBackupCommand,
  verify: async () => (await import('./commands/verify.ts')).addVerifyCommand,
  compact: async () => (await import('./commands/compact.ts')).addCompactCommand,
  assign: async () => (await import('./commands/assign.ts')).addAssignCommand,
  restore: async () => (await import('./commands/restore.ts')).addRestoreCommand,
  export: async () => (await import('./commands/export.ts')).addExportCommand,
  import: async () => (await import('./commands/import.ts')).addImportCommand,
  report: async () => (await import('./commands/report.ts')).addReportCommand,
  completion: async () => (await import('./commands/completion.ts')).addCompletionCommand,
  keep: async () => (await import('./commands/dev.ts')).addKeepCommand,
};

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

/** @param typed the first argument. If it is a command, the others are left out, because loading them takes time. */
export async function createProgram(typed = ''): Promise<Command> {
  const program = new SteleCommand('stele')
    .description('A fault-tolerant, write-once distributed register on NATS.')
    .version(VERSION, '--version', 'print the version')
    .showHelpAfterError('(See --help for flags and examples.)')
    .addHelpText('after', MORE)
    .configureOutput({ outputError: (sentence, write) => write(withoutValues(sentence)) })
    .exitOverride();
  const only = Object.hasOwn(COMMANDS, typed) && typed !== 'completion' ? COMMANDS[typed] : undefined;
  const loaders = only === undefined ? Object.values(COMMANDS) : [only];
  for (const add of await Promise.all(loaders.map((load) => load()))) add(program);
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
