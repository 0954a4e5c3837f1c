import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const PROGRAM = join(import.meta.dirname, 'promoted-share.ts');

// V8 learns where to allocate from what has survived before, so the service needs a process of its own.
test('a finished request of Fastify does not wait for a major collection', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ['--import', 'tsx', PROGRAM]);
  const { collections, share } = JSON.parse(stdout);
  expect(collections).toBeGreaterThan(2);
  expect(share).toBeLessThan(0.5);
});
