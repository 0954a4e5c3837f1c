import { execFileSync } from 'node:child_process';
import { statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters } from '../../../src/index.ts';
import { createDecisionsStream, isInStream, jetStreamConfig } from '../../support/decisions-stream.ts';
import { Embedding, troublesIn } from '../../support/embedding.ts';
import { undo } from '../../support/undo.ts';

const PATIENT = { timeout: 60_000 };

// Only root may mount a small disk.
test.runIf(process.getuid?.() === 0)('a member names a disk without room to overwrite a decision', async () => {
  const { config, directory, remove } = await jetStreamConfig();
  undo.add(remove);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=32m', 'tmpfs', directory]);
  undo.add(() => void execFileSync('umount', ['--lazy', directory]));
  const embedding = await Embedding.begin({ config });
  undo.add(() => embedding.end());
  const client = await embedding.connect();
  await createDecisionsStream(client);
  const { node, events } = await embedding.node(await embedding.connect());
  const registers = createRegisters(client, { timeoutMs: 30_000 });
  for (let at = 1; at <= 50; at += 1) await registers.write(`users.${at}`, 'x'.repeat(60_000));
  await expect.poll(() => isInStream(client, 'users.50'), PATIENT).toBe(true);
  const { bavail, bsize } = await statfs(directory);
  await writeFile(join(directory, 'filler'), Buffer.alloc(bavail * bsize - 1_048_576));
  const deletions = client.subscribe('$JS.API.STREAM.MSG.DELETE.>');
  await registers.retire('users.17');
  const erasedEntries = async () => /^stele_stream_erased_entries\S* (\d+)/m.exec(await node.metrics())?.[1];
  // These servers overwrite in place.
  if (/^2\.(9|10)\./.test(client.info?.version ?? '')) return await expect.poll(erasedEntries, PATIENT).toBe('1');
  await expect.poll(() => troublesIn(events).join(), PATIENT).toMatch(/no space left on device.*restart/);
  // The server no longer returns the message, but its block still has the value.
  await expect.poll(() => deletions.getReceived(), PATIENT).toBeGreaterThan(1);
  expect(await erasedEntries()).toBe('0');
});
