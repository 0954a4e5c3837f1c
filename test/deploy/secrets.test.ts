import { readFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { run } from '../cli/support.ts';
import { SecuredNats } from '../support/secured-nats.ts';

const PASSWORD = 'hunter22/of,mine';

let nats: SecuredNats;
beforeAll(async () => {
  nats = await SecuredNats.start();
  nats.issue('mallory');
});
afterAll(() => nats?.stop());

/** The variables with which a command connects as a user. */
function environmentOf(user: string): Record<string, string> {
  const { nats: url, tlsCa = '', tlsCert = '', tlsKey = '', inboxPrefix = '' } = nats.flagsOf(user);
  return {
    STELE_NATS: url,
    STELE_TLS_CA: tlsCa,
    STELE_TLS_CERT: tlsCert,
    STELE_TLS_KEY: tlsKey,
    STELE_INBOX_PREFIX: inboxPrefix,
    STELE_DEBUG: '1',
  };
}

/** Gives the path of a file once it is there. */
const own = (file: string) => () => nats.path(file);

test.each([
  [3, 'writer', ['write', 'users.1', 'v'], {}, /does not permit .* publish/],
  [3, 'writer', ['read', 'orders.1'], { STELE_INBOX_PREFIX: () => '' }, /inbox.*--inbox-prefix/],
  [3, 'writer', ['status'], {}, /does not permit this user to publish on \$SRV/],
  [3, 'watcher', ['watch', 'users.>'], {}, /does not permit this connection to subscribe to these decisions/],
  [3, 'mallory', ['read', 'orders.1'], {}, /does not accept the credentials/],
  [3, 'writer', ['read', 'orders.1'], { STELE_TLS_CA: own('clients.pem') }, /certificate cannot be verified/],
  [2, 'writer', ['read', 'orders.1'], { STELE_TLS_CERT: own('writer.key') }, /--tls-cert .* holds no certificate/],
  [2, 'writer', ['read', 'orders.1'], { STELE_TLS_KEY: own('reader.key') }, /--tls-key .* is not the key/],
  [2, 'writer', ['read', 'orders.1'], { STELE_NKEY: own('writer.key') }, /--nkey .* is not the seed/],
  [2, 'writer', ['read', 'orders.1'], { STELE_CREDS: own('writer.key') }, /--creds .* is not a credentials file/],
  [2, 'writer', ['read', 'orders.1'], { STELE_NATS_PASSWORD: () => PASSWORD }, /go together/],
] as const)('exit code %i for %s: stele %j %j tells no secret', async (code, user, args, changes, message) => {
  const changed = Object.entries(changes).map(([name, value]) => [name, (value as () => string)()]);
  const env = { ...environmentOf(user), ...Object.fromEntries(changed) };
  const { stdout, stderr, ...ended } = await run([...args, '--json'], { env });
  expect(`${stdout}${stderr}`).toMatch(message);
  expect(ended.code).toBe(code);
  const keys = await Promise.all(['writer.key', 'reader.key', `${user}.key`].map((file) => readFile(nats.path(file))));
  const secrets = keys.flatMap((key) =>
    key
      .toString()
      .split('\n')
      .filter((line) => /^[A-Za-z0-9+/=]{8,}$/.test(line)),
  );
  expect(secrets).toHaveLength(9);
  for (const secret of [...secrets, ...PASSWORD.split(',')]) expect(`${stdout}${stderr}`).not.toContain(secret);
});
