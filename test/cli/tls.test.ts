import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseAccess } from '../../src/cli/connect/access.ts';
import { connectClient } from '../../src/cli/connect/connection.ts';
import { diagnose, showFailures } from '../../src/cli/connect/dial.ts';
import type { NatsFlags } from '../../src/cli/options.ts';
import { Certificates } from '../support/certificates.ts';
import { freePort, temporaryDirectory } from '../support/host.ts';
import { type NatsServer, startNatsServer } from '../support/nats-server.ts';
import { type RecordingServer, startRecordingServer } from '../support/recording-server.ts';
import { Undo } from '../support/undo.ts';
import { openWire } from '../support/wire.ts';

const undo = new Undo();
let certificates: Certificates;
let client: { cert: string; key: string };
let secure: NatsServer;
let choosy: NatsServer;
let plain: RecordingServer;

async function tlsServer(name: string, names: string, more = ''): Promise<NatsServer> {
  const { cert, key } = certificates.issue(name, names);
  const authorization = 'authorization { user: alice, password: top-secret }';
  const config = `tls { cert_file: "${cert}", key_file: "${key}" ${more} }\n${authorization}`;
  const server = await startNatsServer({ config });
  undo.add(() => server.stop());
  return server;
}

beforeAll(async () => {
  certificates = new Certificates(await temporaryDirectory());
  client = certificates.issue('client', 'DNS:client');
  secure = await tlsServer('server', 'DNS:localhost,IP:127.0.0.1');
  choosy = await tlsServer('choosy', 'IP:127.0.0.1', `, ca_file: "${certificates.authority}", verify: true`);
  plain = await startRecordingServer();
  undo.add(() => plain.close());
});
afterAll(() => undo.all());

/** Connects and closes again. Returns the error that a command would report, if there is one. */
async function tryOut(flags: NatsFlags): Promise<string> {
  try {
    const connection = await connectClient(flags, 'test');
    await connection.close();
    return 'connected';
  } catch (error) {
    return `${(error as { code?: string }).code} ${(error as Error).message}`;
  }
}

describe('a demand for TLS', () => {
  test.each([
    ['tls:// in the URL', (port: number) => ({ nats: `tls://alice:top-secret@127.0.0.1:${port}` })],
    [
      'tls:// of another server',
      (port: number) => ({ nats: `nats://alice:top-secret@127.0.0.1:${port},tls://alice:top-secret@127.0.0.1:1` }),
    ],
    [
      'tls:// of another server with another user',
      (port: number) => ({ nats: `nats://alice:top-secret@127.0.0.1:${port},tls://bob:top-secret@127.0.0.1:1` }),
    ],
    [
      '--tls-ca',
      (port: number) => ({ nats: `nats://alice:top-secret@127.0.0.1:${port}`, tlsCa: certificates.authority }),
    ],
    [
      '--tls-cert',
      (port: number) => ({ nats: `alice:top-secret@127.0.0.1:${port}`, tlsCert: client.cert, tlsKey: client.key }),
    ],
  ])('by %s is not dropped: a server without TLS hears nothing at all', async (_, flags) => {
    expect(await tryOut(flags(plain.port))).toMatch(/STELE_NATS_TURNED_AWAY .*does not offer TLS/);
    expect(plain.heard()).toBe('');
  });

  test.each([
    ['nats', { tls_required: true }],
    ['tls', { tls_required: true }],
    ['tls', { tls_available: true }],
  ])('a server that says it has TLS and does not (%s:// %j) hears no password', async (scheme, info) => {
    const liar = await startRecordingServer(info);
    undo.add(() => liar.close());
    const said = await tryOut({ nats: `${scheme}://alice:top-secret@127.0.0.1:${liar.port}` });
    expect(said).toMatch(/STELE_NATS_/);
    expect(liar.heard()).not.toBe('');
    expect(liar.heard()).not.toMatch(/alice|top-secret/);
  });

  test('is met by a server that has it, by name and by address', async () => {
    const tlsCa = certificates.authority;
    for (const host of ['localhost', '127.0.0.1']) {
      expect(await tryOut({ nats: `tls://alice:top-secret@${host}:${secure.port}`, tlsCa })).toBe('connected');
    }
    expect(await tryOut({ nats: `nats://alice:top-secret@127.0.0.1:${secure.port}`, tlsCa })).toBe('connected');
  });

  test('without one, a server may demand it itself', async () => {
    const nats = `nats://alice:top-secret@localhost:${secure.port}`;
    expect(await tryOut({ nats })).toMatch(/certificate cannot be verified/);
  });
});

