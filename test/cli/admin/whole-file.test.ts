import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { writeWhole } from '../../../src/cli/admin/files/whole-file.ts';
import { StoreFailedError } from '../../../src/common/contract/errors.ts';
import * as files from '../../../src/store/files.ts';

const errno = (code: string) => Object.assign(new Error(code), { code, errno: -1, syscall: 'fsync' });

test.each([
  ['cannot be synced', new StoreFailedError('no sync'), ['copy'], /warning: .* a power cut/],
  ['may not be read', errno('EACCES'), ['copy'], /warning: .* a power cut/],
  ['is on a failing disk', errno('EIO'), [], /could not be written: the disk failed/],
])('a file in a directory that %s is not reported as safe', async (_, error, left, sentence) => {
  const directory = await mkdtemp(join(tmpdir(), 'stele-whole-file-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const sync = vi.spyOn(files, 'syncToDisk').mockRejectedValue(error);
  onTestFinished(() => sync.mockRestore());
  const told: string[] = [];
  const tell = (what: unknown) => void told.push(String(what));
  await writeWhole(join(directory, 'copy'), (file) => file.writeFile('all'), undefined, tell).catch(tell);
  expect([await readdir(directory), told]).toEqual([left, [expect.stringMatching(sentence)]]);
});
