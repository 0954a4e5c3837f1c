import { join } from 'node:path';
import { Command, Option } from 'commander';
import { beforeAll, describe, expect, test } from 'vitest';
import { createProgram } from '../../../src/cli/program.ts';
import { ROOT } from '../../docs/page.ts';
import { MAIN } from '../../support/command.ts';
import { builtRelease } from '../upgrade/releases.ts';
import { namesIn, outputBreaks, programOf, unrunCommands, usageBreaks } from './command-breaks.ts';
import { runSession } from './command-session.ts';
import { EXCEPTIONS, LAST_VERSION, unexpected } from './last-release.ts';

describe('as in the last release', () => {
  let release: string;
  beforeAll(async () => {
    release = await builtRelease(LAST_VERSION);
  });

  test('each command, flag, variable and code of an error exists', async () => {
    const names = await namesIn(ROOT);
    const gone = (await namesIn(release)).filter((name) => !names.includes(name)).map((name) => `${name} is gone`);
    const breaks = [...usageBreaks(await programOf(release), await createProgram()), ...gone];
    expect(unexpected(breaks, EXCEPTIONS.usage)).toEqual([]);
  });

  // On a busy machine another member may take the writes for a moment, so the clusters differ. A break shows each time.
  test('each command with --json prints the same fields and exit code', { timeout: 600_000, retry: 1 }, async () => {
    const [earlier, later] = await Promise.all([runSession(join(release, 'dist/cli/main.js')), runSession(MAIN)]);
    expect(unrunCommands(await createProgram(), later)).toEqual([]);
    expect(unexpected(outputBreaks(earlier, later), EXCEPTIONS.output)).toEqual([]);
  });
});

describe('the comparison finds', () => {
  const status = (member: object, code = 0) => ({ status: { code, lines: [{ members: [member] }] } });
  const before = { note: 'takes the writes', lag: 0, storeId: 'a'.repeat(32), behindMs: 5, commits: 1 };

  test.each([
    [
      { note: 'takes the writes, in one round trip' },
      'note was "takes the writes", is "takes the writes, in one round trip"',
    ],
    [{ lag: undefined }, 'lag was number, is undefined'],
    [{ storeId: 17 }, 'storeId was string, is number'],
    [{ commits: '1' }, 'commits was number, is string'],
    [{ behindMs: undefined }, 'behindMs is undefined'],
  ])('a changed field: %o', (change, found) => {
    const breaks = outputBreaks(status(before), status({ ...before, ...change }));
    expect(breaks).toEqual([`stele status: lines.0.members.0.${found}`]);
  });

  test('a changed exit code, but no added field, other id or other time', () => {
    const later = status({ ...before, added: 1, storeId: 'b'.repeat(32), behindMs: null, commits: 2 }, 3);
    expect(outputBreaks(status(before), later)).toEqual(['stele status: code was 0, is 3']);
  });

  test('a command, a flag or a variable that is gone, and new demands', () => {
    const [earlier, later] = [new Command(), new Command()];
    earlier.command('old');
    earlier.command('read').option('--all').addOption(new Option('--at <member>').env('STELE_AT'));
    later.command('read <name>').option('--at <member>').requiredOption('--why <text>');
    expect(usageBreaks(earlier, later)).toEqual([
      'stele old is gone',
      'stele read lacks --all',
      'stele read lacks STELE_AT <value>',
      'stele read demands argument 1',
      'stele read demands --why',
    ]);
  });

  test('a command with --json that never succeeded in the session', () => {
    const program = new Command();
    for (const name of ['retire', 'retired', 'verify']) program.command(name).option('--json');
    const session = { 'retired a': { code: 0, lines: [{}] }, verify: { code: 2, lines: [{}] } };
    expect(unrunCommands(program, session)).toEqual(['retire', 'verify']);
  });

  test('an exception that no longer occurs', () => {
    expect(unexpected(['a', 'b'], [/a/, /c/])).toEqual(['b', 'unused: /c/']);
  });
});
