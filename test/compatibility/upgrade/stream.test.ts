import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters, RetiredError } from '../../../src/index.ts';
import { startScript } from '../../cli/support.ts';
import { exitOf, startCluster } from '../../support/cluster.ts';
import { MAIN } from '../../support/command.ts';
import { askJetStream, jetStreamConfig } from '../../support/decisions-stream.ts';
import { reportsOverwrites } from '../../support/server-age.ts';
import { undo } from '../../support/undo.ts';
import { builtRelease } from './releases.ts';

/** A release that erases the stream by purging it. */
const EARLIER = '0.2.1';

test('a member of 0.2 fills a stream of this release, and leaves erasing it to its upgrade', {
  timeout: 300_000,
}, async () => {
  const release = await builtRelease(EARLIER);
  const earlier = join(release, 'dist/cli/main.js');
  const jetStream = await jetStreamConfig();
  undo.add(() => jetStream.remove());
  const cluster = await startCluster({ members: ['n1'], main: earlier, config: jetStream.config });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const stele = async (main: string, line: string) => {
    const { code, stdout } = await startScript(main, [...line.split(' '), '--json', '--nats', cluster.url]).ended;
    return { code, ...JSON.parse(stdout) };
  };
  const kept = async () => {
    const { state } = await askJetStream(cluster.connection, 'STREAM.INFO.register_decided', {
      subjects_filter: '>',
    });
    return Object.keys((state as { subjects?: object }).subjects ?? {})
      .map((subject) => subject.replace('register.decided.', ''))
      .sort();
  };
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });

  await registers.write('users.17', 'alice');
  expect(await stele(MAIN, 'stream create')).toMatchObject({ code: 0, isNew: true });
  await expect.poll(kept).toEqual(['users.17']);
  await registers.retire('users.17');
  await registers.write('users.18', 'bob');
  await expect(registers.read('users.17')).rejects.toThrow(RetiredError);
  for (const main of [earlier, MAIN]) {
    const unerased = { isErased: false, stream: { state: 'not erasable' } };
    await expect.poll(() => stele(main, 'retired users.17')).toMatchObject(unerased);
  }
  await expect.poll(kept).toEqual(['users.17', 'users.18']);
  expect(await stele(earlier, 'stream verify')).toMatchObject({ code: 0, isWhole: true, retired: 1 });

  cluster.process('n1').signal('SIGTERM');
  await exitOf(cluster.process('n1'));
  cluster.start('n1');
  await expect.poll(kept).toEqual(['users.18']);
  expect(await stele(MAIN, 'stream verify')).toMatchObject({ code: 0 });
  const erased = { isErased: reportsOverwrites(), stream: { erasedEntries: 1 } };
  await expect.poll(() => stele(MAIN, 'retired users.17')).toMatchObject(erased);
});
