import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { startScript } from '../cli/support.ts';
import { blocksOf, ROOT } from '../docs/page.ts';
import { createProject } from './project.ts';

test('the examples of TEST-YOUR-SERVICE.md compile and pass under vitest, with the packed package', async () => {
  const project = await createProject();
  onTestFinished(() => project.remove());
  const vitest = join(project.directory, 'node_modules/vitest');
  await symlink(join(ROOT, 'node_modules/vitest'), vitest, 'dir');
  await project.write('page.test.ts', blocksOf('docs/TEST-YOUR-SERVICE.md', 'ts').join('\n'));
  expect(project.compile(['page.test.ts'], { module: ts.ModuleKind.NodeNext })).toEqual([]);
  const flags = ['run', '--root', project.directory, '--testTimeout', '60000'];
  const { code, stdout, stderr } = await startScript(join(vitest, 'vitest.mjs'), flags, { NO_COLOR: '1' }).ended;
  expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: expect.stringMatching(/Tests +4 passed/) });
});
