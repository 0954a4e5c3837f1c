import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run, startScript } from '../../cli/support.ts';
import { startCluster } from '../../support/cluster.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { settleWrite } from '../../support/raw.ts';
import { undo } from '../../support/undo.ts';
import { builtRelease } from './releases.ts';

/** Runs a cluster with the default name, writes one register, backs up one member, and kills all of them. */
async function remainsOf(name: string, member: string, options: { main?: string } = {}) {
  const cluster = await startCluster(options);
  undo.add(() => cluster.stop());
  await cluster.ready();
  await settleWrite(cluster.connection, name, 'x', 'op');
  const backup = join(await temporaryDirectory(), member);
  expect(await run(['backup', backup, '--member', member], { env: { STELE_NATS: cluster.url } })).toMatchObject({
    code: 0,
  });
  for (const id of cluster.members) await cluster.kill(id);
  return { backup, store: (id: string) => cluster.dataDir(id) };
}

test('stores and backups of two clusters with one name are not merged, and 0.4.1 restores a backup of this release', async () => {
  const main = join(await builtRelease('0.4.1'), 'dist/cli/main.js');
  const [a, b] = [await remainsOf('a', 'n1'), await remainsOf('b', 'n2', { main })];
  const to = join(await temporaryDirectory(), 'a1');
  const rewrite = (...from: string[]) => ['members', 'rewrite', '--from', ...from, '--to', to];
  const restore = (data: string, ...files: string[]) => [
    'restore',
    ...files,
    '--id',
    'a1',
    '--members',
    'a1',
    '--data',
    data,
  ];
  for (const args of [
    rewrite(a.store('n1'), b.store('n1')),
    rewrite(a.store('n1'), b.store('n2')),
    restore(to, a.backup, b.backup),
  ]) {
    expect(await run(args)).toMatchObject({ code: 2, stderr: expect.stringContaining('of different clusters') });
  }
  expect(existsSync(to)).toBe(false);
  const whole = { code: 0, stdout: expect.stringContaining('with 1 registers'), stderr: '' };
  expect(await run(rewrite(b.store('n1'), b.store('n2')))).toMatchObject(whole);
  expect(await startScript(main, restore(`${to}-earlier`, a.backup)).ended).toMatchObject(whole);
});
