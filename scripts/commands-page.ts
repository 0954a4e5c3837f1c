import type { Command } from 'commander';
import { createProgram } from '../src/cli/program.ts';

const HEAD = `# Commands

Written from the commands' help by \`npm run docs\`.

\`stele <command> --help\` explains each flag, and has examples. Every flag has an environment variable,
such as \`STELE_OP_ID\` for \`--op-id\`. The page on security explains the flags for
[credentials and TLS](SECURITY.md#credentials-and-tls).
`;

const EXIT_CODES = `## Exit codes

| code | meaning |
| --- | --- |
| 0 | done: won, read, a quorum is there, stopped on request |
| 1 | a negative answer, such as lost or empty, or a failure; each command's \`--help\` says which |
| 2 | bad usage or input: nothing was started |
| 3 | no reliable answer: unknown, unavailable, no quorum, or NATS cannot be used |
| 4 | the store may not be used |
| 5 | SQLite's driver, or the package that locks files, is missing |
| 6 | the name is [retired](RETIRE.md): \`write\`, \`read\`, \`watch\` |
| 7 | members hold different decisions, or have lost one: [\`members verify\`](OPERATIONS.md#compare-the-members) |
| 123 to 127 | [\`lock\`, \`lead\` and \`once\`](RECIPES.md#from-a-shell) killed their command, or did not start it. Otherwise they exit with its code |
| 129, 130, 143 | a second SIGHUP, SIGINT or SIGTERM: \`node\` and \`dev\` exit at once. After the first signal they finish their work |
`;

/** The page of all commands, made from their help. */
export async function commandsPage(): Promise<string> {
  const all = leavesOf(await createProgram());
  const shared = flagsOf(all.find((command) => command.name() === 'status')).filter((flag) =>
    all.every((command) => !flagsOf(command).includes('--nats') || flagsOf(command).includes(flag)),
  );
  const rows = all.map((command) => {
    const flags = flagsOf(command);
    const own = flags.includes('--nats') ? flags.filter((flag) => !shared.includes(flag)) : flags;
    return `| \`${usageOf(command)}\` | ${command.description()} | ${flags.includes('--nats') ? 'yes' : ''} | ${listOf(own)} |`;
  });
  return `${HEAD}
| command | what it does | connects | its own flags |
| --- | --- | --- | --- |
${rows.join('\n')}

Every command that connects also takes these:

    ${shared.join(' ')}

${EXIT_CODES}`;
}

function leavesOf(command: Command): Command[] {
  const shown = command.createHelp().visibleCommands(command);
  const below = shown.filter((one) => command.commands.includes(one));
  return below.length === 0 ? [command] : below.flatMap(leavesOf);
}

function flagsOf(command: Command | undefined): string[] {
  return command?.options.flatMap(({ hidden, long }) => (hidden ? [] : (long ?? []))) ?? [];
}

function usageOf(command: Command): string {
  const parent = command.parent === null ? '' : usageOf(command.parent);
  const operands = command.registeredArguments.map((operand) => {
    const name = operand.name() + (operand.variadic ? '...' : '');
    return operand.required ? `<${name}>` : `[${name}]`;
  });
  return [parent, command.name(), ...operands].join(' ').trim();
}

function listOf(flags: readonly string[]): string {
  return flags.map((flag) => `\`${flag}\``).join(' ');
}
