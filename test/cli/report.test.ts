import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { harmlessCopyOf } from '../../src/cli/report/facts.ts';
import { lastLines } from '../../src/cli/report/log-lines.ts';
import { knownPhrasesOf } from '../../src/cli/report/phrases.ts';
import { initStore } from '../../src/store/init.ts';
import { freePort, natsServer, temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { run, start } from './support.ts';

const PASSWORD = 'hunter22';
/** What must not be in a report. */
const NAMES = ['alice', 'customers.bob.17'];
const RETIRED = 'ada-lovelace';
const SENDER = 'Grace Hopper';
const VALUE = 'top-secret';

test('a report has what an issue needs, and no value, no name of a register and no secret', async () => {
  const directory = await temporaryDirectory();
  const dataDir = join(directory, 'n1');
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  // The log names a decision that may not be published.
  const permissions = 'permissions: { publish: { deny: "register.decided.>" } }';
  const { url } = await natsServer(`authorization { users = [{ user: n1, password: ${PASSWORD}, ${permissions} }] }`);
  const env = { STELE_NATS: url.replace('//', `//n1:${PASSWORD}@`) };
  const flags = ['--log-level', 'debug', '--setting', 'heartbeatMs=500'];
  const member = start(['node', '--data', dataDir, ...flags], env);
  undo.add(async () => {
    member.process.kill('SIGKILL');
    await member.ended;
  });
  for (const name of NAMES) expect((await run(['write', name, VALUE, '--timeout', '20000'], { env })).code).toBe(0);
  await member.untilPrinted(/does not permit/);
  expect((await run(['retire', RETIRED, '--by', SENDER, '--yes', '--timeout', '20000'], { env })).code).toBe(0);
  await member.untilPrinted(/has erased from its store/);
  const log = join(directory, 'n1.log');
  const foreign = JSON.stringify({ msg: `paid by ${SENDER}`, state: VALUE, code: VALUE, times: [VALUE], peer: {} });
  await writeFile(log, `not JSON ${VALUE}\n${foreign}\n${member.printed()}`);
  for (const name of NAMES) expect(member.printed()).toContain(name);

  const file = join(directory, 'report.json');
  const report = ['report', file, '--data', dataDir, '--log', log];
  expect(await run(report, { env })).toMatchObject({ code: 0, stdout: '' });
  const text = await readFile(file, 'utf8');
  for (const secret of [...NAMES, 'bob', 'lovelace', 'Grace', 'Hopper', VALUE, PASSWORD, directory])
    expect(text).not.toContain(secret);
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  expect(JSON.parse(text)).toMatchObject({
    node: process.version,
    nats: { version: expect.stringMatching(/^2\./) as string },
    status: { quorum: true },
    members: [{ member: 'n1', registers: 2, settings: { heartbeatMs: 500 }, version: expect.any(String) as string }],
    store: { identity: { member: 'n1' }, usedBy: expect.stringContaining(String(member.pid)) as string },
    log: expect.arrayContaining(
      [
        { msg: 'serving', state: 'serving', member: 'n1', level: 30, time: expect.any(String) },
        { msg: 'has retired …', entry: expect.any(Number) },
        { msg: 'NATS does not permit this member to publish …', runbook: 'docs/RUNBOOK.md#nats-refuses-a-user' },
      ].map((line) => expect.objectContaining(line)),
    ) as unknown[],
  });
  const again = await run(report, { env });
  expect([again.code, await readFile(file, 'utf8')]).toEqual([2, text]);
});

test('a part that cannot be had says why, the others are there, and one that was asked for makes it exit code 1', async () => {
  const directory = await temporaryDirectory();
  const file = join(directory, 'report.json');
  const nowhere = ['--data', directory, '--log', join(directory, 'none'), '--nats', `127.0.0.1:${await freePort()}`];
  expect(await run(['report', file, ...nowhere])).toMatchObject({ code: 1, stderr: expect.stringContaining('"log"') });
  expect(await run(['report', `${file}.2`, ...nowhere.slice(-2)])).toMatchObject({ code: 0 });
  const problem = (sentence: string) => ({ problem: expect.stringContaining(sentence) as string });
  expect(JSON.parse(await readFile(file, 'utf8'))).toMatchObject({
    nats: problem('No NATS server can be reached'),
    store: problem('There is no store'),
    log: problem('ENOENT'),
  });
});

test('a log without a line in JSON is told from one that has nothing to say', async () => {
  const log = join(await temporaryDirectory(), 'n1.log');
  await writeFile(log, '[12:00:00.000] INFO (n1): serving\n');
  await expect(lastLines(log)).rejects.toThrow('no lines in JSON');
});

test('a text in a field that a report does not know is left out', () => {
  const peers = [{ member: 'n2', up: true, waitsFor: 'alice' }];
  expect(harmlessCopyOf({ members: ['n1'], peers, names: ['bob'], clash: null })).toEqual({
    members: ['n1'],
    peers: [{ member: 'n2', up: true, waitsFor: '…' }],
    names: ['…'],
    clash: null,
  });
});

test.each([
  ['Register alice: decided twice, with two different proposals', '… decided twice, with two different proposals'],
  ['A reply about alice was counted for bob', '…'],
  ['has not heard n2 for 3.6 s: it is down', 'has not heard n2 for 3.6 s …'],
  ['has retired names below 4711 before 17, as requested by hears ada (incarnation 1)', 'has retired …'],
  ['register 4711 is decided', 'register … is decided'],
  ['A message on register.write.alice was dropped: bob (3 times)', 'A message on … was dropped: … (3 times)'],
  [
    'The store /var/lib/alice could not be opened: no space is left on its disk (ENOSPC).',
    'The store … could not be opened no space is left on its disk (ENOSPC)',
  ],
  ['Member n2 runs a release that is too old, so this member ignores it', 'Member n2 runs a release that is too old …'],
  ['connected to NATS again, at 10.1.2.3:4222', 'connected to NATS again …'],
])('only the known phrases stay of: %s', (message, kept) => {
  expect(knownPhrasesOf(message)).toBe(kept);
});
