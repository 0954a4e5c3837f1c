import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

test('a program outlives a disposal that waits, and ends although results are unwritten in memory', async () => {
  const program = join(import.meta.dirname, '../children/left-open.ts');
  const { stdout } = await promisify(execFile)(process.execPath, ['--import', 'tsx', program], { timeout: 25_000 });
  expect(stdout).toBe('4 failed');
}, 30_000);
