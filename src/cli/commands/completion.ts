import { Argument, type Command } from 'commander';
import { action, EXIT } from '../failure.ts';
import { writeOut } from '../output.ts';

const MORE = `
Examples:
  stele completion bash >> ~/.bashrc
  stele completion zsh >> ~/.zshrc        # after the line with compinit
  stele completion fish > ~/.config/fish/completions/stele.fish

Exit codes:
  0  the script was printed
  2  bad usage`;

/** The makers of the script for each shell. No script starts a process when a key is pressed. */
const SCRIPTS = { bash, zsh, fish };

export function addCompletionCommand(program: Command): void {
  program
    .command('completion')
    .description('Print a script that completes commands and flags in a shell')
    .addArgument(new Argument('<shell>', 'the shell').choices(Object.keys(SCRIPTS)))
    .addHelpText('after', MORE)
    .action(
      action(EXIT.otherwise, async (shell: keyof typeof SCRIPTS) => {
        const commands = program.createHelp().visibleCommands(program).map(completedOf);
        await writeOut(SCRIPTS[shell](program.name(), commands));
        return EXIT.ok;
      }),
    );
}

/** The completions of one command. */
interface Completed {
  readonly name: string;
  readonly description: string;
  readonly flags: readonly { readonly name: string; readonly description: string; readonly takesValue: boolean }[];
  /** The possible first arguments. If there are none, the shell offers files. */
  readonly words: readonly string[];
}

function completedOf(command: Command): Completed {
  const flags = command.createHelp().visibleOptions(command);
  return {
    name: command.name(),
    description: command.description(),
    flags: flags.flatMap(({ long, description, required }) =>
      long === undefined || long === null ? [] : [{ name: long, description, takesValue: required }],
    ),
    words: command.registeredArguments[0]?.argChoices ?? [],
  };
}

function bash(program: string, commands: readonly Completed[]): string {
  const cases = commands.map(
    ({ name, flags, words }) =>
      `    *:${name}) flags='${flags.map((flag) => flag.name).join(' ')}' words='${words.join(' ')}' ;;`,
  );
  return `# bash completion of ${program}. Where it offers nothing, bash offers files.
_${program}() {
  local flags='' words=''
  COMPREPLY=()
  case "$COMP_CWORD:\${COMP_WORDS[1]}" in
    1:*) words='${commands.map(({ name }) => name).join(' ')}' ;;
${cases.join('\n')}
  esac
  [[ $2 == -* ]] && words=$flags
  COMPREPLY=($(compgen -W "$words" -- "$2"))
}
complete -o default -F _${program} ${program}
`;
}

function zsh(program: string, commands: readonly Completed[]): string {
  const entry = (name: string, description: string) => quoted(`${name}:${description}`);
  const cases = commands.map(
    ({ name, flags, words }) =>
      `    ${name}) flags=(${flags.map((flag) => entry(flag.name, flag.description)).join(' ')}) words_of=(${words.join(' ')}) ;;`,
  );
  return `#compdef ${program}
_${program}() {
  local -a commands flags words_of
  commands=(${commands.map(({ name, description }) => entry(name, description)).join(' ')})
  if (( CURRENT == 2 )); then
    _describe command commands
    return
  fi
  case $words[2] in
${cases.join('\n')}
  esac
  if [[ $PREFIX == -* ]]; then
    _describe -o flag flags
  elif (( $#words_of )); then
    compadd -a words_of
  else
    _files
  fi
}
compdef _${program} ${program}
`;
}

function fish(program: string, commands: readonly Completed[]): string {
  const lines = commands.flatMap(({ name, description, flags, words }) => {
    const within = `complete -c ${program} -n '__fish_seen_subcommand_from ${name}'`;
    return [
      `complete -c ${program} -n __fish_use_subcommand -f -a ${name} -d ${quoted(description)}`,
      ...flags.map(
        (flag) => `${within} -l ${flag.name.slice(2)}${flag.takesValue ? ' -r' : ''} -d ${quoted(flag.description)}`,
      ),
      ...(words.length === 0 ? [] : [`${within} -f -a '${words.join(' ')}'`]),
    ];
  });
  return `${lines.join('\n')}\n`;
}

/** Quotes a text for zsh and fish. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
