import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeEach, describe, expect, test } from 'vitest';
import { MAIN } from '../support/command.ts';
import { temporaryDirectory } from '../support/host.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { undo } from '../support/undo.ts';
import { run, start } from './support.ts';

let world: ServiceWorld;
beforeEach(async () => {
  world = await startServiceWorld({ valueBytesMax: 1_000 });
  undo.add(() => world.close());
});

const lineOf = (register: string, value: string) => `{"register":"${register}","value":${value}}\n`;
const imported = (lines: string, ...flags: string[]) =>
  run(['import', '-', '--nats', world.server.url, ...flags], { input: Buffer.from(lines) });

describe('a register that is there already', () => {
  test.each([
    ['"Jos\\u00e9"', '"José"'],
    ['{"age": 7}\n', '{"age":7}'],
    ['{"b":[1,{"c":null}],"a":7.0}', '{"a":7,"b":[1,{"c":null}]}'],
    ['7\n', '7'],
  ])('as %j has the value %s', async (held, value) => {
    world.member.hold('n', held);
    expect(await imported(lineOf('n', value))).toMatchObject({ code: 0, stdout: '' });
    expect(world.member.writes).toEqual([]);
  });

  test.each([
    ['{"age":"7"}', '{"age":7}'],
    ['[1,2]', '[2,1]'],
    ['José', '"José"'],
    ['12345678901234567890', '12345678901234567000'],
    // As text these are two releases.
    ['1.10', '1.1'],
  ])('as %j has another value than %s', async (held, value) => {
    world.member.hold('n', held);
    expect(await imported(lineOf('n', value.replace(/^(\d{17,})$/, '"$1"')))).toMatchObject({
      code: 1,
      stdout: 'conflict  n\n',
    });
  });
});

test('of two lines for one register the first counts, though it takes longer', async () => {
  world.member.nextReads.push(() => ({ outcome: 'unavailable' }));
  const { code, stderr } = await imported(lineOf('n', '1') + lineOf('n', '2'));
  expect({ code, stderr }).toEqual({
    code: 1,
    stderr: expect.stringContaining('1 written, 0 already there, 1 with an'),
  });
  expect(Buffer.from(world.member.decisions.get('n')?.proposal.value ?? []).toString()).toBe('1');
});

test('a value that no register takes is refused with the reason, and the others are written', async () => {
  const lines = lineOf('large', `"${'x'.repeat(1_000)}"`) + lineOf('small', '1');
  const { code, stdout, stderr } = await imported(lines);
  expect({ code, stdout }).toEqual({
    code: 2,
    stdout: expect.stringMatching(/^refused {2}large {2}.*1002 bytes; the limit is 1000/),
  });
  expect(stderr).toContain('1 written, 0 already there, 0 with another value, 1 refused, 0 unknown.');
});

test('standard input with an ill-formed line says how far it got', async () => {
  const { code, stderr } = await imported(`${lineOf('a', '1')}${lineOf('b', '2')}{"register":"c"\n${lineOf('d', '4')}`);
  expect(code).toBe(2);
  expect(stderr).toMatch(/2 written.*\n.*Line 3 of standard input.*The lines before it were imported/);
  expect([...world.member.decisions.keys()].sort()).toEqual(['a', 'b']);
});

test('a pipe that is given as a file is read as it comes', async () => {
  const file = join(await temporaryDirectory(), 'orders.jsonl');
  await writeFile(file, lineOf('a', '1') + lineOf('b', '2'));
  const script = '"$0" "$1" import <(cat "$2") --nats "$3"';
  const { stderr } = await promisify(execFile)('bash', ['-c', script, process.execPath, MAIN, file, world.server.url]);
  expect(stderr).toContain('2 written');
});

test('an import that a signal ends says how far it got', async () => {
  const running = start(['import', '-', '--nats', world.server.url]);
  running.process.stdin?.write(lineOf('a', '1') + lineOf('b', '2'));
  await expect.poll(() => world.member.decisions.size).toBe(2);
  running.process.kill('SIGINT');
  const { code, stderr } = await running.ended;
  expect({ code, stderr }).toEqual({ code: 130, stderr: expect.stringMatching(/SIGINT. \d written.*Run it again/) });
});

test('a line that NATS could not carry is refused by its length, in little memory, and the others are written', async () => {
  const file = join(await temporaryDirectory(), 'long.jsonl');
  const value = `[${'{},'.repeat(10_000_000)}1]`;
  await writeFile(file, `${lineOf('long', value)}{"value":${value},"register":"late"}\n${lineOf('small', '1')}`);
  const { ended } = start(['import', file, '--nats', world.server.url], { NODE_OPTIONS: '--max-old-space-size=96' });
  expect(await ended).toMatchObject({
    code: 2,
    stdout: expect.stringMatching(/^refused {2}long {2}Line 1 is longer than 4194304 bytes.*\nrefused {2}\(line 2\)/),
    stderr: expect.stringContaining('1 written, 0 already there, 0 with another value, 2 refused'),
  });
});

test.each([
  ['nested', `${'['.repeat(2_000_000)}${']'.repeat(2_000_000)}`],
  ['never closed', '['.repeat(4_000_000)],
  ['side by side', `[${'{},'.repeat(1_300_000)}1]`],
])('a line with more arrays and objects than any value is refused in little memory: %s', async (_, value) => {
  const file = join(await temporaryDirectory(), 'deep.jsonl');
  // Brackets in a string do not count: this value is parsed, and then refused for its size.
  const brackets = JSON.stringify(`"${'['.repeat(600_000)}`);
  await writeFile(file, `${lineOf('deep', value)}${lineOf('text', brackets)}${lineOf('small', '1')}`);
  const { ended } = start(['import', file, '--nats', world.server.url], { NODE_OPTIONS: '--max-old-space-size=64' });
  expect(await ended).toMatchObject({
    code: 2,
    stdout: expect.stringMatching(
      /^refused {2}deep {2}Line 1 has more than 524288 arrays and objects.*\nrefused {2}text .* 600004 bytes/,
    ),
    stderr: expect.stringContaining('1 written, 0 already there, 0 with another value, 2 refused'),
  });
});
