import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { gatherStatus } from '../../../src/admin/cluster/gather.ts';
import { DEFAULT_SETTINGS } from '../../../src/settings.ts';
import { initStore } from '../../../src/store/init.ts';
import { type Cluster, exitOf, initStoreBy, type MemberProcess, startCluster } from '../../support/cluster.ts';
import { settleRead, settleWrite } from '../../support/raw.ts';
import { builtRelease } from './releases.ts';

const EXIT_STORE_REFUSED = 4;
const FIRST = '0.1.0';

let release: string;
let directory: string;
let cluster: Cluster;
beforeAll(async () => {
  release = await builtRelease(FIRST);
  directory = await mkdtemp(join(tmpdir(), 'stele-beside-'));
  return () => rm(directory, { recursive: true });
});
afterEach(() => cluster?.stop());

/** The command line of the first release. */
const main = () => join(release, 'dist/cli/main.js');

async function stop(process: MemberProcess): Promise<void> {
  process.signal('SIGTERM');
  await exitOf(process);
}

/** Starts a member of the first release on a store, and waits until it serves. */
async function startEarlier(id: string, dataDir?: string, flags?: readonly string[]): Promise<MemberProcess> {
  const process = cluster.start(id, dataDir, flags, main());
  await expect.poll(process.log).toContain('"state":"serving"');
  return process;
}

test('a store of the first release stays as it was while members of that release run', async () => {
  cluster = await startCluster({ main: main() });
  // Another cluster of that release, which ran elsewhere until now.
  const other = join(directory, 'other');
  await initStoreBy(main(), other, 'm1', ['m1']);
  await stop(await startEarlier('m1', other, ['--prefix', 'elsewhere']));
  const stranger = cluster.start('m1', other);
  expect(await exitOf(stranger)).toBe(EXIT_STORE_REFUSED);
  expect(stranger.log()).toMatch(/The prefix is taken: member n\d of cluster stele/);
  await stop(await startEarlier('m1', other, ['--prefix', 'elsewhere']));

  // A member of the cluster itself, replaced as members of later releases can be.
  await stop(cluster.process('n3'));
  const replaced = cluster.start('n3');
  await expect.poll(replaced.log).toContain('Other members (n1, n2) still run an earlier release');
  await stop(replaced);
  await startEarlier('n3');
});

test('new members do not serve beside a cluster of the first release, and its own members are replaced', async () => {
  cluster = await startCluster({ main: main() });
  const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(cluster.process) as [MemberProcess, MemberProcess, MemberProcess];
  expect(await settleWrite(cluster.connection, 'a', 'first', 'a')).toMatchObject({ outcome: 'won' });
  const { members } = cluster;
  for (const member of members) await initStore({ dataDir: join(directory, member), member, members });
  const processes = members.map((member) => cluster.start(member, join(directory, member)));
  for (const process of processes) {
    expect(await exitOf(process)).toBe(EXIT_STORE_REFUSED);
    expect(process.log()).toMatch(/The prefix is taken: member n\d of cluster stele/);
  }
  expect(await settleRead(cluster.connection, 'a')).toMatchObject({ outcome: 'decided', value: 'first' });

  // Nor does a member on a copy of a store that runs: its peers do not hear both.
  const copy = join(directory, 'copy');
  await stop(n3);
  await cp(cluster.dataDir('n3'), copy, { recursive: true });
  const again = await startEarlier('n3');
  const double = cluster.start('n3', copy);
  expect(await exitOf(double)).toBe(EXIT_STORE_REFUSED);
  expect(double.log()).toContain("another process on a copy of n3's own store");

  for (const process of [again, n2, n1]) {
    await stop(process);
    cluster.start(process.id);
  }
  await cluster.ready();
  expect(await settleWrite(cluster.connection, 'a', 'second', 'b')).toMatchObject({
    outcome: 'lost',
    value: 'first',
  });
});

test('members report the clash while a cluster of the first release serves beside them', async () => {
  cluster = await startCluster();
  await cluster.ready();
  const clashes = async () => {
    const statuses = await gatherStatus(cluster.connection, 500);
    return statuses.filter(({ member }) => cluster.members.includes(member)).map(({ clash }) => clash);
  };
  const taken = Array(3).fill(expect.stringMatching(/The prefix is taken: member m\d of cluster stele/));
  // A member that is alone says hello to nobody.
  for (const late of [['m1', 'm2', 'm3'], ['m1']]) {
    expect(await clashes()).toEqual([null, null, null]);
    const home = await mkdtemp(join(directory, 'late-'));
    for (const member of late) await initStoreBy(main(), join(home, member), member, late);
    const processes = late.map((member) => cluster.start(member, join(home, member), [], main()));
    await expect.poll(clashes).toEqual(taken);
    await setTimeout(DEFAULT_SETTINGS.peerSilentMs + 1_000);
    expect(await clashes()).toEqual(taken);
    for (const process of processes) await stop(process);
    await expect.poll(clashes).toEqual([null, null, null]);
  }
});

test('new members that may not ask for services do not serve beside the first release either', async () => {
  const member = '{ user: member, password: member, permissions: { publish: { deny: "$SRV.>" } } }';
  const config = `authorization { users = [${member}, { user: admin, password: admin }] }`;
  cluster = await startCluster({ main: main(), config, credentials: 'member:member' });
  expect(await settleWrite(cluster.connection, 'a', 'first', 'a')).toMatchObject({ outcome: 'won' });
  const dataDir = join(directory, 'restricted');
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const fresh = cluster.start('n1', dataDir);
  expect(await exitOf(fresh)).toBe(EXIT_STORE_REFUSED);
  expect(fresh.log()).toContain('The prefix is taken: a member of an earlier release');
});
