import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { MAIN } from '../support/command.ts';
import { freePort, temporaryDirectory } from '../support/host.ts';
import { longTest, sample } from '../support/long.ts';
import { need } from '../support/programs.ts';
import { SecuredNats } from '../support/secured-nats.ts';
import { undoAfterFile } from '../support/undo.ts';
import { type Running, run, start } from './support.ts';

/* `stele lock`, `stele lead` and `stele once`, with real commands. */

const KINDS = ['lock', 'lead', 'once'] as const;
/** It prints its token, and runs until it is stopped. Its child holds the output open, so `ended` proves that both are dead. */
const LASTING = 'sleep 600 & echo "running $STELE_TOKEN $$ $!"; wait';

let cluster: Cluster;
let env: Record<string, string>;
beforeAll(async () => {
  cluster = await startCluster({ members: ['n1'] });
  undoAfterFile.add(() => cluster.stop());
  await cluster.ready();
  env = { STELE_NATS: cluster.url };
});

const said = (text: string | RegExp) => expect.stringMatching(text);
const stele = (line: string, ...command: string[]) => run([...line.split(' '), '--', ...command], { env });

function begin(line: string, script: string, more = {}): Running {
  const running = start([...line.split(' '), '--', 'sh', '-c', script], { ...env, ...more });
  onTestFinished(() => void running.process.kill('SIGKILL'));
  return running;
}

/** Starts a call, and returns once the members have answered it. */
async function beginWaiting(line: string, script: string, more = {}): Promise<Running> {
  const inbox = `_INBOX.${crypto.randomUUID()}`;
  const answers = cluster.connection.subscribe(`${inbox}.>`, { max: 3 });
  await cluster.connection.flush();
  const running = begin(`${line} --inbox-prefix ${inbox}`, script, more);
  for await (const _ of answers);
  return running;
}

/** Returns whether a process runs. Without a parent that waits for it, a dead one stays as a zombie. */
async function isRunning(pid: string | undefined): Promise<boolean> {
  const { stdout } = await promisify(execFile)('ps', ['-o', 'stat=', '-p', `${pid}`]).catch(() => ({ stdout: 'Z' }));
  return !stdout.trim().startsWith('Z');
}

