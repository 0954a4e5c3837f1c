import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { summaryOf } from '../../src/cli/admin/backup/backup-file.ts';
import { parseServers } from '../../src/cli/connect/servers.ts';
import { temporaryDirectory } from '../support/host.ts';
import { run } from './support.ts';

test.each<[string, string | Buffer]>([
  ['is empty', ''],
  ['is compressed', gzipSync('stele backup 1\n')],
  ['is an export', '{"register":"a","value":1}\n'],
  ['is a store', 'SQLite format 3\0'],
  ['has converted line ends', 'stele backup 1\r\n'],
  ['was saved as text', Buffer.from('\ufeffstele backup 1\r\n', 'utf16le')],
])('a file that %s is no backup, and the error says what to do', async (_, content) => {
  const file = join(await temporaryDirectory(), 'n1.backup');
  await writeFile(file, content);
  await expect(summaryOf(file)).rejects.toMatchObject({
    code: 'STELE_BAD_INPUT',
    message: expect.stringMatching(/is not a backup: .*unpack it.*as binary.*`stele import`.*`stele members rewrite`/),
  });
});

test('a directory in place of a backup is bad input, and nothing is created', async () => {
  const directory = await temporaryDirectory();
  await mkdir(join(directory, 'old'));
  const store = ['--id', 'a1', '--members', 'a1', '--data', join(directory, 'new')];
  const { code, stderr } = await run(['restore', join(directory, 'old'), ...store]);
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringMatching(/cannot be opened: .*directory/) });
  expect(await readdir(directory)).toEqual(['old']);
});

test.each([
  ['nats://a:4222;nats://b:4222', 'it has ";"'],
  ['nats://a:4222 nats://b:4222', 'it has a space'],
  ['nats://a:4222\u200b', 'it has U+200B'],
  ['nats://a:4222,', 'a comma with no host name'],
])('of the servers %j, the error says: %s', (list, cause) => {
  expect(() => parseServers(list)).toThrow(cause);
});

test('a password may have such characters', () => {
  expect(parseServers('nats://alice:a;b c@a')).toMatchObject([{ host: 'a', login: { pass: 'a;b c' } }]);
});

test('a wrong place to watch from is refused with the right ones', async () => {
  const { code, stderr } = await run(['watch', '--from', 'Start']);
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining('start, now, or a sequence') });
});
