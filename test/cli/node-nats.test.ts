import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from 'nats';
import { describe, expect, test } from 'vitest';
import { Certificates } from '../support/certificates.ts';
import { freePort, natsServer, temporaryDirectory } from '../support/host.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { settleWrite } from '../support/raw.ts';
import { undo } from '../support/undo.ts';
import { openWire } from '../support/wire.ts';
import { FAST_CLOCK, type Running, run, start, startScript } from './support.ts';

async function newStore(): Promise<string> {
  const data = await temporaryDirectory();
  expect(await run(['init', '--id', 'n1', '--members', 'n1', '--data', data])).toMatchObject({ code: 0 });
  return data;
}

/** Starts the only member of a cluster, and kills it after the test. */
async function member(nats: string, flags: readonly string[] = []): Promise<Running> {
  const running = start(['node', '--data', await newStore(), ...flags], { STELE_NATS: nats, STELE_DEBUG: '1' });
  undo.add(() => running.process.kill('SIGKILL'));
  return running;
}

describe('a member that NATS does not let in says why, and goes on trying', () => {
  test('with a wrong password, until that is mended; the password is not logged', async () => {
    const accounts = join(await temporaryDirectory(), 'users.conf');
    const users = (password: string) => writeFile(accounts, `authorization { user: n1, password: ${password} }`);
    await users('another');
    const server = await startNatsServer({ args: ['--config', accounts] });
    undo.add(() => server.stop());
    const running = await member(`nats://n1:hidden-secret@127.0.0.1:${server.port}`);
    await running.untilPrinted(/no connection to NATS.*does not accept the credentials \(AUTHORIZATION_VIOLATION\)/);
    await users('hidden-secret');
    process.kill(server.pid, 'SIGHUP');
    await running.untilPrinted(/serving/);
    await users('yet-another');
    process.kill(server.pid, 'SIGHUP');
    await running.untilPrinted(/serving[\s\S]*no connection to NATS.*does not accept the credentials/);
    running.process.kill('SIGHUP');
    expect(await running.ended).toMatchObject({ code: 0 });
    expect(running.printed()).toContain('leaving: SIGHUP');
    expect(running.printed()).not.toContain('hidden-secret');
  });

  test('with a certificate that cannot be verified', async () => {
    const { cert, key } = new Certificates(await temporaryDirectory()).issue('server', 'IP:127.0.0.1');
    const { port } = await natsServer(`tls { cert_file: "${cert}", key_file: "${key}" }`);
    const running = await member(`tls://n1:hidden-secret@127.0.0.1:${port}`);
    await running.untilPrinted(/no connection to NATS.*certificate cannot be verified/);
    running.process.kill('SIGTERM');
    expect(await running.ended).toMatchObject({ code: 0 });
    expect(running.printed()).not.toContain('hidden-secret');
  });
});

test('a member that waits for an advertised address names it, and the setting that helps', async () => {
  const silent = await openWire((await natsServer()).port);
  silent.hold();
  const address = `127.0.0.1:${silent.port}`;
  const route = `127.0.0.1:${await freePort()}`;
  const advertising = (cluster: string) =>
    natsServer(`client_advertise: "${address}", cluster { name: c, ${cluster} }`);
  const server = await advertising(`listen: "${route}"`);
  await advertising(`listen: "127.0.0.1:-1", routes: ["nats://${route}"]`);
  const balancer = await openWire(server.port);
  const running = await member(balancer.url);
  await running.untilPrinted(/serving/);
  balancer.cut();
  await expect.poll(() => silent.connections).toBeGreaterThan(0);
  balancer.heal();
  const [, awaited] = await running.untilPrinted(/waits for (\S+), an address that NATS advertises.*no_advertise/);
  expect(awaited).toBe(address);
});

test('a member that may have too few subscriptions logs the reason of the server, and what to change', async () => {
  const running = await member((await natsServer('max_subscriptions: 10')).url);
  await expect.poll(running.printed).toContain('NATS_PROTOCOL_ERR: maximum subscriptions exceeded');
  await expect.poll(() => running.printed().match(/Raise max_subscriptions/g)).toHaveLength(1);
});

test('a NATS server without headers is refused by a member (3) and by a client (3), with what to change', async () => {
  const { url } = await natsServer('no_header_support: true');
  const running = await member(url);
  expect((await running.ended).code).toBe(3);
  expect(running.printed()).toMatch(/does not support headers.*no_header_support/);
  const write = await run(['write', 'a', 'b', '--nats', url]);
  expect(write.code).toBe(3);
  expect(write.stderr).toMatch(/not written: .*does not support headers/);
});

test('credentials that cannot be read are bad input (2) to a member too', async () => {
  const running = start(
    ['node', '--data', await newStore(), '--nats', 'nats://127.0.0.1:1', '--creds', '/no/such/file'],
    { STELE_DEBUG: '1', ...FAST_CLOCK },
  );
  expect((await running.ended).code).toBe(2);
  expect(running.printed()).toMatch(/--creds .* no such file/);
});

test('a password in a flag is in no list of processes', async () => {
  const server = await natsServer('authorization { user: n1, password: hidden-secret }');
  const data = await newStore();
  const running = start(['node', '--data', data, '--nats', `nats://n1:hidden-secret@127.0.0.1:${server.port}`]);
  undo.add(() => running.process.kill('SIGKILL'));
  await running.untilPrinted(/serving/);
  const { readFile } = await import('node:fs/promises');
  if (process.platform === 'linux') {
    expect(await readFile(`/proc/${running.pid}/cmdline`, 'latin1')).not.toContain('hidden-secret');
  }
  const client = await connect({ servers: `127.0.0.1:${server.port}`, user: 'n1', pass: 'hidden-secret' });
  // It may serve a moment before it takes the writes.
  expect(await settleWrite(client, 'a', 'b', 'op')).toMatchObject({ outcome: 'won' });
  await client.close();
});

test.each([
  ['SIGHUP', 129],
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const)('a first %s asks, a second one is an order (%i)', async (signal, code) => {
  const running = startScript(join(import.meta.dirname, 'children/lingering.ts'));
  undo.add(() => running.process.kill('SIGKILL'));
  await running.untilPrinted(/listening/);
  running.process.kill(signal);
  await running.untilPrinted(new RegExp(`asked by ${signal}`));
  // Signals that follow at once count as the same keystroke.
  const again = setInterval(() => running.process.kill(signal), 100);
  expect(await running.ended).toMatchObject({ code });
  clearInterval(again);
});

test.each([
  ['"hidden-secret"', 'has quotes around it'],
  ['hidden-secret\n', 'ends with U+000A'],
  ['"hidden-secret"\r', 'ends with U+000D'],
  [' hidden-secret', 'begins with a space'],
])('where NATS refuses the password %j, the error says that it %s', async (password, hint) => {
  const { url } = await natsServer('authorization { user: n1, password: hidden-secret }');
  const env = { STELE_NATS: url, STELE_NATS_USER: 'n1', STELE_NATS_PASSWORD: password };
  const { code, stderr } = await run(['read', 'a'], { env });
  expect(code).toBe(3);
  expect(stderr).toContain('does not accept the credentials');
  expect(stderr).toContain(`STELE_NATS_PASSWORD ${hint}`);
  expect(stderr).not.toContain('hidden-secret');
});
