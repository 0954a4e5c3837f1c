import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { chmod, cp, mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { initStore } from '../../src/node/index.ts';
import { temporaryDirectory } from '../support/host.ts';
import { snapshotOf } from '../support/snapshot.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Leaves out declarations, source maps and the CommonJS build, which are most of the files. */
const isRun = (path: string) => !/\.(c?ts|map|cjs)$/.test(path);

/** Installs stele with all its dependencies but one. `make` may put something else in its place. */
async function installedWithout(missing: string, make?: (directory: string) => Promise<void>): Promise<string> {
  const project = await temporaryDirectory();
  const modules = join(project, 'node_modules');
  const stele = join(modules, 'stele');
  await mkdir(stele, { recursive: true });
  await cp(join(ROOT, 'dist'), join(stele, 'dist'), { recursive: true, filter: isRun });
  await cp(join(ROOT, 'package.json'), join(stele, 'package.json'));
  for (const name of await readdir(join(ROOT, 'node_modules'))) {
    if (name === missing || name.startsWith('.')) continue;
    await symlink(join(ROOT, 'node_modules', name), join(modules, name));
  }
  await make?.(join(modules, missing));
  return project;
}

/** Makes the package `sqlite3` with another binary, or without one. */
function sqlite3With(binary: Buffer | undefined) {
  return async (directory: string) => {
    await mkdir(join(directory, 'build', 'Release'), { recursive: true });
    for (const part of ['package.json', 'lib']) {
      await cp(join(ROOT, 'node_modules/sqlite3', part), join(directory, part), { recursive: true });
    }
    if (binary !== undefined) await writeFile(join(directory, 'build/Release/node_sqlite3.node'), binary);
  };
}

function stele(project: string, ...args: string[]) {
  const main = join(project, 'node_modules/stele/dist/cli/main.js');
  const { status, stdout, stderr } = spawnSync(process.execPath, [main, ...args], {
    encoding: 'utf8',
  });
  return { status, stdout, stderr };
}

function script(project: string, text: string) {
  return spawnSync(process.execPath, ['--input-type=module', '-e', text], {
    cwd: project,
    encoding: 'utf8',
  });
}

/** Returns the driver that a process of the project uses, or why that is node:sqlite. */
function driverOf(project: string): string {
  const program = `import { sqliteDriver } from './node_modules/stele/dist/store/sqlite/driver.js';
    console.log(sqliteDriver().fallback ?? 'sqlite3');`;
  return script(project, program).stdout.trim();
}

test.each([
  ['is not installed', undefined, /sqlite3 is not installed/],
  ['was not built', sqlite3With(undefined), /sqlite3 does not load \(its binary was not built\)/],
  [
    'was built for another system',
    sqlite3With(Buffer.from('not a shared object, but long enough to be looked at as one')),
    /sqlite3 does not load \(.*(invalid ELF header|file too short|slice is not valid)/,
  ],
])('where sqlite3 %s, node:sqlite makes the store', async (_, make, words) => {
  const project = await installedWithout('sqlite3', make);
  expect(driverOf(project)).toMatch(words);
  const data = join(project, 'n1');
  expect(stele(project, 'init', '--id', 'n1', '--members', 'n1', '--data', data)).toMatchObject({ status: 0 });
  expect(stele(project, 'verify', data)).toMatchObject({ status: 0 });
});

describe.each([
  [
    'is not installed',
    'fs-native-extensions',
    undefined,
    /fs-native-extensions, .* is not installed.*install the package again.*bundler/,
  ],
  [
    'has no binary for this machine',
    'fs-native-extensions',
    async (directory: string) => {
      const isWanted = (path: string) => !path.includes('prebuilds');
      await cp(join(ROOT, 'node_modules/fs-native-extensions'), directory, { recursive: true, filter: isWanted });
    },
    /fs-native-extensions, .* does not load \(.*Cannot find addon.*x64 and arm64.*bundler/,
  ],
])('a package that a store needs %s (%s)', (_, missing, make, words) => {
  test('so init, node and dev say so in a sentence, exit with 5, and change nothing', async () => {
    const project = await installedWithout(missing, make);
    const data = await temporaryDirectory();
    await initStore({ dataDir: join(data, 'made'), member: 'n1', members: ['n1'] });
    const before = await snapshotOf(data);
    for (const args of [
      ['init', '--id', 'n1', '--members', 'n1', '--data', join(data, 'new')],
      ['node', '--data', join(data, 'made'), '--log-format', 'json'],
      ['dev', '--data', join(data, 'dev')],
    ]) {
      const { status, stdout, stderr } = stele(project, ...args);
      expect({ status, said: stdout + stderr }).toEqual({ status: 5, said: expect.stringMatching(words) as string });
      expect(stdout + stderr).not.toMatch(/unforeseen|\n {4}at |→/);
    }
    expect(await snapshotOf(data)).toEqual(before);
  });

  test('and the rest works: the library, the commands of clients, an import of stele/node', async () => {
    const project = await installedWithout(missing, make);
    expect(stele(project, 'read', 'a', '--nats', 'nats://127.0.0.1:1').status).toBe(3);
    expect(stele(project, 'node', '--help').status).toBe(0);
    const { status, stdout, stderr } = script(
      project,
      `import { createRegisters } from 'stele';
      const { createNode, initStore } = await import('stele/node').catch((error) => console.log('not imported', error));
      const told = (error) => console.log(error.name, error.code);
      await initStore({ dataDir: 'store', member: 'n1', members: ['n1'] }).catch(told);
      await createNode({ nats: {}, dataDir: 'store' }).catch(() => console.log('refused'));
      console.log(typeof createRegisters);`,
    );
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    expect(stdout).toBe('DriverMissingError STELE_DRIVER_MISSING\nrefused\nfunction\n');
  });
});

describe('where the downloaded binary of sqlite3 does not load', () => {
  /** Makes a checkout in which a download brings that binary again, and a compilation one that works. */
  async function checkout(): Promise<string> {
    const project = await installedWithout('sqlite3', sqlite3With(Buffer.from('built for a newer C library')));
    const tools = {
      'prebuild-install': 'test -z "$npm_config_build_from_source"',
      'node-gyp': `cp '${join(ROOT, 'node_modules/sqlite3/build/Release/node_sqlite3.node')}' build/Release`,
    };
    await mkdir(join(project, 'node_modules/sqlite3/node_modules/.bin'), { recursive: true });
    for (const [name, command] of Object.entries(tools)) {
      const path = join(project, 'node_modules/sqlite3/node_modules/.bin', name);
      await writeFile(path, `#!/bin/sh\n${command}\n`);
      await chmod(path, 0o755);
    }
    for (const part of ['package.json', 'src', 'scripts/compile-sqlite3.ts']) {
      await cp(join(ROOT, part), join(project, part), { recursive: true });
    }
    return project;
  }

  const textOf = (path: string) => readFileSync(join(ROOT, path), 'utf8');

  test.each([
    ['the command of the manual', /`(npm_config_build_from_source[^`]+)`/.exec(textOf('docs/DEPLOY.md'))?.[1]],
    ['npm test', 'npm run pretest'],
    ['the Dockerfile', /^RUN npm ci .*&& (.*)$/m.exec(textOf('Dockerfile'))?.[1]],
  ])('%s compiles one that does', async (_, command) => {
    const project = await checkout();
    expect(driverOf(project)).toMatch(/does not load/);
    expect(spawnSync(command ?? 'false', { cwd: project, shell: true, encoding: 'utf8' })).toMatchObject({ status: 0 });
    expect(driverOf(project)).toBe('sqlite3');
  });
});

test('where nats is missing, as --omit=optional leaves it, a command says how to install it', async () => {
  const project = await installedWithout('nats');
  const { status, stderr } = stele(project, 'read', 'a', '--nats', 'nats://127.0.0.1:1');
  expect({ status, stderr }).toEqual({
    status: 3,
    stderr: expect.stringMatching(/^stele: .*"yarn add nats"/) as string,
  });
  expect(stderr).not.toContain('unforeseen');
});

test('where nats is too old for --tls-first, a command names the version that it takes', async () => {
  const project = await installedWithout('nats', async (directory) => {
    await cp(join(ROOT, 'node_modules/nats'), directory, { recursive: true });
    await writeFile(join(directory, 'package.json'), '{ "name": "nats", "version": "2.19.0" }');
  });
  expect(stele(project, 'read', 'a', '--nats', 'nats://127.0.0.1:1', '--tls-first')).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/needs the package nats 2\.22 or later, and 2\.19\.0 is installed/),
  });
});

test('without its driver the package is installed all the same: it is an optional dependency', async () => {
  const { default: manifest } = await import('../../package.json', { with: { type: 'json' } });
  expect(Object.keys(manifest.optionalDependencies)).toContain('sqlite3');
  expect(Object.keys(manifest.dependencies)).not.toContain('sqlite3');
});
