import { execFile } from 'node:child_process';
import { cp, mkdir, readdir, readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { startScript } from '../cli/support.ts';
import { ROOT } from '../docs/page.ts';
import { temporaryDirectory } from '../support/host.ts';
import { longTest } from '../support/long.ts';

const BUILT_FROM = [
  'package.json',
  'tsconfig.json',
  'tsconfig.build.json',
  'src',
  'page',
  'scripts',
  'test/faults/simulation',
];

longTest(
  'a checkout builds without the optional packages, and makes a store with node:sqlite',
  {
    timeout: 400_000,
  },
  async () => {
    const checkout = await temporaryDirectory();
    for (const path of BUILT_FROM) await cp(join(ROOT, path), join(checkout, path), { recursive: true });
    const { optionalDependencies } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'));
    await mkdir(join(checkout, 'node_modules'));
    for (const name of await readdir(join(ROOT, 'node_modules'))) {
      if (name in optionalDependencies) continue;
      await symlink(join(ROOT, 'node_modules', name), join(checkout, 'node_modules', name));
    }

    await promisify(execFile)('npm', ['run', 'prepare'], { cwd: checkout });

    // A type that is inferred from a missing package would become `any`.
    for (const file of await readdir(join(checkout, 'dist'), { recursive: true })) {
      if (!file.endsWith('.d.ts') || /^cli\b|machine/.test(file)) continue;
      const [built, usual] = await Promise.all(
        [checkout, ROOT].map((root) => readFile(join(root, 'dist', file), 'utf8')),
      );
      expect(built, file).toBe(usual);
    }
    const init = ['init', '--id', 'n1', '--members', 'n1', '--data', join(checkout, 'n1')];
    expect(await startScript(join(checkout, 'dist/cli/main.js'), init, {}).ended).toMatchObject({ code: 0 });
  },
);
