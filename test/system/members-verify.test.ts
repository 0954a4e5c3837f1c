import { createHash } from 'node:crypto';
import { cp, rm } from 'node:fs/promises';
import { expect, test } from 'vitest';
import type { Listed, Verified } from '../../src/cli/admin/verify/verify.ts';
import { createRegisters } from '../../src/index.ts';
import { encodeEntry } from '../../src/protocol/retirement-log.ts';
import { run } from '../cli/support.ts';
import { type Cluster, exitOf, startCluster } from '../support/cluster.ts';
import { type Planted, plant } from '../support/planted.ts';
import { undo } from '../support/undo.ts';

const ALL = ['n1', 'n2', 'n3'];
const NONE = { count: 0, isEstimate: false, registers: [] };
const LATER = { round: 12_345, member: 'n2', incarnation: 7 };
const SPLIT: Planted[] = [
  { name: 'split', at: ['n1', 'n2'], value: 'alice', opId: 'a' },
  { name: 'split', at: ['n3'], value: 'mallory', opId: 'b' },
];

/** Starts a cluster with small messages, so that a few thousand registers take many pages. */
async function clusterWith(states: readonly Planted[] = []): Promise<Cluster> {
  const cluster = await startCluster({ config: 'max_payload: 70000' });
  undo.add(() => cluster.stop());
  await cluster.ready();
  if (states.length === 0) return cluster;
  await plant(cluster, states);
  // A floor, which a slow start can bring about, would add commits.
  for (const id of ALL) cluster.start(id, undefined, ['--setting', 'homeAwayMs=0']);
  await cluster.ready();
  return cluster;
}

const stele = ({ url }: Cluster, ...args: readonly string[]) => run(args, { env: { STELE_NATS: url } });

async function verify(cluster: Cluster, ...flags: readonly string[]): Promise<Verified & { code: number | null }> {
  const { code, stdout } = await stele(cluster, 'members', 'verify', '--json', ...flags);
  return { code, ...JSON.parse(stdout) };
}

const many = (prefix: string, count: number, state: Partial<Planted> = {}): Planted[] =>
  Array.from({ length: count }, (_, at) => ({ name: `${prefix}.${at}`, at: ALL, value: `${at}`.padEnd(64), ...state }));
const namesIn = ({ registers }: Listed) => registers.map(({ name }) => name);
const membersIn = (list: readonly { readonly member: string }[]) => list.map(({ member }) => member);

test('each register with two decisions is named, votes and gaps are reported, and no store changes', async () => {
  const cluster = await clusterWith([
    ...many('same', 3_000),
    ...SPLIT,
    { name: 'other-id', at: ['n1', 'n3'], value: 'x', opId: 'a' },
    { name: 'other-id', at: ['n2'], value: 'x', opId: 'b' },
    { name: 'flags-lost', at: ['n1'], value: 'x' },
    { name: 'flags-lost', at: ['n2', 'n3'], value: 'y', ballot: LATER, decided: false },
    { name: 'not-at-n1', at: ['n2'], value: 'x' },
    { name: 'not-at-n1', at: ['n3'], value: 'y' },
    { name: 'stale', at: ['n1', 'n2'], value: 'x' },
    { name: 'stale', at: ['n3'], value: 'y', ballot: LATER, decided: false },
    ...many('abandoned', 25, { at: ['n2'], decided: false }),
    // The longer ballots make these pages overflow at n3, which also has them in another order.
    ...many('unflagged', 2_000, { at: ['n1', 'n2'] }),
    ...many('unflagged', 2_000, { at: ['n3'], ballot: LATER, decided: false }).toReversed(),
    ...many('missed', 1_500, { at: ['n1', 'n3'] }),
  ]);
  const commits = async () => (await cluster.ready()).map((status) => status.commits);
  const before = await commits();

  const verified = await verify(cluster);
  expect(verified).toMatchObject({ code: 7, outcome: 'differ', notCompared: [] });
  expect(namesIn(verified.differences)).toEqual(['flags-lost', 'not-at-n1', 'other-id', 'split']);
  expect(verified.contradicted.registers).toMatchObject([
    {
      name: 'stale',
      versions: [
        { members: ['n1', 'n2'], isDecided: true },
        { members: ['n3'], isDecided: false },
      ],
    },
  ]);
  expect(namesIn(verified.undecided)).toEqual(
    many('abandoned', 25)
      .map(({ name }) => name)
      .sort(),
  );
  expect(verified.compared.map(({ lacking }) => lacking.count)).toEqual([1, 1_500, 1]);

  const { code, stdout } = await stele(cluster, 'members', 'verify');
  const digest = createHash('sha256').update('mallory').digest('hex').slice(0, 12);
  expect(code).toBe(7);
  expect(stdout).toContain(`    decided at n3: operation b, 7 B, sha256 ${digest}\n`);
  expect(stdout).toContain('(20 are shown; --json lists 25)');
  expect(stdout).toContain('docs/RUNBOOK.md#members-hold-different-decisions');
  expect(stdout + JSON.stringify(verified)).not.toMatch(/alice|mallory/);
  expect(await commits()).toEqual(before);
});