describe('a server that cannot be trusted, or does not trust us', () => {
  test('is named with its cause', async () => {
    const tls = `tls://alice:top-secret@127.0.0.1:${secure.port}`;
    expect(await tryOut({ nats: tls })).toMatch(/STELE_NATS_TURNED_AWAY .*certificate cannot be verified.*--tls-ca/);
    const other = await tlsServer('other', 'DNS:elsewhere.example');
    const misnamed = { nats: `tls://alice:top-secret@127.0.0.1:${other.port}`, tlsCa: certificates.authority };
    expect(await tryOut(misnamed)).toMatch(/certificate is for another host name/);
    const wrong = { nats: `tls://alice:wrong@127.0.0.1:${secure.port}`, tlsCa: certificates.authority };
    expect(await tryOut(wrong)).toMatch(/STELE_NATS_TURNED_AWAY .*does not accept the credentials/);
  });

  test('one that wants a client certificate is content with --tls-cert, and says so without', async () => {
    const flags = { nats: `tls://alice:top-secret@127.0.0.1:${choosy.port}`, tlsCa: certificates.authority };
    expect(await tryOut(flags)).toMatch(/client certificate.*--tls-cert/);
    expect(await tryOut({ ...flags, tlsCert: client.cert, tlsKey: client.key })).toBe('connected');
  });
});

