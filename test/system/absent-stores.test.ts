import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegisters } from '../../src/index.ts';
import { run } from '../cli/support.ts';
import { builtRelease } from '../compatibility/upgrade/releases.ts';
import { type ClusterOptions, exitOf, startCluster } from '../support/cluster.ts';
import { askJetStream, createDecisionsStream, isInStream, jetStreamConfig } from '../support/decisions-stream.ts';
import { filesWith } from '../support/files-with.ts';
import { IS_LONG, longTest } from '../support/long.ts';
import { reportsOverwrites } from '../support/server-age.ts';
import { undo } from '../support/undo.ts';

const ADDRESS = 'ada@example.com';
const YES = /^erased: yes/m;
const O1_IS_DOWN = /run `stele members remove o1`.*erased: not known, o1 is down/s;

async function startWorld(options: ClusterOptions = { members: ['n1'] }) {
  const cluster = await startCluster(options);
  undo.add(() => cluster.stop());
  await cluster.ready();
  const stele = (...args: string[]) => run([...args, '--nats', cluster.url]);
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  await registers.write('users.17', ADDRESS);
  const stop = async (id: string) => {
    cluster.process(id).signal('SIGTERM');
    await exitOf(cluster.process(id));
  };
  /** Starts a new store without a vote, and waits until it has a value. */
  const copy = async (id: string, directory = id, flags = ['--observer'], main?: string) => {
    const dataDir = cluster.dataDir(directory);
    await registers.write(`copied.${directory}`, `for ${directory}`);
    expect(await stele('init', '--learner', '--id', id, '--data', dataDir)).toMatchObject({ code: 0 });
    cluster.start(id, dataDir, flags, main);
    await expect.poll(() => filesWith(dataDir, `for ${directory}`)).not.toEqual([]);
  };
  const retired = async (name = 'users.17') => (await stele('retired', name)).stdout;
  return { cluster, stele, registers, stop, copy, retired };
}

test('an observer that is down keeps erasure from being known, until it has erased or is removed', async () => {
  const { cluster, stele, registers, stop, copy, retired } = await startWorld();
  await copy('o1');
  expect(await stele('members', 'remove', 'o1')).toMatchObject({ code: 2 });
  await stop('o1');
  await registers.retire('users.17');
  await stop('n1');
  cluster.start('n1');
  await expect.poll(() => retired()).toMatch(/erased: (yes|not known, o1)/);
  expect(filesWith(cluster.dataDir('o1'), ADDRESS)).not.toEqual([]);
  expect(await retired()).toMatch(O1_IS_DOWN);
  expect(await stele('members', 'verify')).toMatchObject({ code: 3, stdout: expect.stringContaining('o1 was not') });

  cluster.start('o1', undefined, ['--observer']);
  await expect.poll(() => retired()).toMatch(YES);
  expect(filesWith(cluster.dataDir('o1'), ADDRESS)).toEqual([]);
  await stop('o1');
  await registers.retire('copied');
  await expect.poll(() => retired('copied')).toMatch(O1_IS_DOWN);
  expect(await retired()).toMatch(YES);

  expect((await stele('members', 'list')).stdout).toMatch(/^o1 +absent observer/m);
  expect(await stele('members', 'remove', 'o1')).toMatchObject({ code: 0 });
  expect(await retired('copied')).toMatch(YES);
});

test('after a start an observer gives out no value until it has the rules', async () => {
  const { cluster, stele, registers, stop, copy } = await startWorld();
  await copy('o1');
  await stop('o1');
  await registers.retire('users.17');
  await stop('n1');
  cluster.start('o1', undefined, ['--observer']);
  const [observer] = await cluster.ready(['o1']);
  const read = (name: string) =>
    cluster.connection.request(`register.read.${name}`, '', { timeout: 10_000 }).then(
      ({ data }) => Buffer.from(data).toString(),
      ({ code }) => `no responders: ${code}`,
    );
  expect(await read('users.17')).toBe('no responders: 503');
  expect(observer?.notReady).toContain('rules');
  expect(await stele('members', 'list')).toMatchObject({ code: 3 });

  cluster.start('n1');
  await expect.poll(async () => (await cluster.ready(['o1']))[0]?.notReady).toBeUndefined();
  await cluster.kill('n1');
  await expect.poll(() => read('copied.o1')).toContain('for o1');
  await expect(registers.read('users.17')).rejects.toMatchObject({ code: 'STELE_RETIRED' });
});

