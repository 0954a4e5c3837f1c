import { execFile } from 'node:child_process';
import { copyFile, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ROOT } from '../../docs/page.ts';
import { Certificates } from '../../support/certificates.ts';
import { MAIN } from '../../support/command.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { SecuredNats } from '../../support/secured-nats.ts';
import { quoted } from '../engines/shell.ts';
import { PROCEDURES, type Procedure } from './procedures.ts';
import { Rehearsal } from './rehearsal.ts';

let nats: SecuredNats;
beforeAll(async () => {
  nats = await SecuredNats.start();
});
afterAll(() => nats?.stop());

/** Makes a certificate whose time is over. */
async function expire(user: string): Promise<void> {
  const { cert, key } = new Certificates(await temporaryDirectory()).issue(user, `DNS:${user}`, -1);
  await copyFile(cert, nats.path(`${user}.pem`));
  await copyFile(key, nats.path(`${user}.key`));
}

/** Runs restore.sh, with the real `stele status` as a user of the shipped roles. No member is connected to this NATS. */
function restoreAs(user: string, procedure: Procedure) {
  const { nats: url, tlsCa = '', tlsCert = '', tlsKey = '', inboxPrefix = '' } = nats.flagsOf(user);
  const access = ['--nats', url, '--tls-ca', tlsCa, '--tls-cert', tlsCert, '--tls-key', tlsKey];
  const command = (args: readonly string[]) =>
    `exec ${[process.execPath, MAIN, ...args, ...access, '--inbox-prefix', inboxPrefix].map(quoted).join(' ')}`;
  return Rehearsal.of(procedure, (rehearsal) =>
    rehearsal.run(undefined, ({ args }) => (args[0] === 'status' ? command(args) : undefined)),
  );
}

test('restore.sh replaces nothing while the certificate of the toolbox has expired', async () => {
  await expire('mallory');
  const end = /which expired on.*not known whether a cluster serves, so nothing was changed/s;
  const procedure = { command: 'restore.sh', ...PROCEDURES['restore.sh beside a cluster that serves'], end };
  expect(await restoreAs('mallory', procedure)).toMatchObject({ code: 1 });
});

test('restore.sh goes on once NATS says that no member listens', async () => {
  const procedure = { ...PROCEDURES['restore.sh after the loss of two members'] } as Procedure;
  expect(await restoreAs('operator', procedure)).toMatchObject({ code: 0 });
});

test('backup.sh finds certificates by relative paths', async () => {
  const env = {
    PATH: `${join(import.meta.dirname, '../commands')}:${process.env.PATH}`,
    NODE: process.execPath,
    MAIN,
    STELE_NATS: nats.flagsOf('operator').nats,
    STELE_TLS_CA: 'servers.pem',
    STELE_TLS_CERT: 'operator.pem',
    STELE_TLS_KEY: 'operator.key',
    STELE_INBOX_PREFIX: '_INBOX.operator',
  };
  const [cwd, home] = [dirname(nats.path('servers.pem')), await temporaryDirectory()];
  await expect(promisify(execFile)(join(ROOT, 'deploy/backup.sh'), [home], { cwd, env })).rejects.toMatchObject({
    stderr: expect.stringContaining('NATS is up, but the service is not'),
  });
  expect((await readdir(home)).sort()).toEqual(['.lock', 'stele-backup.prom']);
});
