import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { createProgram } from '../src/cli/program.ts';

const HEAD = `# Commands

Written from the commands' help by \`npm run commands\`.

\`stele <command> --help\` explains each flag, and has examples. Every flag has an environment variable,
such as \`STELE_OP_ID\` for \`--op-id\`. Other pages have the flags for
[credentials and TLS](SECURITY.md#credentials-and-tls), and the
[exit codes](OPERATIONS.md#exit-codes).
`;

/** The page of all commands, made from their help. */
export function commandsPage(): string {
  const all = leavesOf(createProgram());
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
`;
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

const [, script] = process.argv;
if (script === fileURLToPath(import.meta.url)) {
  writeFileSync(new URL('../docs/COMMANDS.md', import.meta.url), commandsPage());
}