test('a decision that only a minority holds is named as lost, and one that only a minority lacks is not', async () => {
  const cluster = await clusterWith([
    { name: 'only-at-n3', at: ['n3'], value: 'x' },
    { name: 'not-at-n3', at: ['n1', 'n2'], value: 'x' },
  ]);
  const lost = { registers: [{ name: 'only-at-n3', versions: [{ members: ['n3'] }] }] };
  expect(await verify(cluster)).toMatchObject({ code: 7, outcome: 'differ', differences: NONE, lost });
  expect((await stele(cluster, 'members', 'verify')).stdout).toContain('a majority has lost: 1\n  only-at-n3\n');
  await cluster.kill('n2');
  expect(await verify(cluster)).toMatchObject({ code: 3, lost: NONE });
});

test('after the members are set back, an observer shows what they lost, and its backup restores it', async () => {
  const cluster = await startCluster({ members: ['n1'] });
  undo.add(() => cluster.stop());
  await cluster.ready();
  const [store, snapshot] = [cluster.dataDir('n1'), cluster.dataDir('snapshot')];
  const restartAfterCopying = async (from: string, to: string) => {
    await cluster.kill('n1');
    await rm(to, { recursive: true, force: true });
    await cp(from, to, { recursive: true });
    cluster.start('n1');
    await cluster.ready();
  };
  await stele(cluster, 'init', '--learner', '--id', 'o1', '--data', cluster.dataDir('o1'));
  cluster.start('o1', undefined, ['--observer']);
  await restartAfterCopying(store, snapshot);
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  const copied = async () => (await cluster.ready(['o1'])).find(({ member }) => member === 'o1')?.registers;
  await registers.write('lost', 1);
  await expect.poll(copied).toBe(1);
  await restartAfterCopying(snapshot, store);
  // This commit has the number of the lost one.
  await registers.write('later', 2);
  await expect.poll(copied).toBe(2);

  expect(await verify(cluster)).toMatchObject({ code: 7, lost: { registers: [{ name: 'lost' }] } });
  for (const id of ['n1', 'o1']) await stele(cluster, 'backup', `${snapshot}.${id}`, '--member', id);
  const flags = ['--id', 'a1', '--members', 'a1', '--data', cluster.dataDir('a1')];
  const restored = await stele(cluster, 'restore', `${snapshot}.n1`, `${snapshot}.o1`, ...flags);
  expect(restored).toMatchObject({ code: 0, stdout: expect.stringContaining('with 2 registers'), stderr: '' });
});

