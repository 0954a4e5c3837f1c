import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters, RetiredError } from '../../../src/index.ts';
import { startScript } from '../../cli/support.ts';
import { edit } from '../../store/world.ts';
import { exitOf, startCluster } from '../../support/cluster.ts';
import { MAIN } from '../../support/command.ts';
import { undo } from '../../support/undo.ts';
import { builtRelease } from './releases.ts';

/** A release that retires, and knows no strict marks. */
const EARLIER = '0.2.1';
const PADDED = '17'.padStart(26, '0');

test('marks move through an upgrade and a rollback, and an earlier release never applies a strict one', {
  timeout: 400_000,
}, async () => {
  const release = await builtRelease(EARLIER);
  const earlier = join(release, 'dist/cli/main.js');
  const cluster = await startCluster({ members: ['n1', 'n2'], main: earlier });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const stele = (main: string, line: string, input = '') => {
    const running = startScript(main, [...line.split(' '), '--nats', cluster.url, '--timeout', '60000']);
    running.process.stdin?.end(input);
    return running.ended;
  };
  const stop = async (id: string) => {
    cluster.process(id).signal('SIGTERM');
    await exitOf(cluster.process(id));
  };
  const entries = async () => Math.min(...(await cluster.ready()).map((one) => one.retirement?.entries ?? 0));
  const restart = async (id: string, main: string) => {
    await stop(id);
    cluster.start(id, undefined, [], main);
    const before = await entries();
    await expect.poll(entries).toBeGreaterThan(before + 1);
  };
  /** Adds enough entries for a store to save a snapshot of its rules when it stops. */
  const fillSnapshot = async (scope: string) => {
    for (let before = 1; before <= 64; before += 1) await registers.retire(scope, { before });
  };

  await registers.retire('first', { keep: '1s' });
  await fillSnapshot('a');
  expect(await stele(MAIN, 'import -', '{"retire":"imported","before":"2026-01"}')).toMatchObject({ code: 0 });
  const listed = JSON.parse((await stele(MAIN, 'retired --json')).stdout);
  expect(listed.rules).toMatchObject([{ name: 'a', before: 64 }, { keepMs: 1_000 }, { name: 'imported' }]);

  await restart('n2', MAIN);
  await registers.retire('mixed', { keep: '1s', by: 'ada' });
  await restart('n1', MAIN);
  await fillSnapshot('b');
  await restart('n2', earlier);
  expect(await stele(earlier, 'retired')).toMatchObject({ code: 0, stdout: expect.stringContaining('mixed') });
  await restart('n2', MAIN);

  await registers.retire('strict', { keep: '1s' });
  expect(await registers.write(`strict.${PADDED}`, 1)).toMatchObject({ outcome: 'won' });
  for (const scope of ['first', 'imported', 'mixed']) {
    await expect(registers.read(`${scope}.${PADDED}`)).rejects.toThrow(RetiredError);
  }
  await fillSnapshot('c');
  const refusal = expect.stringContaining('which a later release made');
  expect(await stele(earlier, 'export')).toMatchObject({ stdout: '', stderr: refusal });
  const { stdout: exported } = await stele(MAIN, 'export strict.>');
  expect(await stele(earlier, 'import - --yes', exported)).toMatchObject({ code: 2 });
  expect(await stele(earlier, 'retired')).toMatchObject({ code: 3, stdout: '', stderr: refusal });
  const [backup, restored, observer] = [cluster.dataDir('backup'), cluster.dataDir('a1'), cluster.dataDir('o1')];
  const plain = (main: string, line: string) => startScript(main, line.split(' '), { STELE_NATS: cluster.url }).ended;
  expect(await plain(earlier, `backup ${backup} --member n1`)).toMatchObject({ code: 0 });
  const restore = `restore ${backup} --id a1 --members a1 --data ${restored}`;
  expect(await plain(earlier, restore)).toMatchObject({ code: 1, stderr: refusal });
  expect(await plain(MAIN, `${restore} --accept-loss`)).toMatchObject({ code: 0 });
  await expect.poll(() => plain(earlier, `init --learner --id o1 --data ${observer}`)).toMatchObject({ code: 0 });
  const stopped = cluster.start('o1', observer, ['--observer'], earlier);
  expect([await exitOf(stopped), stopped.log()]).toEqual([1, refusal]);
  await stop('n2');
  const refused = cluster.start('n2', undefined, [], earlier);
  expect(await exitOf(refused)).toBe(4);
  // A crash can come between the rule and the mark of the schema.
  await edit(cluster.dataDir('n2'), 'PRAGMA user_version = 6');
  const unmarked = cluster.start('n2', undefined, [], earlier);
  expect([await exitOf(unmarked), unmarked.log()]).toEqual([1, refusal]);
  cluster.start('n2');
  await cluster.ready();
  expect(await registers.read(`strict.${PADDED}`)).toBe(1);
});
