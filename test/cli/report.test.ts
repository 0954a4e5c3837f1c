import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { lastLines, withoutNames } from '../../src/cli/commands/report.ts';
import { initStore } from '../../src/store/init.ts';
import { freePort, natsServer, temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';
import { run, start } from './support.ts';

const PASSWORD = 'hunter22';
/** What must not be in a report. */
const NAMES = ['alice', 'customers.bob.17'];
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
  const log = join(directory, 'n1.log');
  await writeFile(log, `not JSON ${VALUE}\n${member.printed()}`);
  for (const name of NAMES) expect(member.printed()).toContain(name);

  const file = join(directory, 'report.json');
  const report = ['report', file, '--data', dataDir, '--log', log];
  expect(await run(report, { env })).toMatchObject({ code: 0, stdout: '' });
  const text = await readFile(file, 'utf8');
  for (const secret of [...NAMES, 'bob', VALUE, PASSWORD]) expect(text).not.toContain(secret);
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  expect(JSON.parse(text)).toMatchObject({
    node: process.version,
    nats: { version: expect.stringMatching(/^2\./) as string },
    status: { quorum: true },
    members: [{ member: 'n1', registers: 2, settings: { heartbeatMs: 500 }, version: expect.any(String) as string }],
    store: { identity: { member: 'n1' }, usedBy: expect.stringContaining(String(member.pid)) as string },
    log: expect.arrayContaining([expect.objectContaining({ msg: 'serving', state: 'serving' })]) as unknown[],
  });
  const again = await run(report, { env });
  expect([again.code, await readFile(file, 'utf8')]).toEqual([2, text]);
});

test('a part that cannot be had says why, and the others are there', async () => {
  const directory = await temporaryDirectory();
  const file = join(directory, 'report.json');
  const nowhere = ['--data', directory, '--log', join(directory, 'none'), '--nats', `127.0.0.1:${await freePort()}`];
  expect((await run(['report', file, ...nowhere])).code).toBe(0);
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

test.each([
  [
    'Register alice: decided twice, with two different proposals',
    'Register …: decided twice, with two different proposals',
  ],
  ['A reply about alice was counted for bob', 'A reply about … was counted for …'],
  ['The register keeps it; has not heard n2 for 3.6 s', 'The register keeps it; has not heard n2 for 3.6 s'],
  ['The reply to a request on register.write.alice is larger', 'The reply to a request on … is larger'],
  ['A commit to the store /var/lib/alice failed', 'A commit to the store … failed'],
  ['nats://alice:secret@nats-1 is away', '… is away'],
])('%s', (message, without) => {
  expect(withoutNames(message)).toBe(without);
});
