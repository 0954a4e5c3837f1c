import { tmpdir } from 'node:os';
import { basename, dirname } from 'node:path';
import { expect, test } from 'vitest';
import { Embedding } from '../../support/embedding.ts';
import { undo } from '../../support/undo.ts';

test('a member with a relative directory measures its disk after the process has changed directory', async () => {
  const embedding = await Embedding.begin();
  undo.add(() => embedding.end());
  const connection = await embedding.connect();
  const before = process.cwd();
  undo.add(() => process.chdir(before));
  process.chdir(dirname(embedding.dataDir));
  const { node } = await embedding.node(connection, { dataDir: basename(embedding.dataDir) });
  process.chdir(tmpdir());
  await expect.poll(() => node.metrics()).toMatch(/^stele_disk_free_bytes\S* [1-9]/m);
});
