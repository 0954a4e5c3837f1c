import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters, RetiredError } from '../../../src/index.ts';
import { startScript } from '../../cli/support.ts';
import { startCluster } from '../../support/cluster.ts';
import { MAIN } from '../../support/command.ts';
import { jetStreamConfig } from '../../support/decisions-stream.ts';
import { undo } from '../../support/undo.ts';
import { LAST_VERSION } from '../releases/last-release.ts';
import { builtRelease } from './releases.ts';

test.each(['last', 'present'])(
  'with a home of the %s release, a mixed cluster retires, keeps its stream, raises a floor and changes its members',
  { timeout: 400_000 },
  async (ofHome) => {
    const last = join(await builtRelease(LAST_VERSION), 'dist/cli/main.js');
    const [home, other] = ofHome === 'last' ? [last, MAIN] : [MAIN, last];
    const jetStream = await jetStreamConfig();
    undo.add(jetStream.remove);
    const cluster = await startCluster({ main: last, config: jetStream.config });
    undo.add(cluster.stop);
    await cluster.ready();
    const start = (id: string, main: string) => cluster.start(id, undefined, ['--setting', 'homeAwayMs=500'], main);
    for (const id of cluster.members) await cluster.kill(id);
    for (const id of cluster.members) start(id, id === 'n2' ? other : home);
    await cluster.ready();
    const stele = (main: string, line: string) =>
      startScript(main, line.split(' '), { STELE_NATS: cluster.url, STELE_TIMEOUT: '60000' }).ended;
    const succeed = async (main: string, line: string) =>
      expect(await stele(main, line), line).toMatchObject({ code: 0 });
    const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
    const { streams } = await cluster.connection.jetstreamManager();
    const inStream = async () => {
      const { state } = await streams.info('register_decided', { subjects_filter: '>' });
      return Object.keys(state.subjects ?? {})
        .map((subject) => subject.replace('register.decided.', ''))
        .sort();
    };

    for (const name of ['log.1', 'log.2', 'users.17']) await registers.write(name, 'first');
    await succeed(other, 'stream create');
    await expect.poll(inStream).toEqual(['log.1', 'log.2', 'users.17']);
    await succeed(home, 'retire users.17 --yes');
    await succeed(other, 'retire log --before 2 --yes');
    await expect.poll(inStream).toEqual(['log.2']);
    const erased = async () => (await cluster.ready()).map(({ retirement }) => retirement?.erasedEntries);
    await expect.poll(erased).toEqual([2, 2, 2]);

    // The stand-in needs the promise of a member of the other release.
    await cluster.kill('n1');
    const hasFloor = async () => (await cluster.ready(['n2', 'n3'])).some(({ oneRoundTrip }) => oneRoundTrip);
    await expect.poll(hasFloor).toBe(true);
    await registers.write('log.3', 'first');
    start('n1', home);
    await cluster.ready();

    await succeed(other, `init --learner --id n4 --data ${cluster.dataDir('n4')}`);
    start('n4', other);
    await succeed(other, 'members add n4');
    await succeed(home, 'members remove n3');
    const epochs = async () => (await cluster.ready(['n1', 'n2', 'n4'])).map(({ epoch }) => epoch);
    await expect.poll(epochs).toEqual([2, 2, 2]);

    for (const name of ['log.2', 'log.3'])
      expect(await registers.write(name, 'second')).toMatchObject({ outcome: 'lost', value: 'first' });
    for (const name of ['log.1', 'users.17']) await expect(registers.read(name)).rejects.toThrow(RetiredError);
    await expect.poll(inStream).toEqual(['log.2', 'log.3']);
    for (const main of [home, other]) {
      expect(await stele(main, 'list')).toMatchObject({ code: 0, stdout: 'log.2\nlog.3\n' });
      await expect.poll(() => stele(main, 'members verify')).toMatchObject({ code: 0 });
    }
  },
);