/** A NATS server that says nothing before TLS: the one here may be too old to. */
async function tlsFirstServer(): Promise<number> {
  const { cert, key } = certificates.issue('first', 'DNS:localhost,IP:127.0.0.1');
  const server = createTlsServer({ cert: await readFile(cert), key: await readFile(key) }, (socket) => {
    socket.on('error', () => undefined);
    socket.write('INFO {"server_id":"first","version":"2.11.0","tls_required":true,"headers":true}\r\n');
    socket.on('data', (data) => data.includes('PING') && socket.write('PONG\r\n'));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  undo.add(() => server.close());
  return (server.address() as { port: number }).port;
}

test('three servers with TLS are not taken for gone where each way takes a quarter of a second', async () => {
  const wires = await Promise.all([1, 2, 3].map(() => openWire(secure.port)));
  for (const wire of wires) wire.set({ delayMs: 250 });
  const nats = wires.map(({ port }) => `tls://alice:top-secret@127.0.0.1:${port}`).join();
  expect(await tryOut({ nats, tlsCa: certificates.authority })).toBe('connected');
});

test('a server with handshake_first is met with --tls-first, and the flag is named without', async () => {
  const nats = `nats://127.0.0.1:${await tlsFirstServer()}`;
  const tlsCa = certificates.authority;
  expect(await tryOut({ nats, tlsCa, tlsFirst: true })).toBe('connected');
  const without = await tryOut({ nats, tlsCa });
  expect(without).toMatch(/handshake_first.*--tls-first/);
  expect(without).not.toContain('Is one running there');
  const nats2 = `nats://alice:top-secret@127.0.0.1:${secure.port}`;
  expect(await tryOut({ nats: nats2, tlsCa, tlsFirst: true })).toMatch(/does not start with TLS.*--tls-first/);
});

test('--tls-first is not advised to whoever has given it', async () => {
  const silent = createServer((socket) => socket.on('error', () => undefined).resume());
  await new Promise<void>((resolve) => void silent.listen(0, '127.0.0.1', resolve));
  undo.add(() => silent.close());
  const nats = `nats://127.0.0.1:${(silent.address() as { port: number }).port}`;
  const said = await tryOut({ nats, tlsFirst: true });
  expect(said).toContain('it hangs');
  expect(said).not.toContain('--tls-first');
});

describe('a cause that this process knows is said', () => {
  const tlsCa = () => certificates.authority;

  test('the certificate of the client has expired, or that of the server', async () => {
    const old = certificates.issue('old', 'DNS:localhost,IP:127.0.0.1', -1);
    const nats = `tls://alice:top-secret@127.0.0.1:${choosy.port}`;
    const said = await tryOut({ nats, tlsCa: tlsCa(), tlsCert: old.cert, tlsKey: old.key });
    expect(said).toMatch(/certificate of this client \(--tls-cert\), which expired on .*: renew it/);
    const server = await startNatsServer({ config: `tls { cert_file: "${old.cert}", key_file: "${old.key}" }` });
    undo.add(() => server.stop());
    expect(await tryOut({ nats: `tls://127.0.0.1:${server.port}`, tlsCa: tlsCa() })).toMatch(
      /its certificate has expired, or the clock/,
    );
  });

  test('a key or certificate was replaced under a running member by one that does not fit, or is empty', async () => {
    const directory = await temporaryDirectory();
    const [cert, key] = [join(directory, 'cert.pem'), join(directory, 'key.pem')];
    await copyFile(client.cert, cert);
    await copyFile(client.key, key);
    const nats = `tls://alice:top-secret@127.0.0.1:${choosy.port}`;
    const access = parseAccess({ nats, tlsCa: tlsCa(), tlsCert: cert, tlsKey: key });
    expect(await diagnose(access)).toEqual([]);
    await copyFile(certificates.issue('another', 'DNS:client').key, key);
    expect(showFailures(await diagnose(access))).toMatch(/the key of --tls-key does not match/);
    await writeFile(cert, '');
    expect(showFailures(await diagnose(access))).toMatch(/holds no certificate or key in PEM/);
    const empty = { nats, tlsCa: tlsCa(), tlsCert: cert, tlsKey: key };
    expect(await tryOut(empty)).toMatch(/--tls-cert .* is empty/);
  });

  test('the server has as many connections as it takes', async () => {
    const full = await startNatsServer({ config: 'max_connections: 1' });
    undo.add(() => full.stop());
    const only = await connectClient({ nats: full.url }, 'test');
    const said = await tryOut({ nats: full.url });
    await only.close();
    expect(said).toMatch(/max_connections/);
    expect(said).not.toContain('Is one running there');
  });
});

describe('a server that is none', () => {
  test.each([
    ['closes at once', (socket: { destroy(): void }) => void socket.destroy(), /closed the connection/],
    [
      'speaks something else',
      (socket: { end(text: string): void }) => void socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'),
      /not a NATS server/,
    ],
    ['says nothing', () => undefined, /no answer in time/],
  ])('and %s is named with its cause', async (_, serve, message) => {
    const server = createServer(serve);
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
    undo.add(() => server.close());
    const { port } = server.address() as { port: number };
    expect(await tryOut({ nats: `nats://alice:top-secret@127.0.0.1:${port}` })).toMatch(message);
  });

  test('is not there, or not known', async () => {
    expect(await tryOut({ nats: `nats://127.0.0.1:${await freePort()}` })).toMatch(/nothing listens there/);
    expect(await tryOut({ nats: 'nats://no-such-host.invalid' })).toMatch(
      /host name (is unknown|could not be looked up)/,
    );
    const both = `nats://127.0.0.1:${await freePort()},nats://alice:wrong@localhost:${secure.port}`;
    expect(await tryOut({ nats: both })).toMatch(/nothing listens there; nats:\/\/localhost:\d+: its certificate/);
  });
});
