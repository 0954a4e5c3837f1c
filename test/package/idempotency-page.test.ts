import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { blocksOf, ROOT, readPage } from '../docs/page.ts';
import { createProject, type Project } from './project.ts';

const PAGE = 'docs/IDEMPOTENCY.md';
const [expressService = '', jestTest = ''] = blocksOf(PAGE, 'js');

async function projectWith(packages: readonly string[]): Promise<Project> {
  const project = await createProject();
  onTestFinished(() => project.remove());
  for (const name of packages) {
    await symlink(join(ROOT, 'node_modules', name), join(project.directory, 'node_modules', name), 'dir');
  }
  return project;
}

/** Runs a test runner in a project, and returns what it printed. It throws if a test fails. */
async function printedBy({ directory }: Project, ...args: string[]): Promise<string> {
  const env = { PATH: process.env.PATH, NO_COLOR: '1' };
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd: directory, env });
  return stdout + stderr;
}

test('the Fastify example passes its test under Vitest, and IDEMPOTENCY.md compiles', async () => {
  const project = await projectWith(['fastify', 'vitest', 'express', '@types/express', 'hono']);
  for (const file of ['service.js', 'service.test.js']) await project.write(file, readPage(`examples/fastify/${file}`));
  expect(await printedBy(project, 'node_modules/vitest/vitest.mjs', 'run')).toMatch(/Tests +1 passed/);
  await project.write('page.ts', blocksOf(PAGE, 'ts').join('\n'));
  expect(project.compile(['page.ts'], { module: ts.ModuleKind.NodeNext })).toEqual([]);
});

test.skipIf(!existsSync(join(ROOT, 'node_modules/jest')))(
  'the Express service of IDEMPOTENCY.md passes its test under Jest (needs Jest)',
  async () => {
    const project = await projectWith(['express', 'jest']);
    await project.write('package.json', JSON.stringify({ name: 'project', private: true }));
    await project.write('service.js', expressService);
    await project.write('service.test.js', jestTest);
    expect(await printedBy(project, 'node_modules/jest/bin/jest.js')).toMatch(/Tests: +1 passed/);
  },
);
