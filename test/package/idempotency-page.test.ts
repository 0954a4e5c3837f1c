import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import ts from 'typescript';
import { expect, onTestFinished, test } from 'vitest';
import { blocksOf, readPage } from '../docs/page.ts';
import { createProject, type Project } from './project.ts';

const PAGE = 'docs/IDEMPOTENCY.md';

async function projectWith(packages: readonly string[]): Promise<Project> {
  const project = await createProject();
  onTestFinished(() => project.remove());
  await project.link(...packages);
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

test('the Express example passes its test under Jest', async () => {
  const project = await projectWith(['express']);
  await project.linkJest();
  await project.write('package.json', JSON.stringify({ name: 'project', private: true }));
  for (const file of ['service.js', 'service.test.js']) await project.write(file, readPage(`examples/express/${file}`));
  expect(await printedBy(project, 'node_modules/jest/bin/jest.js')).toMatch(/Tests: +1 passed/);
});
