import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { installTool } from './tools.ts';

/* Checks the manifest and the types of the packed package. */

const CHECKS = { publint: ['--strict'], attw: ['--pack', '.'] };

const programs = join(await installTool('package-checks'), '.bin');
for (const [program, args] of Object.entries(CHECKS)) {
  const { status, error } = spawnSync(join(programs, program), args, { stdio: 'inherit' });
  if (error !== undefined) throw error;
  if (status !== 0) process.exitCode = 1;
}
