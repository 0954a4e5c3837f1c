import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startScript } from '../../cli/support.ts';
import { createProject, type Project } from '../../package/project.ts';
import { natsServer, temporaryDirectory } from '../../support/host.ts';

/*
 * Programs that embed a member, and the doubles of their tests. Each was compiled and run with the release that it was written
 * for, and the file beside it has what it printed there.
 */
const CHILDREN = join(import.meta.dirname, 'children');
const PROGRAMS = [
  'member-38a8a40',
  'member-60744a5',
  'doubles-60744a5',
  'types-60744a5',
  'types-fa7fa9c',
  'types-38a8a40',
  'service-78b7f9b',
];

let project: Project;
beforeAll(async () => {
  project = await createProject();
});
afterAll(() => project?.remove());

test('they compile', async () => {
  for (const program of PROGRAMS) {
    await project.write(`${program}.ts`, await readFile(join(CHILDREN, `${program}.ts`), 'utf8'));
  }
  const lib = ['lib.es2023.d.ts', 'lib.esnext.disposable.d.ts', 'lib.dom.d.ts'];
  const files = PROGRAMS.map((program) => `${program}.ts`);
  expect(project.compile(files, { module: ts.ModuleKind.NodeNext, lib })).toEqual([]);
});

test.each(PROGRAMS)('%s prints what it did', async (program) => {
  const environment = { STELE_NATS: (await natsServer()).url, STELE_DATA: join(await temporaryDirectory(), 'n1') };
  const { code, stdout, stderr } = await startScript(join(CHILDREN, `${program}.ts`), [], environment).ended;
  expect(stdout).toBe(await readFile(join(CHILDREN, `${program}.txt`), 'utf8'));
  expect(code).toBe(0);
  // Removed settings have no effect, and a warning says so.
  expect(stderr.replaceAll(/^\(.*DeprecationWarning: The setting .*\n|^\(Use `node --trace-dep.*\n/gm, '')).toBe('');
});
