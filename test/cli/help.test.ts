import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { EXIT } from '../../src/cli/failure.ts';
import { createProgram } from '../../src/cli/program.ts';
import { run } from './support.ts';

/** The exit codes after SIGHUP, SIGINT and SIGTERM. */
const SIGNAL_CODES = [129, 130, 143];
const PUBLIC = (await createProgram()).commands.filter((command) => command.name() !== 'keep');

/** Lists the commands that have no subcommands, with their full names. */
function leavesOf(command: Command, name = command.name()): [string, Command][] {
  if (command.commands.length === 0) return [[name, command]];
  return command.commands.flatMap((child) => leavesOf(child, `${name} ${child.name()}`));
}

function helpOf(command: Command): string {
  let help = '';
  command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  return help;
}

test.each(PUBLIC.flatMap((command) => leavesOf(command)))(
  'the help of %s names a variable for every flag, an example and the exit codes',
  (_, command) => {
    const help = helpOf(command);
    const variables = command.options.filter(({ hidden }) => !hidden).map(({ envVar }) => envVar);
    expect(help.match(/(?<=env:\s+)STELE_\w+/g)?.sort() ?? []).toEqual(variables.sort());
    expect(help).toMatch(/^Examples:\n {2}stele /m);
    const [, codes = ''] = help.split('Exit codes:\n');
    const listed = [...codes.matchAll(/(?:^ {2}|; )(\d+)(?=:? )/gm)].map(([, code]) => Number(code));
    expect(listed).toEqual(expect.arrayContaining([EXIT.ok, EXIT.badInput]));
    expect([...Object.values(EXIT), ...SIGNAL_CODES]).toEqual(expect.arrayContaining(listed));
    if (!variables.includes('STELE_CREDS')) return;
    expect(help).toMatch(/STELE_NATS_PASSWORD.*STELE_NATS_TOKEN/);
  },
);

test('--help prints the help of a command, and exits with 0', async () => {
  const stdout = expect.stringMatching(/^Usage: stele members add .*Exit codes:/s);
  expect(await run(['members', 'add', '--help'])).toMatchObject({ code: 0, stdout });
});

test('stele alone prints its help, with every command and nothing internal', async () => {
  const { code, stdout } = await run([]);
  expect(code).toBe(0);
  for (const command of PUBLIC) expect(stdout).toMatch(new RegExp(`^ {2}${command.name()} `, 'm'));
  expect(stdout).not.toContain('keep');
});

test('--version prints the version of the package', async () => {
  const { version } = (await import('../../package.json', { with: { type: 'json' } })).default;
  expect(await run(['--version'])).toMatchObject({ code: 0, stdout: `${version}\n` });
});
