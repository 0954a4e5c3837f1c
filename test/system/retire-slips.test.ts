import { headers } from 'nats';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { type Cluster, startCluster } from '../support/cluster.ts';
import { settleWrite } from '../support/raw.ts';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster({ members: ['n1'] });
  await cluster.ready();
});
afterAll(() => cluster?.stop());

const stele = (line: string, timeout = '60000') =>
  run(line.split(' '), { env: { STELE_NATS: cluster.url, STELE_TIMEOUT: timeout } });
const write = (name: string) => settleWrite(cluster.connection, name, 'value', name);
const said = (text: RegExp) => expect.stringMatching(text);

/** Restarts the member with a module that is loaded first. */
async function restartWith(code: string): Promise<void> {
  await cluster.kill('n1');
  const { NODE_OPTIONS = '' } = process.env;
  process.env.NODE_OPTIONS = `${NODE_OPTIONS} --import=data:text/javascript,${encodeURIComponent(code)}`;
  cluster.start('n1');
  process.env.NODE_OPTIONS = NODE_OPTIONS;
  await cluster.ready();
}

test('an ambiguous command is refused, and one that only looks wrong warns and goes on', async () => {
  await write('log.599');
  expect(
    await Promise.all([
      stele('retire pay --keep 30d --keep 1d --yes'),
      stele('retire log --before 5 --before 50 --yes'),
      stele('retire pay.> --yes'),
      stele('retire pay --keep 6m --keep 6m --dry-run'),
    ]),
  ).toMatchObject([
    { code: 2, stderr: said(/given twice/) },
    { code: 2, stderr: said(/given twice/) },
    { code: 2, stderr: said(/pay covers all names below it/) },
    { code: 0, stdout: said(/older than 6 minutes\.\nAt present, that is before 20\S+Z/) },
  ]);
  const twice = await cluster.connection.request('$RETIRE.register.@.log', '{"before":5,"before":50}');
  expect(twice.json()).toMatchObject({ code: 400 });
  const past = await stele('retire log --before 5000 --yes --json');
  expect(past).toMatchObject({ code: 0, stderr: said(/warning: The mark 5000 is past the end/) });
  expect(JSON.parse(past.stdout)).toMatchObject({ outcome: 'retired', warnings: [said(/log\.600/)] });
});

test('the log and the list of rules say when a rule was made, and by whom', async () => {
  const fromMs = Date.now();
  await stele('retire by.1 --yes --by ticket-7');
  await stele('retire by.2 --yes');
  const named = headers();
  named.set('register-sender', `Zoë ${'x'.repeat(200)}`);
  const { connection } = cluster;
  await connection.request('$RETIRE.register.@.by.3', '{}', { timeout: 60_000, headers: named });
  const reply = `_INBOX.billing.${'a'.repeat(22)}`;
  await connection.request('$RETIRE.register.@.by.4', '{}', { timeout: 60_000, noMux: true, reply });
  const { rules } = JSON.parse((await stele('retired by --json')).stdout);
  const senders = ['ticket-7', said(/.@./), `Zo? ${'x'.repeat(96)}`, '_INBOX.billing'];
  expect(rules).toMatchObject(senders.map((by) => ({ made: { by } })));
  expect(rules[0].made.atMs).toSatisfy((atMs: number) => atMs >= fromMs && atMs <= Date.now());
  const { log } = cluster.process('n1');
  expect(log()).toMatch(/has retired by\.1 and all names below it, as requested at 20\S+Z by ticket-7/);
  await expect.poll(log).toMatch(/has erased from its store the retired by\.1 /);
});

test('the list of rules takes one pull, and reads none of the log', async () => {
  const pulls: unknown[] = [];
  const tap = cluster.connection.subscribe('_register.n1.pull', { callback: (_, pull) => pulls.push(pull.json()) });
  await cluster.connection.flush();
  expect(await stele('retired')).toMatchObject({ code: 0, stdout: said(/by\.1 +all +20\S+Z +ticket-7/) });
  await tap.drain();
  expect(pulls).toMatchObject([{ table: 0 }]);
});

test('a keep that is shortened while its mark lags says so', async () => {
  await stele('retire lags --keep 7d --yes');
  await restartWith('const { now } = Date; Date.now = () => now() + 3 * 86_400_000;');
  const lag = said(/The mark of lags lags by \d days/);
  expect(await stele('retire lags --keep 1d --yes')).toMatchObject({ code: 0, stderr: lag, stdout: lag });
});

test('on a nearly full disk it retires without a count', async () => {
  await restartWith(`import fs from "node:fs/promises"; import { syncBuiltinESMExports } from "node:module";
    fs.statfs = async () => ({ bavail: 1, bsize: 4096, blocks: 1e6 }); syncBuiltinESMExports();`);
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  // The index of names needs the disk only once it has too many for its memory.
  let dry = await stele('retire old --dry-run');
  for (let from = 0; from < 200_000 && !dry.stderr.includes('index of names'); from += 25_000) {
    await registers.writeMany(Array.from({ length: 25_000 }, (_, at) => ({ name: `old.${from + at}`, value: 1 })));
    dry = await stele('retire old --dry-run', '3000');
  }
  expect(dry).toMatchObject({ code: 0, stdout: said(/dry-run: /), stderr: said(/could not count.*index of names/) });
  expect(dry.stderr).not.toMatch(/request again|Try again/);
  for (const rule of ['days --keep 7d', 'old']) {
    await expect
      .poll(() => stele(`retire ${rule} --yes`, '2000'))
      .toMatchObject({ code: 0, stderr: said(/could not count.*index of names/) });
  }
  expect(await stele('read old.1')).toMatchObject({ code: 6 });
});
