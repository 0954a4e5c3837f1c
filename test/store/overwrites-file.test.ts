import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { overwritesFileIn } from '../../src/store/overwrites-file.ts';
import { undo } from '../support/undo.ts';

test('only a missing file counts as no overwrites, and a failure names the file', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stele-overwrites-'));
  undo.add(() => rm(directory, { recursive: true, force: true }));
  const overwrites = { created: 'then', sequences: [7] };
  expect(await overwritesFileIn(directory).read()).toBeUndefined();
  await overwritesFileIn(directory).write(overwrites);
  expect(await overwritesFileIn(directory).read()).toEqual(overwrites);
  await writeFile(join(directory, 'stele-overwrites.json'), '{"created":');
  await expect(overwritesFileIn(directory).read()).rejects.toThrow('overwrites.json cannot be read (it is damaged)');
  await expect(overwritesFileIn(join(directory, 'gone')).write(overwrites)).rejects.toThrow(/can be saved: ENOENT/);
});
