import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { connect } from 'nats';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { startScript } from '../cli/support.ts';
import { ROOT } from '../docs/page.ts';
import { SHIPPED_MAIN } from '../support/command.ts';
import { natsServer, temporaryDirectory } from '../support/host.ts';
import { undo } from '../support/undo.ts';

const SERVICE = `
import { connect } from 'nats';
import { createRegisters } from 'stele';
import 'stele/node';
import 'stele/recipes';

const nats = await connect({ servers: process.argv[1] });
const registers = createRegisters(nats, { timeoutMs: 60_000 });
const { outcome } = await registers.write('orders.1', 'alice');
console.log(outcome, await registers.read('orders.1'));
await nats.close();`;

test('a member of the built package serves the library and the command line', async () => {
  const { url } = await natsServer();
  const environment = { STELE_NATS: url, STELE_DATA: await temporaryDirectory() };
  const stele = (...args: string[]) => startScript(SHIPPED_MAIN, args, environment);
  expect(await stele('init', '--id', 'n1', '--members', 'n1').ended).toMatchObject({ code: 0 });
  const member = stele('node', '--log-format', 'json');
  undo.add(() => member.process.kill('SIGKILL'));
  await member.untilPrinted(/"state":"serving"/);

  const service = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', SERVICE, url], {
    cwd: ROOT,
  });
  expect(service).toEqual({ stdout: 'won alice\n', stderr: '' });
  const read = await stele('read', 'orders.1', '--timeout', '60000').ended;
  expect(read).toMatchObject({ code: 0, stdout: expect.stringContaining('alice') });

  member.process.kill('SIGTERM');
  expect(await member.ended).toMatchObject({ code: 0 });
  expect(member.printed() + read.stderr).not.toContain('Warning:');
});

test('without sqlite3 a member uses node:sqlite and says so, and each driver opens what the other left', async () => {
  const { url } = await natsServer();
  const environment = { STELE_NATS: url, STELE_DATA: await temporaryDirectory() };
  const builtin = { ...environment, NODE_OPTIONS: `--require "${join(ROOT, 'test/support/without-sqlite3.cjs')}"` };
  const init = startScript(SHIPPED_MAIN, ['init', '--id', 'n1', '--members', 'n1'], builtin);
  expect(await init.ended).toMatchObject({ code: 0 });
  const nats = await connect({ servers: url });
  undo.add(() => nats.close());
  const registers = createRegisters(nats, { timeoutMs: 60_000 });
  // A kill leaves its commits in the log of SQLite, and a drain in the file.
  const lives = [
    [environment, 'SIGKILL'],
    [builtin, 'SIGKILL'],
    [environment, 'SIGTERM'],
    [builtin, 'SIGTERM'],
    [environment, 'SIGTERM'],
  ] as const;
  for (const [life, [variables, signal]] of lives.entries()) {
    const member = startScript(SHIPPED_MAIN, ['node', '--log-format', 'json'], variables);
    undo.add(() => member.process.kill('SIGKILL'));
    await member.untilPrinted(/"state":"serving"/);
    for (let earlier = 0; earlier < life; earlier += 1) expect(await registers.read(`life.${earlier}`)).toBe(earlier);
    expect(await registers.write(`life.${life}`, life)).toMatchObject({ outcome: 'won' });
    member.process.kill(signal);
    expect((await member.ended).code).toBe(signal === 'SIGTERM' ? 0 : null);
    expect(member.printed().includes("sqlite3 is not installed, so the store uses Node's own")).toBe(
      variables === builtin,
    );
    expect(member.printed()).not.toContain('Warning:');
  }
});
