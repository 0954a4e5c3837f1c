import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test, vi } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { type Groups, startGroups } from '../support/groups.ts';
import { temporaryDirectory } from '../support/host.ts';
import { undoAfterFile } from '../support/undo.ts';
import { run } from './support.ts';

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].map((scope) => `${scope}.1`);
const PREFIXES = ['stele.0', 'stele.1', 'stele.2'];

let groups: Groups;
beforeAll(async () => {
  groups = await startGroups();
  undoAfterFile.add(() => groups.stop());
  for (const name of NAMES) await createRegisters(groups.connection, { timeoutMs: 30_000 }).write(name, 1);
  await vi.waitFor(() => expect(new Set(NAMES.flatMap(groups.decidersOf)).size).toBe(3), 30_000);
});

const stele = (...args: string[]) => run([...args, '--nats', groups.url]);

test.each([
  ['create', 'register'],
  ['create', 'stele.0'],
  ['verify', 'register'],
])('stream %s refuses the prefix %s of groups, and says what to use', async (command, prefix) => {
  const stderr = expect.stringMatching(/belongs to groups.*Nothing was changed.*stele watch.*stele export/);
  expect(await stele('stream', command, '--prefix', prefix)).toMatchObject({ code: 2, stderr });
});

test('an export of the shared prefix is refused, and those of the groups add up to all registers', async () => {
  const stderr = expect.stringContaining(`own --prefix (members answer on ${PREFIXES.join(', ')})`);
  expect(await stele('export')).toMatchObject({ code: 2, stdout: '', stderr });
  const file = join(await temporaryDirectory(), 'all.jsonl');
  for (const prefix of PREFIXES)
    expect(await stele('export', '--prefix', prefix, '--to', file)).toMatchObject({ code: 0 });
  const lines = (await readFile(file, 'utf8')).trim().split('\n');
  expect(lines.map((line) => JSON.parse(line).register).sort()).toEqual(NAMES);
});

test('members are compared for each group, and the shared prefix names those of the groups', async () => {
  expect(await stele('members', 'verify')).toMatchObject({ code: 3, stderr: expect.stringContaining('stele.0') });
  const compared = await Promise.all(PREFIXES.map((prefix) => stele('members', 'verify', '--prefix', prefix)));
  expect(compared.map(({ code }) => code)).toEqual([0, 0, 0]);
});

test('a list works below a first token', async () => {
  expect(await stele('list', 'c.>')).toMatchObject({ code: 0, stdout: 'c.1\n' });
});

test.each([
  ['>', 'register'],
  ['*.1', 'register'],
  ['>', 'stele.0'],
])('a list of %s under %s, which would span groups, is refused', async (pattern, prefix) => {
  // On a busy machine the refusal can come after the timeout.
  const list = () => stele('list', pattern, '--prefix', prefix, '--timeout', '1000');
  await expect.poll(list).toMatchObject({ code: 3, stdout: '', stderr: expect.stringMatching(/groups.*first token/) });
});

test('a name is retired under the shared prefix, and its rule is shown by its group', async () => {
  const own = `stele.${groups.decidersOf('h.1')}`;
  const refusal = (why: RegExp) => ({ code: 2, stderr: expect.stringMatching(why) });
  await expect
    .poll(() => stele('retire', 'h', '--dry-run', '--prefix', own))
    .toMatchObject(refusal(/that of one group/));
  expect(await stele('retire', 'h', '--yes', '--timeout', '30000')).toMatchObject({ code: 0 });
  await expect.poll(() => stele('retired')).toMatchObject(refusal(/belongs to groups/));
  expect((await stele('retired', '--prefix', own, '--timeout', '30000')).stdout).toMatch(/^h +all +\d{4}-/m);
});