describe.each(KINDS)('stele %s', (kind) => {
  /** CI runs the cases that the three share with only one of them. */
  const shared = kind === 'lock' ? test : longTest;

  test('passes on the streams, the arguments and the exit code, and gives a token', async () => {
    const args = [
      kind,
      'streams',
      '--',
      'sh',
      '-c',
      'cat; echo "$STELE_TOKEN $*" >&2; exit 42',
      'sh',
      '--json',
      '--',
      'a b',
    ];
    const ended = await run(args, { env, input: Buffer.from('input') });
    expect(ended).toMatchObject({ code: 42, stdout: 'input', stderr: said(/^[1-9]\d* --json -- a b\n$/) });
  });

  shared('is interrupted while it waits, and takes over when the holder is killed with its whole group', async () => {
    const script = `[ -n "$IS_NEXT" ] && echo "next $STELE_TOKEN" && exit; ${LASTING}`;
    const holder = begin(`${kind} crash --lease 1500`, script);
    const [, token] = await holder.untilPrinted(/running (\d+)/);
    const [impatient, next] = await Promise.all(
      [1, 2].map(() => beginWaiting(`${kind} crash`, script, { IS_NEXT: '1' })),
    );
    impatient?.process.kill('SIGINT');
    expect(await impatient?.ended).toMatchObject({
      code: 130,
      stdout: '',
      stderr: said('before the command was started'),
    });
    expect(next?.printed()).toBe('');
    holder.process.kill('SIGKILL');
    await holder.ended;
    const { code, stdout = '' } = (await next?.ended) ?? {};
    expect(code).toBe(0);
    expect(Number(stdout.split(' ')[1])).toBeGreaterThan(Number(token));
  });

  shared('passes on signals, ignores Ctrl-Z, and lets the command take its time to stop', async () => {
    const traps = 'trap "echo reloaded" USR1; trap "sleep 0.2; echo stopped; exit 9" TERM';
    const running = begin(`${kind} signals`, `${traps}; echo running; while :; do sleep 1 & wait; done`);
    await running.untilPrinted(/running/);
    running.process.kill('SIGTSTP');
    running.process.kill('SIGUSR1');
    await running.untilPrinted(/reloaded/);
    running.process.kill('SIGTERM');
    expect(await running.ended).toMatchObject({ code: 9, stdout: 'running\nreloaded\nstopped\n' });
  });

  shared('reports a command that cannot be started, or that a signal has ended', async () => {
    const ended = await Promise.all([
      stele(`${kind} missing`, 'no-such-program'),
      stele(`${kind} directory`, '/'),
      stele(`${kind} signaled`, 'sh', '-c', 'sleep 600 & kill -KILL $$'),
    ]);
    expect(ended).toMatchObject([
      { code: 127, stderr: said('cannot be started: no such file') },
      { code: 126, stderr: said('cannot be started: permission denied') },
      { code: 137 },
    ]);
  });

  shared('starts nothing without a name, without --, or without NATS', async () => {
    const ended = await Promise.all([
      stele(kind, 'env', 'echo', 'ran'),
      run([kind, 'name', 'echo', 'ran'], { env }),
      stele(`${kind} name --nats nats://127.0.0.1:${await freePort()}`, 'echo', 'ran'),
    ]);
    expect(ended).toMatchObject([2, 2, 125].map((code) => ({ code, stdout: '' })));
  });

  longTest('kills the group when an outage ends the lease. Only a lock is not taken again', async () => {
    const running = begin(`${kind} outage --lease 1500`, LASTING);
    const [, , ...pids] = await running.untilPrinted(/running (\d+) (\d+) (\d+)/);
    cluster.process('n1').signal('SIGSTOP');
    await running.untilPrinted(/the command was killed/).finally(() => cluster.process('n1').signal('SIGCONT'));
    expect(await Promise.all(pids.map(isRunning))).toEqual([false, false]);
    if (kind !== 'lock') {
      await running.untilPrinted(/running [2-9]/);
      running.process.kill('SIGTERM');
    }
    expect(await running.ended).toMatchObject({ code: kind === 'lock' ? 123 : 143 });
  });
});

test.each(sample(['once', 'lock'], 1))('stele %s keeps its lease for as long as the command runs', async (kind) => {
  await begin(`${kind} long --lease 1500`, LASTING).untilPrinted(/running/);
  expect(await stele(`${kind} long --wait 2000`, 'sh', '-c', LASTING)).toMatchObject({ code: 124, stdout: '' });
});

test('of several calls of once, one runs the command, and all have its exit code, but no other command has', async () => {
  const call = () => stele('once report:2027-01-06', 'sh', '-c', 'echo ran; sleep 0.3; exit 7');
  const ended = await Promise.all([call(), call(), call()]);
  expect(ended.map(({ code, stdout }) => `${code} ${stdout}`).sort()).toEqual(['7 ', '7 ', '7 ran\n']);
  expect(await stele('once report:2027-01-06', 'true')).toMatchObject({ code: 2, stderr: said('another command') });
});

longTest('once stores nothing for a command that is missing or is stopped, and frees the key at once', async () => {
  const line = 'once unfinished --lease 60000 --wait 0';
  const script = `[ "$STELE_TOKEN" = 3 ] && exit; trap 'exit 1' TERM; ${LASTING}`;
  expect(await begin(line, script, { PATH: '/nowhere' }).ended).toMatchObject({ code: 127 });
  const stopped = begin(line, script);
  await stopped.untilPrinted(/running 2/);
  stopped.process.kill('SIGTERM');
  expect(await stopped.ended).toMatchObject({ code: 1, stderr: said('another call may run the command') });
  expect(await begin(line, script).ended).toMatchObject({ code: 0, stdout: '', stderr: '' });
});

longTest('once waits out an outage to store the exit code, and does not run the command again', async () => {
  const script = 'echo running; read line; exit 5';
  const running = begin('once stored --lease 3000', script);
  await running.untilPrinted(/running/);
  await cluster.kill('n1');
  running.process.stdin?.end('\n');
  await running.untilPrinted(/keeps trying/).finally(() => cluster.start('n1'));
  expect(await running.ended).toMatchObject({ code: 5, stdout: 'running\n' });
  expect(await begin('once stored', script).ended).toMatchObject({ code: 5, stdout: '' });
});

