import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { exitOf, startCluster } from '../../support/cluster.ts';
import { MAIN } from '../../support/command.ts';
import { settleWrite } from '../../support/raw.ts';
import { undo } from '../../support/undo.ts';
import { builtRelease } from './releases.ts';

/** The last release that knows no floors. */
const EARLIER = '0.1.4';
const FLAGS = ['--setting', 'homeAwayMs=500'];

test('a floor waits for the last upgrade, and keeps an earlier release out until the next epoch', {
  timeout: 300_000,
}, async () => {
  const release = await builtRelease(EARLIER);
  const earlier = join(release, 'dist/cli/main.js');
  const cluster = await startCluster({ main: earlier });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const restart = async (id: string, main: string) => {
    cluster.process(id).signal('SIGTERM');
    await exitOf(cluster.process(id));
    return cluster.start(id, undefined, main === MAIN ? FLAGS : [], main);
  };
  const floors = async (...ids: string[]) => (await cluster.ready(ids)).map(({ floor }) => floor ?? null);

  for (const id of ['n3', 'n2']) {
    await restart(id, MAIN);
    await cluster.ready();
  }
  await cluster.kill('n1');
  await expect.poll(() => cluster.process('n2').log()).toContain('n1 runs a release before 0.2.0');
  await settleWrite(cluster.connection, 'in-two-phases', 'v', 'a');
  expect(await floors('n2', 'n3')).toEqual([null, null]);

  cluster.start('n1', undefined, FLAGS);
  await cluster.ready();
  await cluster.kill('n1');
  await expect.poll(async () => (await cluster.ready(['n2', 'n3']))[0]?.oneRoundTrip).toBe(true);
  await settleWrite(cluster.connection, 'at-the-floor', 'v', 'a');
  const refused = await restart('n3', earlier);
  expect(await exitOf(refused)).toBe(4);
  expect(refused.log()).toContain('written by a later version');

  // On a busy machine, half a second of silence from the new home would raise another floor.
  for (const id of ['n1', 'n3']) cluster.start(id, undefined, ['--setting', 'homeAwayMs=60000']);
  await cluster.ready();
  await promisify(execFile)(process.execPath, [MAIN, 'members', 'home', 'n2', '--nats', cluster.url]);
  await expect.poll(async () => (await cluster.ready()).map(({ epoch }) => epoch)).toEqual([1, 1, 1]);
  for (const id of ['n3', 'n1', 'n2']) {
    await restart(id, earlier);
    await cluster.ready();
  }
  for (const name of ['in-two-phases', 'at-the-floor']) {
    expect(await settleWrite(cluster.connection, name, 'other', 'b')).toMatchObject({ value: 'v' });
  }
});
