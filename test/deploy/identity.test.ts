import { readFile } from 'node:fs/promises';
import { connect as connectTls } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { connectClient } from '../../src/cli/connect/connection.ts';
import type { NatsFlags } from '../../src/cli/options.ts';
import { Certificates } from '../support/certificates.ts';
import { temporaryDirectory } from '../support/host.ts';
import { SecuredNats } from '../support/secured-nats.ts';

let nats: SecuredNats;
beforeAll(async () => {
  nats = await SecuredNats.start();
});
afterAll(() => nats?.stop());

/** Connects and closes again. Returns the error that a command would report, if there is one. */
async function tryOut(flags: NatsFlags): Promise<string> {
  try {
    await (await connectClient(flags, 'test')).close();
    return 'connected';
  } catch (error) {
    return (error as Error).message;
  }
}

describe('NATS lets in', () => {
  const WANTS_CERTIFICATE = /client certificate.*--tls-cert/;

  test('a user with its certificate', async () => {
    expect(await tryOut(nats.flagsOf('writer'))).toBe('connected');
  });

  test('nobody without a certificate, whatever the password', async () => {
    const { nats: url, tlsCa = '' } = nats.flagsOf('writer');
    expect(await tryOut({ nats: url, tlsCa })).toMatch(WANTS_CERTIFICATE);
    expect(await tryOut({ nats: url.replace('//', '//writer:secret@'), tlsCa })).toMatch(WANTS_CERTIFICATE);
  });

  test('nobody with a certificate of another authority, be it that of the servers', async () => {
    const { cert, key } = new Certificates(await temporaryDirectory()).issue('writer', 'DNS:writer');
    expect(await tryOut({ ...nats.flagsOf('writer'), tlsCert: cert, tlsKey: key })).toMatch(WANTS_CERTIFICATE);
    expect(await tryOut(nats.flagsOf('server'))).toMatch(WANTS_CERTIFICATE);
  });

  test('nobody who has no role', async () => {
    nats.issue('mallory');
    expect(await tryOut(nats.flagsOf('mallory'))).toMatch(/does not accept the credentials/);
  });

  test('nobody whose role was taken away, and ends the connection that there is', async () => {
    const [reader, writer] = [await nats.connect('reader'), await nats.connect('writer')];
    const lost = (async () => {
      for await (const { type } of reader.status()) if (type === 'disconnect') return;
    })();
    await nats.revoke('reader');
    await lost;
    expect(await tryOut(nats.flagsOf('reader'))).toMatch(/does not accept the credentials/);
    await writer.flush();
  });
});

/** Connects to the port for other servers, as a user or server. Returns the first words that it is told, or an error. */
async function joinAs(name: string): Promise<string> {
  const [cert, key, ca] = await Promise.all(
    [`${name}.pem`, `${name}.key`, 'servers.pem'].map((file) => readFile(nats.path(file))),
  );
  const socket = connectTls({ port: nats.routePorts[0], host: 'localhost', cert, key, ca });
  const told = new Promise<string>((resolve) => {
    socket.once('data', (data) => resolve(data.toString()));
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(String(error.code)));
  });
  return await told.finally(() => socket.destroy());
}

test('only a server joins the servers: no client has a certificate of their authority', async () => {
  expect(await joinAs('server')).toMatch(/^INFO/);
  expect(await joinAs('n1')).toMatch(/^ERR_SSL_|^ECONNRESET/);
});