test('a name that only some members have retired is no finding, but another rule is a difference', async () => {
  const rule = (name: string) => Buffer.from(encodeEntry([{ kind: 'name', name }])).toString();
  const cluster = await clusterWith([
    ...many('gone', 100, { at: ['n1', 'n2'] }),
    { name: 'gone.0', at: ['n3'], value: 'other' },
    { name: '_retired.1', at: ['n1'], value: rule('gone') },
    { name: '_retired.3', at: ['n1', 'n2'], value: rule('one') },
    { name: '_retired.3', at: ['n3'], value: rule('another') },
  ]);
  const verified = await verify(cluster);
  expect(verified).toMatchObject({ code: 7, undecided: NONE, contradicted: NONE });
  expect(namesIn(verified.differences)).toEqual(['_retired.3']);
  expect(verified.compared[0]).toMatchObject({ member: 'n1', lacking: { count: 0 } });
});

test('members and an observer agree while clients write, and a learner is left out', async () => {
  const cluster = await clusterWith();
  for (const [id, flags] of [['o1', ['--observer']] as const, ['n4', []] as const]) {
    expect(await stele(cluster, 'init', '--learner', '--id', id, '--data', cluster.dataDir(id))).toMatchObject({
      code: 0,
    });
    cluster.start(id, undefined, flags);
  }
  await cluster.ready(['o1']);
  await expect.poll(async () => (await stele(cluster, 'members', 'list')).stdout).toMatch(/n4 +learns/);
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  let isWriting = true;
  const writer = async () => {
    while (isWriting) expect(await registers.write(`load.${crypto.randomUUID()}`, 1)).toMatchObject({ outcome: 'won' });
  };
  const writers = Promise.all(Array.from({ length: 32 }, writer));
  await expect.poll(async () => (await cluster.ready())[0]?.registers).toBeGreaterThan(1_000);
  const verified = await verify(cluster).finally(() => {
    isWriting = false;
  });
  await writers;
  expect(verified).toMatchObject({
    code: 0,
    outcome: 'agree',
    differences: NONE,
    contradicted: NONE,
    learners: ['n4'],
  });
  expect(membersIn(verified.compared)).toEqual([...ALL, 'o1']);
});

test('without a member the result is incomplete, unless the others differ; replacing the store mends them', async () => {
  const cluster = await clusterWith(SPLIT);
  await cluster.kill('n2');
  expect(await verify(cluster)).toMatchObject({ code: 7, notCompared: [{ member: 'n2' }] });
  cluster.start('n2');
  await cluster.kill('n3');
  await cluster.ready(['n1', 'n2']);
  const { code, stdout } = await stele(cluster, 'members', 'verify');
  expect({ code, stdout }).toEqual({ code: 3, stdout: expect.stringMatching(/^n3 was not compared.*^incomplete/ms) });

  await rm(cluster.dataDir('n3'), { recursive: true });
  await stele(cluster, 'init', '--learner', '--id', 'n3', '--data', cluster.dataDir('n3'));
  cluster.start('n3');
  expect(await stele(cluster, 'members', 'replace', 'n3')).toMatchObject({ code: 0 });
  await cluster.ready();
  const verified = await verify(cluster);
  expect(verified).toMatchObject({ code: 0, epoch: 1, undecided: NONE });
  expect(verified.compared).toMatchObject(ALL.map((member) => ({ member, registers: 1, lacking: { count: 0 } })));
});

test('a stale vote in a store is listed, and gone after the steps of RUNBOOK.md', async () => {
  const cluster = await clusterWith([{ name: 'a', at: ['n3'], value: 'x', ballot: LATER, decided: false }]);
  expect((await verify(cluster)).undecided.registers).toMatchObject([{ name: 'a', versions: [{ members: ['n3'] }] }]);

  cluster.process('n3').signal('SIGTERM');
  await exitOf(cluster.process('n3'));
  expect((await stele(cluster, 'members', 'home', 'n2')).code).toBe(0);
  cluster.start('n3');
  await expect.poll(() => verify(cluster)).toMatchObject({ code: 0, epoch: 1, undecided: NONE, contradicted: NONE });
  expect((await stele(cluster, 'read', 'a')).code).toBe(1);
});
