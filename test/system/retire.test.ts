import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseConsole } from '../../scripts/demo/shell.ts';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { blocksOf } from '../docs/page.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { MAIN } from '../support/command.ts';
import { need } from '../support/programs.ts';

/** Commands wait this long, because the machine may be busy. */
const PATIENT = { STELE_TIMEOUT: '60000' };

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster();
  await cluster.ready();
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const names = [...Array.from({ length: 20 }, (_, at) => `ledger.${at}`), 'pay.2020-01-01.a', 'keys.abc'];
  await Promise.all(names.map((name) => registers.write(name, `value of ${name}`)));
});
afterAll(() => cluster?.stop());

const stele = (line: string, env = {}) =>
  run(line.split(' '), { env: { STELE_NATS: cluster.url, ...PATIENT, ...env } });
const retired = async () => JSON.parse((await stele('retired --json', { STELE_TIMEOUT: '2000' })).stdout || '{}');
const untilRetired = () => expect.poll(retired, { timeout: 90_000, interval: 500 });

/** Returns the code of the answer to a plain request, or its outcome if it has none. */
async function ask(subject: string): Promise<string | undefined> {
  const { headers } = await cluster.connection.request(subject, 'other', { timeout: 5_000 });
  return headers?.get('Nats-Service-Error-Code') || headers?.get('Register-Outcome');
}

/** Reads all files of a store. One that its member deletes meanwhile counts as empty. */
async function bytesIn(directory: string): Promise<Buffer> {
  const files = await readdir(directory);
  return Buffer.concat(
    await Promise.all(files.map((file) => readFile(join(directory, file)).catch(() => Buffer.of()))),
  );
}

/** Runs `stele retire` in a terminal, and types an answer. */
async function answering(answer: string, ...args: string[]): Promise<unknown> {
  need('python3');
  const inTerminal = 'import os, pty, sys; sys.exit(os.WEXITSTATUS(pty.spawn(sys.argv[1:])))';
  const command = [process.execPath, MAIN, 'retire', ...args, '--nats', cluster.url, '--timeout', '60000'];
  const child = spawn('python3', ['-c', inTerminal, ...command], { stdio: ['pipe', 'ignore', 'inherit'] });
  child.stdin.write(`${answer}\n`);
  const [code] = await once(child, 'exit');
  return code;
}

test('a dry run, a missing confirmation and a bad mark retire nothing', async () => {
  const [dry, unasked, mismatched, ...refused] = await Promise.all([
    stele('retire ledger --before 12 --dry-run --json --yes'),
    stele('retire ledger --before 12', { STELE_YES: 'no' }),
    stele('retire keys --keep 7d --dry-run'),
    stele('retire ledger --yes --before '),
    stele('retire ledger --yes', { STELE_BEFORE: '' }),
    stele('retire ledger --yes --before 2999-01-01'),
  ]);
  expect(JSON.parse(dry.stdout)).toMatchObject({ outcome: 'dry-run', covered: 12 });
  expect(unasked).toMatchObject({ code: 2, stderr: expect.stringContaining('Add --yes') });
  expect(unasked.stdout).toMatch(/under 12.*never written.*covers 12 registers.*ledger\.0.*and 2 more/s);
  expect(mismatched).toMatchObject({ code: 0, stderr: expect.stringMatching(/never cover keys\.abc: .* a UUIDv7/) });
  expect(refused).toMatchObject(
    [/no known form/, /no known form/, /in the future/].map((why) => ({ code: 2, stderr: expect.stringMatching(why) })),
  );
  expect(await answering('no', 'ledger')).toBe(1);
  await untilRetired().toMatchObject({ rules: [], quorum: true });
});

test('the session of RETIRE.md prints what the page shows', async () => {
  const withoutBallot = (text: string) => text.replace(/ballot \S+/, '').trimEnd();
  for (const { command, output } of blocksOf('docs/RETIRE.md', 'console').flatMap(parseConsole)) {
    const { stdout, stderr } = await stele(command.replace('npx stele ', ''));
    expect(withoutBallot(stdout + stderr)).toBe(withoutBallot(output));
    // A member returns the old value until it has the rule.
    await expect.poll(async () => new Set((await cluster.ready()).map((one) => one.retirement?.entries)).size).toBe(1);
  }
  const ended = await Promise.all(
    ['read users.17', 'write users.17.new v', 'watch users.17'].map((line) => stele(line)),
  );
  expect(ended).toMatchObject(
    ended.map(() => ({ code: 6, stdout: '', stderr: expect.stringContaining('is retired') })),
  );
});

test('the rules reach a member that was down, a restarted one, an observer and a replacement', {
  timeout: 300_000,
}, async () => {
  await cluster.kill('n3');
  expect(await answering('yes', 'ledger', '--before', '12')).toBe(0);
  const kept = await stele('retire pay --keep 7d --yes --json');
  expect(JSON.parse(kept.stdout)).toMatchObject({ outcome: 'retired', examples: ['pay.2020-01-01.a'] });
  await untilRetired().toMatchObject({ isErased: false, stores: [{}, {}, { member: 'n3', state: 'down' }] });

  await cluster.kill('n1');
  for (const id of ['n1', 'n3']) cluster.start(id);
  await cluster.ready();
  const learners = { o1: cluster.dataDir('o1'), n2: cluster.dataDir('new-n2') };
  for (const [id, data] of Object.entries(learners)) {
    await expect.poll(() => stele(`init --learner --id ${id} --data ${data}`)).toMatchObject({ code: 0 });
    cluster.start(id, data, id === 'o1' ? ['--observer'] : []);
  }
  await expect.poll(() => stele('members replace n2'), { timeout: 90_000 }).toMatchObject({ code: 0 });
  await untilRetired().toMatchObject({
    rules: [{ name: 'ledger', before: 12 }, { name: 'pay', keepMs: 7 * 86_400_000 }, { name: 'users.17' }],
    stores: ['n1', 'n2', 'n3', 'o1'].map((member) => ({ member, entries: 3 })),
    isErased: true,
  });
  for (const directory of [cluster.dataDir('n1'), cluster.dataDir('n3'), ...Object.values(learners)]) {
    const bytes = await bytesIn(directory);
    expect([bytes.includes('value of ledger.11'), bytes.includes('ada@example.com')]).toEqual([false, false]);
    await expect.poll(async () => (await bytesIn(directory)).includes('value of ledger.12')).toBe(true);
  }

  await cluster.kill('n1');
  for (const name of ['ledger.11', 'pay.2020-01-01.a', 'users.17.email']) {
    for (const verb of ['write', 'read']) await expect.poll(() => ask(`register.${verb}.${name}`)).toBe('410');
  }
  await expect.poll(() => ask('register.read.ledger.12')).toBe('decided');
});

test('an observer refuses retired names by itself, and takes no request to retire', async () => {
  await cluster.ready(['o1']);
  await Promise.all(['n2', 'n3'].map((id) => cluster.kill(id)));
  await expect.poll(() => ask('register.read.ledger.11')).toBe('410');
  const request = () => cluster.connection.request('$RETIRE.register.@.keys', '{}').catch(({ code }) => code);
  await expect.poll(request).toBe('503');
});
