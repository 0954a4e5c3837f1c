import { execFile } from 'node:child_process';
import { cp, mkdir, readdir, readFile, readlink, rename, stat, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { ROOT } from '../docs/page.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { MAIN } from '../support/command.ts';
import { temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';

const SCRIPT = join(ROOT, 'deploy/backup.sh');

let cluster: Cluster;
let directory: string;
beforeAll(async () => {
  [cluster, directory] = await Promise.all([startCluster(), temporaryDirectory()]);
  await cluster.ready();
});
afterAll(() => cluster?.stop());

/** Runs a command line that ends with the script and its arguments. */
function execute([program = '', ...args]: readonly string[]): Promise<{ code: unknown; said: string }> {
  const PATH = `${join(import.meta.dirname, 'commands')}:${process.env.PATH}`;
  const env = { PATH, NODE: process.execPath, MAIN, STELE_NATS: cluster.url };
  return new Promise((resolve) => {
    execFile(program, args, { env }, (error, out, err) => resolve({ code: error?.code ?? 0, said: out + err }));
  });
}

const backUp = (sets = '2') => execute([SCRIPT, '--sets', sets, directory]);
const write = (name: string) => createRegisters(cluster.connection, { timeoutMs: 60_000 }).write(name, name);
const listSets = async () => (await readdir(directory)).filter((name) => /^\d{8}-/.test(name)).sort();
const lastTime = async () => Number((await readFile(join(directory, 'stele-backup.prom'), 'utf8')).split(' ').at(-1));
const snapshot = async () => [(await readdir(directory, { recursive: true })).sort(), await lastTime()];

test.each([[[]], [['--sets', '0', 'sets']], [['--sets', '2x', 'sets']], [['--sets', '2']], [['--keep', '2', 'sets']]])(
  'the arguments %j are refused',
  async (args) => {
    const refused = await execute(['env', '--chdir', directory, SCRIPT, ...args]);
    expect(refused).toEqual({ code: 2, said: expect.stringMatching(/Usage|--sets must be a number/) });
    expect(await readdir(directory)).toEqual([]);
  },
);

test('a first backup that runs out of space reports the time 0, and leaves no set', async () => {
  await write('orders.1');
  const failed = await execute(['prlimit', '--fsize=100', SCRIPT, directory]);
  expect(failed).toEqual({ code: 1, said: expect.stringContaining('needs the backups of 2 members, but 0') });
  expect(await snapshot()).toEqual([['.lock', 'stele-backup.prom'], 0]);
  expect(await execute(['flock', '--nonblock', join(directory, '.lock'), 'true'])).toMatchObject({ code: 0 });
});

test('a set has private backups of a majority, and spares the home', async () => {
  await mkdir(join(directory, '.draft/of-a-killed-run'), { recursive: true });
  const startSeconds = Math.floor(Date.now() / 1_000);
  expect(await backUp()).toMatchObject({ code: 0 });
  expect((await readdir(join(directory, 'latest'))).sort()).toEqual(['n2.backup', 'n3.backup']);
  expect((await stat(join(directory, 'latest'))).mode & 0o077).toBe(0);
  expect(await lastTime()).toBeGreaterThanOrEqual(startSeconds);
});

test('a second run at the same time is refused', async () => {
  const refused = await execute(['flock', join(directory, '.lock'), SCRIPT, directory]);
  expect(refused).toEqual({ code: 1, said: expect.stringContaining('Another backup is running') });
});

test('a good run is silent on the standard error, and Prometheus can read in a directory that it creates', async () => {
  const created = join(await temporaryDirectory(), 'backups/sets');
  const ended = await execute(['sh', '-c', '"$0" "$1" >/dev/null', SCRIPT, created]);
  expect(ended).toEqual({ code: 0, said: '' });
  const paths = [join(created, '..'), created, join(created, 'stele-backup.prom'), join(created, 'latest')];
  const modes = await Promise.all(paths.map(async (path) => (await stat(path)).mode & 0o777));
  expect(modes).toEqual([0o755, 0o755, 0o644, 0o700]);
});

test('it names a program that is not on the PATH', async () => {
  const programs = await temporaryDirectory();
  for (const name of ['mkdir', 'realpath', 'flock', 'rm', 'mv', 'dirname', 'date'])
    await symlink(`/usr/bin/${name}`, join(programs, name));
  const failed = await execute(['env', `PATH=${programs}`, SCRIPT, await temporaryDirectory()]);
  expect(failed).toEqual({ code: 1, said: expect.stringContaining('The program stele is not on the PATH') });
});

test('where links are copied or impossible, latest is a copy of the newest set, and older sets go', async () => {
  const [copied, programs] = await Promise.all([temporaryDirectory(), temporaryDirectory()]);
  await cp(directory, copied, { recursive: true, dereference: true });
  await writeFile(join(programs, 'ln'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  for (const [number, first] of [
    ['2', programs],
    ['3', copied],
  ]) {
    const ended = await execute(['sh', '-c', 'PATH=$1:$PATH "$0" --sets 1 "$2"', SCRIPT, first ?? '', copied]);
    expect(ended).toMatchObject({ code: 0 });
    const [lock, set = '', ...others] = (await readdir(copied)).sort();
    expect([lock, set[7], ...others]).toEqual(['.lock', number, 'latest', 'stele-backup.prom']);
    expect(await execute(['diff', '-r', join(copied, set), join(copied, 'latest')])).toEqual({ code: 0, said: '' });
  }
});

test('the sets of a lost cluster stay, even if an empty one has its name and its members', async () => {
  const [copied, empty] = await Promise.all([temporaryDirectory(), startCluster()]);
  undo.add(() => empty.stop());
  await Promise.all([cp(directory, copied, { recursive: true, verbatimSymlinks: true }), empty.ready()]);
  const [lost] = await listSets();
  for (const _ of ['first', 'again']) {
    const ended = await execute(['env', `STELE_NATS=${empty.url}`, SCRIPT, '--sets', '1', copied]);
    expect((await readdir(copied)).filter((name) => /^\d/.test(name)).sort()).toEqual([
      lost,
      await readlink(join(copied, 'latest')),
    ]);
    expect(ended).toEqual({ code: 0, said: expect.stringContaining(`The set ${lost} is kept`) });
  }
});

test('with a member down, a new set restores every register, and replaces the oldest whatever its date', async () => {
  const [first = ''] = await listSets();
  await rename(join(directory, first), join(directory, '00000008-20990101T000000Z'));
  await mkdir(join(directory, 'of-the-operator'));
  await cluster.kill('n3');
  await write('orders.2');
  expect(await backUp('1')).toMatchObject({ code: 0 });
  expect(await listSets()).toEqual([await readlink(join(directory, 'latest'))]);
  expect(await listSets()).toEqual([expect.stringMatching(/^00000009-/)]);
  expect(await readdir(directory)).toContain('of-the-operator');

  const files = ['n1', 'n2'].map((id) => join(directory, 'latest', `${id}.backup`));
  const restored = await run([
    'restore',
    ...files,
    '--id',
    'a',
    '--members',
    'a',
    '--data',
    await temporaryDirectory(),
  ]);
  expect(restored.stdout).toContain('with 2 registers. The backups cover a majority');
});

test('without a majority it fails and drops nothing, even if a learner answers for a member', async () => {
  const dataDir = await temporaryDirectory();
  await run(['init', '--learner', '--id', 'n3', '--data', dataDir, '--nats', cluster.url]);
  const learner = cluster.start('n3', dataDir);
  await expect.poll(learner.log).toContain('incarnation');
  await cluster.kill('n2');
  const before = await snapshot();
  expect(await backUp('1')).toEqual({ code: 1, said: expect.stringContaining('of 2 members, but 1 succeeded') });
  expect(await snapshot()).toEqual(before);
});
