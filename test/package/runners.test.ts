import { mkdir, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startScript } from '../cli/support.ts';
import { blocksOf } from '../docs/page.ts';
import { temporaryDirectory } from '../support/host.ts';
import { longTest } from '../support/long.ts';
import { createProject, type Project } from './project.ts';

const JEST = 'node_modules/jest/bin/jest.js';
const JEST_RUNNER = `{
  test: (name, body) => test(name, body, 120000),
  useFakeTimers: () => jest.useFakeTimers(),
  advance: (durationMs) => jest.advanceTimersByTime(durationMs),
  useRealTimers: () => jest.useRealTimers(),
}`;

let project: Project;
let suite: string;
beforeAll(async () => {
  project = await createProject();
  await project.link('typescript', 'vitest');
  await project.linkJest();
  suite = await readFile(new URL('children/any-runner.ts', import.meta.url), 'utf8');
});
afterAll(() => project.remove());

const suiteAs = (module: ts.ModuleKind) => ts.transpile(suite, { module, target: ts.ScriptTarget.ES2022 });

/** Writes a package into a folder of the project. Returns its path. */
async function packageOf(folder: string, files: Readonly<Record<string, string | object>>): Promise<string> {
  await mkdir(join(project.directory, folder));
  for (const [name, text] of Object.entries(files))
    await project.write(join(folder, name), typeof text === 'string' ? text : JSON.stringify(text));
  return join(project.directory, folder);
}

/** Runs a script with a temporary directory of its own, and waits until no cluster has files there. */
async function run(script: string, flags: readonly string[] = []) {
  const TMPDIR = await temporaryDirectory();
  const { code, stdout, stderr } = await startScript(join(project.directory, script), flags, { NO_COLOR: '1', TMPDIR })
    .ended;
  await expect.poll(async () => (await readdir(TMPDIR)).filter((name) => name.startsWith('stele-'))).toEqual([]);
  return { code, output: stdout + stderr };
}

const runJest = (root: string) => run(JEST, ['--config', join(root, 'package.json')]);

test('the tests of a project pass under Jest, in CommonJS without any setting', async () => {
  const root = await packageOf('commonjs', {
    'package.json': { name: 'commonjs' },
    'suite.js': suiteAs(ts.ModuleKind.CommonJS),
    'all.test.js': `require('./suite.js').defineTests(${JEST_RUNNER});
      describe('with the hooks of TEST-YOUR-SERVICE.md', () => {
        ${blocksOf('docs/TEST-YOUR-SERVICE.md', 'js').join('')}
        const tomorrowMs = Date.now() + 86400000;
        test('one test passes time', () => registers.passTime(2 * 86400000), 120000);
        test('the next has the real time', () => expect(Date.now()).toBeLessThan(tomorrowMs));
      });`,
  });
  expect(await runJest(root)).toEqual({ code: 0, output: expect.stringMatching(/Tests: +7 passed, 7 total/) });
});

longTest('they compile and pass under Jest with ts-jest', async () => {
  const compilerOptions = { module: 'commonjs', target: 'es2022', strict: true, types: ['node'], skipLibCheck: true };
  const root = await packageOf('typescript', {
    'package.json': { name: 'typescript', jest: { preset: 'ts-jest' } },
    'tsconfig.json': { compilerOptions },
    'suite.ts': suite,
    'all.test.ts': `import { jest, test } from '@jest/globals';
      import { defineTests } from './suite';
      defineTests(${JEST_RUNNER});`,
  });
  expect(await runJest(root)).toEqual({ code: 0, output: expect.stringMatching(/Tests: +5 passed, 5 total/) });
});

test('they pass under Vitest', async () => {
  const root = await packageOf('vitest', {
    'package.json': { type: 'module' },
    'suite.ts': suite,
    'all.test.ts': `import { test, vi } from 'vitest';
      import { defineTests } from './suite.ts';
      defineTests(${JEST_RUNNER.replaceAll('jest.', 'vi.')});`,
  });
  const ended = await run('node_modules/vitest/vitest.mjs', ['run', '--root', root]);
  expect(ended).toEqual({ code: 0, output: expect.stringMatching(/Tests +5 passed/) });
});

test('they pass under node:test', async () => {
  await packageOf('node', {
    'package.json': { type: 'module' },
    'suite.js': suiteAs(ts.ModuleKind.ES2022),
    'all.test.js': `import { mock, test } from 'node:test';
      import { defineTests } from './suite.js';
      defineTests({
        test,
        useFakeTimers: () => mock.timers.enable({ now: Date.now() }),
        advance: (durationMs) => mock.timers.tick(durationMs),
        useRealTimers: () => mock.timers.reset(),
      });`,
  });
  expect(await run('node/all.test.js')).toEqual({ code: 0, output: expect.stringMatching(/pass 5\n/) });
});

test('Jest ends after a test that timed out, and its cluster leaves nothing', async () => {
  const root = await packageOf('timeout', {
    'package.json': { name: 'timeout' },
    'all.test.js': `beforeAll(() => require('stele/testing').startTestCluster({ members: 1 }), 120000);
      test('hangs', () => new Promise(() => {}), 1);`,
  });
  expect(await runJest(root)).toEqual({ code: 1, output: expect.stringContaining('Exceeded timeout of 1 ms') });
});

test('Node gives `require` and `import` the same classes, and the two forms also work with each other', async () => {
  await project.write(
    'both.cjs',
    `(async () => {
      for (const name of ['stele', 'stele/node', 'stele/recipes', 'stele/testing']) {
        const [required, imported] = [require(name), await import(name)];
        const commonJs = require(require.resolve(name).replace(/js$/, 'cjs'));
        console.log(Object.keys(imported).every((key) => required[key] === imported[key] && key in commonJs));
      }
      const registers = require('./node_modules/stele/dist/testing/index.cjs').createMemoryRegisters();
      const { runIdempotent } = await import('stele/recipes');
      registers.failNextWrite({ outcome: 'unknown', takesEffect: true });
      console.log((await runIdempotent(registers, { scope: 'a', caller: 'b', key: 'c', payload: 1 }, () => 7)).result);
    })();`,
  );
  expect(await run('both.cjs')).toEqual({ code: 0, output: 'true\ntrue\ntrue\ntrue\n7\n' });
});

test('the types of both forms are the same, also for a compiler that cannot require an ES module', async () => {
  await project.write('made.mts', "export { createMemoryRegisters } from 'stele/testing';");
  await project.write(
    'used.cts',
    `import { SharedLog } from 'stele/recipes';
    export const log = import('./made.mjs').then((made) => new SharedLog(made.createMemoryRegisters(), 'log'));`,
  );
  expect(project.compile(['made.mts', 'used.cts'], { module: ts.ModuleKind.Node16 })).toEqual([]);
});
