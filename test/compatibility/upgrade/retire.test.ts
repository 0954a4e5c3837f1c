import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startScript } from '../../cli/support.ts';
import { exitOf, startCluster } from '../../support/cluster.ts';
import { MAIN } from '../../support/command.ts';
import { settleRead, settleWrite } from '../../support/raw.ts';
import { undo } from '../../support/undo.ts';
import { builtRelease } from './releases.ts';

/** The last release that cannot retire. */
const EARLIER = '0.1.4';

test('retiring waits for the last upgrade, and keeps an earlier release out', { timeout: 300_000 }, async () => {
  const release = await builtRelease(EARLIER);
  const earlier = join(release, 'dist/cli/main.js');
  const cluster = await startCluster({ members: ['n1', 'n2'], main: earlier });
  undo.add(() => cluster.stop());
  await cluster.ready();
  await settleWrite(cluster.connection, 'orders.1', 'alice', 'a');
  const restart = async (id: string, main: string) => {
    cluster.process(id).signal('SIGTERM');
    await exitOf(cluster.process(id));
    return cluster.start(id, undefined, [], main);
  };
  const stele = (main: string, ...args: string[]) =>
    startScript(main, [...args, '--nats', cluster.url, '--timeout', '60000']).ended;

  await restart('n2', MAIN);
  await cluster.ready();
  const stderr = expect.stringContaining('Member n1 last ran a release before 0.2.0');
  expect(await stele(MAIN, 'retire', 'orders', '--yes')).toMatchObject({ code: 3, stderr });
  expect(await settleRead(cluster.connection, 'orders.1')).toMatchObject({ value: 'alice' });

  await restart('n1', MAIN);
  await cluster.ready();
  const observer = cluster.dataDir('o1');
  const init = ['init', '--learner', '--id', 'o1', '--data', observer, '--nats', cluster.url];
  await expect.poll(() => startScript(earlier, init).ended).toMatchObject({ code: 0 });
  cluster.start('o1', observer, ['--observer'], earlier);
  await cluster.ready(['o1']);
  const ofObserver = expect.stringContaining('o1 runs a release before 0.2.0');
  expect(await stele(MAIN, 'retire', 'orders', '--yes')).toMatchObject({ code: 3, stderr: ofObserver });
  await cluster.kill('o1');
  await expect.poll(() => stele(MAIN, 'retire', 'orders', '--yes')).toMatchObject({ code: 0 });
  cluster.start('o1', observer, ['--observer'], earlier);
  await expect.poll(() => stele(MAIN, 'retired')).toMatchObject({ stdout: ofObserver });
  await cluster.kill('o1');
  const read = await stele(earlier, 'read', 'orders.1');
  expect(read).toMatchObject({ code: 3, stderr: expect.stringContaining('is retired') });
  const refused = await restart('n2', earlier);
  expect(await exitOf(refused)).toBe(4);
  expect(refused.log()).toContain('written by a later version');
});