longTest('commands under one lock never overlap, also with a lock inside another', async () => {
  const file = join(await temporaryDirectory(), 'log');
  const script = `echo "in $STELE_TOKEN" >> ${file}; sleep 0.1; echo "out $STELE_TOKEN" >> ${file}`;
  const nested = (outer: number) =>
    stele(`lock outer-${outer}`, process.execPath, MAIN, 'lock', 'inner', '--', 'sh', '-c', script);
  expect(await Promise.all([1, 2, 3, 4].map(nested))).toMatchObject(Array(4).fill({ code: 0, stderr: '' }));
  expect(await readFile(file, 'utf8')).toMatch(/^(in (\d+)\nout \2\n){4}$/);
});

longTest('a command that makes a group for itself dies with stele, and any command with its guard', async () => {
  const running = begin('lock group', `exec timeout 600 sh -c '${LASTING}'`);
  await running.untilPrinted(/running/);
  running.process.kill('SIGKILL');
  expect(await running.ended).toMatchObject({ signal: 'SIGKILL' });
  const guarded = begin('lock guard', `echo "guard $PPID"; ${LASTING}`);
  const [, guard] = await guarded.untilPrinted(/guard (\d+)\nrunning/);
  await sleep(200);
  process.kill(Number(guard), 'SIGKILL');
  expect(await guarded.ended).toMatchObject({ code: 137 });
});

longTest('a slow reader gets all of a large output', async () => {
  const line = '"$0" "$1" lock large -- head -c 5000000 /dev/zero | { sleep 1; wc -c; }';
  const { stdout } = await promisify(execFile)('sh', ['-c', line, process.execPath, MAIN], {
    env: { ...process.env, ...env },
  });
  expect(stdout.trim()).toBe('5000000');
});

longTest('at a terminal, the command reads what is typed, and gets Ctrl-C', async () => {
  need('python3');
  const script = 'trap "exit 8" INT; test -t 0 && test -t 1 && echo ready; read line; echo "got $line"; sleep 600';
  const terminal = 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))';
  const command = [process.execPath, MAIN, 'lock', 'terminal', '--', 'sh', '-c', script];
  const ended = promisify(execFile)('python3', ['-c', terminal, ...command], { env: { ...process.env, ...env } });
  onTestFinished(() => void ended.child.kill('SIGKILL'));
  let printed = '';
  ended.child.stdout?.on('data', (text) => (printed += text));
  await expect.poll(() => printed).toContain('ready');
  ended.child.stdin?.write('hello\n');
  await expect.poll(() => printed).toContain('got hello');
  ended.child.stdin?.write('\x03');
  await expect(ended).rejects.toMatchObject({ code: 8 });
});

longTest('all three work with the shipped role writer, and name --scope where it may not write', async () => {
  const nats = await SecuredNats.start();
  onTestFinished(() => nats.stop());
  const flagsOf = (user: string) =>
    Object.entries(nats.flagsOf(user)).flatMap(([key, value]) => [
      `--${key.replace(/[A-Z]/, '-$&').toLowerCase()}`,
      value,
    ]);
  const data = await temporaryDirectory();
  await run(['init', '--id', 'n1', '--members', 'n1', '--data', data]);
  const member = start(['node', '--data', data, ...flagsOf('n1')]);
  onTestFinished(() => void member.process.kill('SIGKILL'));
  await member.untilPrinted(/serving/);
  const asWriter = (line: string) =>
    run([...line.split(' '), ...flagsOf('writer'), '--', 'sh', '-c', 'sleep 1; echo ran']);
  const lines = ['lock a --scope orders.locks', 'lead orders.office', 'once a --scope orders.jobs'];
  const ended = await Promise.all([...lines, ...lines].map(asWriter));
  expect(ended).toMatchObject(Array(6).fill({ code: 0, stderr: '' }));
  expect(ended.filter(({ stdout }) => stdout === 'ran\n')).toHaveLength(5);
  for (const line of ['lock a', 'once a'])
    expect(await asWriter(line)).toMatchObject({ code: 125, stderr: said('--scope') });
  expect(await asWriter('lead office')).toMatchObject({ code: 125, stdout: '' });
});
