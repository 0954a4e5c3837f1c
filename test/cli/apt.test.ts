import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { compiled } from '../support/compiled.ts';
import { temporaryDirectory } from '../support/host.ts';
import { need } from '../support/programs.ts';
import { undo } from '../support/undo.ts';

const IN_TERMINAL = ['python3', '-c', 'import os, pty, sys; sys.exit(os.WEXITSTATUS(pty.spawn(sys.argv[1:])))'];

/** Runs the installer beside programs that only log their calls. With `typed`, it has a terminal. */
async function installAs(uid: number, typed?: string) {
  need('python3');
  const cwd = await temporaryDirectory();
  await symlink('/bin/sh', join(cwd, 'sh'));
  await writeFile(join(cwd, 'calls'), '');
  for (const name of ['sudo', 'apt-get']) {
    await writeFile(join(cwd, name), `#!/bin/sh\necho "${name} $1" >>calls\n`, { mode: 0o755 });
  }
  const installer = [process.execPath, compiled(join(import.meta.dirname, 'children/installer.ts')), String(uid)];
  const [command = '', ...args] = typed === undefined ? installer : [...IN_TERMINAL, ...installer];
  const child = spawn(command, args, { cwd });
  undo.add(() => child.kill());
  let [printed, hasAsked] = ['', false];
  child.stdout.on('data', (chunk) => {
    printed += chunk;
    if (hasAsked || !printed.includes('[y/N]')) return;
    hasAsked = true;
    child.stdin.write(typed ?? '');
  });
  expect((await once(child, 'close'))[0], printed).toBe(0);
  return { hasAsked, calls: (await readFile(join(cwd, 'calls'), 'utf8')).split('\n').slice(0, -1) };
}

test.each(['n\n', '\n', '\x03', '\x04'])('at a terminal, sudo is not used after the answer %j', async (typed) => {
  expect(await installAs(1_000, typed)).toEqual({ hasAsked: true, calls: [] });
});

test('at a terminal, sudo is used after a yes', async () => {
  expect(await installAs(1_000, 'y\n')).toEqual({ hasAsked: true, calls: ['sudo apt-get', 'sudo sh'] });
});

test('root is not asked, and neither is a user without a terminal', async () => {
  const calls = ['apt-get --version', 'apt-get update', 'apt-get install'];
  expect(await installAs(0, 'n\n')).toEqual({ hasAsked: false, calls });
  expect(await installAs(1_000)).toEqual({ hasAsked: false, calls: ['sudo -n', 'sudo -n'] });
});
