import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { hostOf, THIS_MACHINE } from '../../bench/harness/hosts.ts';
import { withSyncDelay } from '../../bench/harness/sync-delay.ts';
import { temporaryDirectory } from '../support/host.ts';
import { need } from '../support/programs.ts';

const CALLS = 2_000;
/** Counts how often a new thread sleeps during calls that never block. Then it syncs in both ways. */
const THREAD = `
const fs = require('node:fs');
const sleeps = () => fs.readFileSync('/proc/thread-self/status', 'utf8').match(/^voluntary\\D+(\\d+)/m)[1];
const file = fs.openSync('file', 'w');
const before = sleeps();
for (let call = 0; call < ${CALLS}; call += 1) fs.fstatSync(file);
console.log(JSON.stringify({ pid: process.pid, stops: sleeps() - before }));
fs.fsyncSync(file);
fs.fdatasyncSync(file);`;

test('a server keeps its process id, has its syncs delayed, and is not stopped at other calls', async () => {
  need('strace');
  const cwd = await temporaryDirectory();
  const [program = '', ...flags] = hostOf(withSyncDelay(THIS_MACHINE, 2), 0).enter;
  const server = [process.execPath, '-e', 'new worker_threads.Worker(process.argv[1], { eval: true })', THREAD];
  const running = promisify(execFile)(program, [...flags, '-o', 'calls', ...server], { cwd });
  const { pid, stops } = JSON.parse((await running).stdout);
  expect(pid).toBe(running.child.pid);
  expect(stops).toBeLessThan(CALLS / 2);
  expect((await readFile(join(cwd, 'calls'), 'utf8')).match(/sync.*DELAYED/g)).toHaveLength(2);
});