test.runIf(IS_LONG && reportsOverwrites())(
  'a member that leaves during erasure leaves the stream in doubt',
  async () => {
    const { config, remove } = await jetStreamConfig();
    undo.add(remove);
    const { cluster, stele, registers, stop, retired } = await startWorld({ config });
    await createDecisionsStream(cluster.connection);
    await registers.write('users.16', ADDRESS);
    await expect.poll(() => isInStream(cluster.connection, 'users.17')).toBe(true);
    await registers.retire('users.16');
    await expect.poll(() => retired('users.16')).toMatch(YES);
    const confirmed = async () => JSON.parse(await readFile(join(cluster.dataDir('n3'), 'stele-roster.json'), 'utf8'));
    await expect.poll(() => confirmed()).toMatchObject({ roster: { voters: Array(3).fill({ confirmedEntries: 1 }) } });

    await stop('n3');
    await registers.retire('users.17');
    expect(await stele('members', 'remove', 'n3')).toMatchObject({ code: 0 });
    await expect.poll(() => retired()).toMatch(/erased: (yes|not known)/);
    expect(await retired()).toMatch(/The store of n3 left .*stream create.*erased: not known/s);
    expect(await retired('users.16')).toMatch(YES);

    await askJetStream(cluster.connection, 'STREAM.DELETE.register_decided');
    await createDecisionsStream(cluster.connection);
    await registers.write('users.18', ADDRESS);
    await expect.poll(() => isInStream(cluster.connection, 'users.18')).toBe(true);
    await registers.retire('users.18');
    await expect.poll(() => retired('users')).toMatch(/^erased: only what these rules cover/m);
  },
);

test.runIf(IS_LONG && reportsOverwrites())('a restored cluster knows nothing of the overwrites before it', async () => {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  const { cluster, stele, registers, stop, retired } = await startWorld({ config, members: ['n1'] });
  await createDecisionsStream(cluster.connection);
  await expect.poll(() => isInStream(cluster.connection, 'users.17')).toBe(true);
  await registers.retire('users.17');
  await expect.poll(() => retired()).toMatch(YES);
  await stop('n1');
  const backup = cluster.dataDir('stream.backup');
  expect(await stele('stream', 'backup', backup)).toMatchObject({ code: 0 });
  const rewrite = ['members', 'rewrite', '--from', cluster.dataDir('n1'), '--to', cluster.dataDir('m1')];
  expect(await run([...rewrite, '--backups', backup])).toMatchObject({ code: 0 });
  cluster.start('m1');
  await expect.poll(() => retired()).toMatch(/before the restore.*erased: not known/s);
});

longTest(
  'a member that was down does not bring a removed observer back, but a start of the observer does',
  async () => {
    const { cluster, stele, registers, stop, copy, retired } = await startWorld({});
    await copy('o1');
    await cluster.kill('o1');
    await registers.retire('users.17');
    await expect.poll(() => retired()).toMatch(O1_IS_DOWN);
    await stop('n3');
    expect(await stele('members', 'remove', 'o1')).toMatchObject({ code: 0 });
    cluster.start('n3');
    await expect.poll(() => retired()).toMatch(YES);

    cluster.start('o1', undefined, ['--observer']);
    await expect.poll(async () => (await cluster.ready(['o1']))[0]?.retirement).toBeDefined();
    await stop('o1');
    await registers.retire('copied');
    await expect.poll(() => retired('copied')).toMatch(O1_IS_DOWN);
  },
);

longTest('an earlier store of an observer counts beside its new one, and so does an abandoned learner', async () => {
  const { stele, registers, stop, copy, retired } = await startWorld({ members: ['n1', 'n2'] });
  await copy('o1');
  await stop('o1');
  await copy('o1', 'second');
  await copy('n2', 'learner', []);
  await stop('n2');
  await registers.retire('users.17');
  await expect.poll(() => retired()).toMatch(/erased: not known, n2 is down, o1 is down/);
  const [, store = ''] = /stele members remove (\w{32})/.exec(await retired()) ?? [];
  for (const id of [store, 'o1']) expect(await stele('members', 'remove', id)).toMatchObject({ code: 0 });
  expect(await retired()).toMatch(/n2 +member +erased.*o1 +observer +erased.*erased: yes/s);
});

longTest('an observer of 0.10.0 counts too, and the only member passes it on to its successor', async () => {
  const { stele, registers, stop, copy, retired } = await startWorld();
  await copy('o1', 'o1', ['--observer'], join(await builtRelease('0.10.0'), 'dist/cli/main.js'));
  await stop('o1');
  await copy('n2', 'n2', []);
  expect(await stele('members', 'add', 'n2')).toMatchObject({ code: 0 });
  expect(await stele('members', 'remove', 'n1')).toMatchObject({ code: 0 });
  await registers.retire('users.17');
  await expect.poll(() => retired()).toMatch(/erased: not known, o1 is down$/m);
});

longTest('a roster that cannot be read or saved stops no member, and leaves erasure in doubt', async () => {
  const { cluster, stele, registers, stop, retired } = await startWorld();
  await stop('n1');
  const file = join(cluster.dataDir('n1'), 'stele-roster.json');
  await writeFile(file, '{"cluster":');
  await mkdir(`${file}.draft`);
  const member = cluster.start('n1');
  await registers.retire('users.17');
  await expect.poll(() => retired()).toMatch(/erased: not known, unlisted is down/);
  await expect.poll(member.log).toMatch(/cannot be read.*cannot save its roster/s);
  expect(await stele('members', 'remove', 'unlisted')).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('cannot save'),
  });

  await rm(`${file}.draft`, { recursive: true });
  await expect.poll(() => readFile(file, 'utf8')).toContain('"turns":2');
  expect(await retired()).toMatch(YES);
});
