import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { salvageMembers } from '../../src/cli/admin/recovery/salvage.ts';
import { createRegisters } from '../../src/client/index.ts';
import { alter, damageText, flip, without } from '../cli/admin/salvage/damage.ts';
import { trial } from '../cli/admin/salvage/trial.ts';
import { run } from '../cli/support.ts';
import { BALLAST } from '../store/old-damage.ts';
import { type Cluster, exitOf, startCluster } from '../support/cluster.ts';
import { fill } from '../support/fill.ts';
import { temporaryDirectory } from '../support/host.ts';
import { longTest } from '../support/long.ts';
import { need } from '../support/programs.ts';
import { snapshotOf } from '../support/snapshot.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const NAMES = Array.from({ length: 1_200 }, (_, at) => `orders.${at}`);
const BACKED_UP = 900;
/** The register whose block each member loses. */
const LOST: Record<string, string> = { n1: 'orders.100', n2: 'orders.500', n3: 'orders.700' };

const textOf = (name: string) => `<${name}>`;
const registersOf = ({ connection }: Cluster) => createRegisters(connection, { timeoutMs: 60_000 });
const steleOn = ({ url }: Cluster, ...args: string[]) => run(args, { env: { STELE_NATS: url } });

async function stopAll(cluster: Cluster, registers: number): Promise<void> {
  const hasAll = async () => (await cluster.ready()).every((status) => status.registers === registers);
  await vi.waitUntil(hasAll, { timeout: 60_000 });
  for (const id of MEMBERS) cluster.process(id).signal('SIGTERM');
  for (const id of MEMBERS) await exitOf(cluster.process(id));
}

/** Copies the stores of some stopped members, and returns the flags for a rewrite of the copies. */
async function copiesOf(cluster: Cluster, ids: readonly string[]) {
  const directory = await temporaryDirectory();
  for (const id of ids) cpSync(cluster.dataDir(id), join(directory, id), { recursive: true });
  const [from, to] = [ids.map((id) => join(directory, id)), MEMBERS.map((id) => join(directory, 'new', id))];
  return { from, to, rewrite: ['members', 'rewrite', '--from', ...from, '--to', ...to] };
}

/** Starts a new cluster, and checks that it has every register. */
async function readBack(cluster: Cluster, to: readonly string[]): Promise<void> {
  for (const [at, id] of MEMBERS.entries()) cluster.start(id, to[at]);
  await cluster.ready();
  const registers = registersOf(cluster);
  for (let from = 0; from < NAMES.length; from += 200) {
    const names = NAMES.slice(from, from + 200);
    expect(await Promise.all(names.map((name) => registers.read(name)))).toEqual(names.map(textOf));
  }
  for (const id of MEMBERS) await cluster.kill(id);
}

describe('the stopped members of a cluster with a backup', () => {
  let cluster: Cluster;
  let backup: string;
  beforeAll(async () => {
    cluster = await startCluster();
    backup = `${cluster.dataDir('n1')}.backup`;
    await cluster.ready();
    await fill(registersOf(cluster), NAMES.slice(0, BACKED_UP), textOf);
    expect(await steleOn(cluster, 'backup', backup, '--member', 'n1')).toMatchObject({ code: 0 });
    await fill(registersOf(cluster), NAMES.slice(BACKED_UP), textOf);
    await stopAll(cluster, NAMES.length);
  });
  afterAll(() => cluster.stop());

  test('a flipped byte in each store loses nothing', async () => {
    const { from, to, rewrite } = await copiesOf(cluster, MEMBERS);
    for (const [at, id] of MEMBERS.entries()) damageText(from[at] ?? '', textOf(LOST[id] ?? ''));
    const before = await Promise.all(from.map(snapshotOf));
    expect(await run(rewrite)).toMatchObject({ code: 4, stderr: expect.stringContaining('with --salvage') });
    const { code, stdout, stderr } = await run([...rewrite, '--salvage']);
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toMatch(/with 1200 registers(.*is damaged: 1 of its commits){3}.*\nNothing is lost/s);
    expect(await Promise.all(from.map(snapshotOf))).toEqual(before);
    await readBack(cluster, to);
  });

  test('the last store gives the registers after the backup, despite damage before them', async () => {
    const { from, to, rewrite } = await copiesOf(cluster, ['n3']);
    damageText(from[0] ?? '', textOf('orders.100'));
    const { stdout } = await run([...rewrite, '--salvage', '--backups', backup, '--json', '--accept-loss']);
    expect(JSON.parse(stdout)).toMatchObject({
      registers: NAMES.length,
      loss: { isNone: false, lacksMajority: true, doubt: { unnamed: 0, mayBeMore: false, rules: [] } },
      damage: [{ member: 'n3', unreadableCommits: 1 }],
    });
    await readBack(cluster, to);
  });

  test('a sector that cannot be read is skipped, and one that fails midway creates nothing', async () => {
    need('cc');
    const { from, to, rewrite } = await copiesOf(cluster, MEMBERS);
    const library = join(await temporaryDirectory(), 'bad-sector.so');
    const source = join(import.meta.dirname, '../cli/admin/salvage/bad-sector.c');
    execFileSync('cc', ['-shared', '-fPIC', '-o', library, source, '-ldl']);
    const at = readFileSync(join(from[0] ?? '', 'stele.sqlite')).indexOf(textOf('orders.100'));
    const env = { LD_PRELOAD: library, BAD_SECTOR: String(at) };
    const failing = await run([...rewrite, '--salvage'], { env: { ...env, GOOD_READS: '2' } });
    expect(failing).toMatchObject({ code: 1, stderr: expect.stringContaining('its disk is failing') });
    expect(to.filter((dataDir) => existsSync(dataDir))).toEqual([]);
    const { stdout } = await run([...rewrite, '--salvage'], { env });
    expect(stdout).toMatch(/with 1200 registers.*n1 is damaged.*\nNothing is lost/s);
  });
});

describe('the killed members of a cluster', () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster();
    await cluster.ready();
    await fill(registersOf(cluster), NAMES.slice(0, BACKED_UP), textOf);
    await stopAll(cluster, BACKED_UP);
    for (const id of MEMBERS) cpSync(cluster.dataDir(id), `${cluster.dataDir(id)}.old`, { recursive: true });
    for (const id of MEMBERS) cluster.start(id);
    await cluster.ready();
    await fill(registersOf(cluster), NAMES.slice(BACKED_UP), textOf);
    await Promise.all(MEMBERS.map(cluster.kill));
  });
  afterAll(() => cluster.stop());

  test('older copies take nothing from stores with damaged logs', async () => {
    const { from, to } = await copiesOf(cluster, MEMBERS);
    for (const dataDir of from) alter(dataDir, 'stele.sqlite-wal', (bytes) => flip(bytes, 17, 1));
    const older = MEMBERS.map((id) => `${cluster.dataDir(id)}.old`);
    const salvage = ['members', 'rewrite', '--salvage', '--from', ...from, ...older, '--to', ...to];
    const stderr = expect.stringMatching(/n1.old proves nothing.*In doubt.*--accept-loss/s);
    expect(await run(salvage)).toMatchObject({ code: 2, stdout: '', stderr });
    expect(existsSync(dirname(to[0] ?? ''))).toBe(false);
    const { stdout } = await run([...salvage, '--accept-loss']);
    expect(stdout).toMatch(/with 1200 registers.*n1.old proves nothing.*Acknowledged writes may be missing/s);
  });

  test('each command names a log that a copy lacks, and only a salvage with the flag goes on', async () => {
    const { from, rewrite } = await copiesOf(cluster, MEMBERS);
    for (const dataDir of from) without(['stele.sqlite-wal'])(dataDir);
    const named = expect.stringContaining(`${from[0]}/stele.sqlite-wal`);
    expect(await run(['verify', from[0] ?? ''])).toMatchObject({ code: 4, stderr: named });
    expect(await run([...rewrite, '--accept-loss'])).toMatchObject({ code: 4, stderr: named });
    expect(await run([...rewrite, '--salvage'])).toMatchObject({ code: 2, stderr: named });
    const salvaged = await run([...rewrite, '--salvage', '--accept-loss']);
    expect(salvaged).toMatchObject({ code: 0, stdout: named });
    expect(salvaged.stdout).toContain('Acknowledged writes may be missing');
    const member = cluster.start('n1', from[0]);
    expect(await member.exit).toBe(4);
    expect(member.log()).toEqual(named);
  });
});

longTest(
  'large stores that serve despite their damage are not to be replaced, and lose nothing',
  async () => {
    const cluster = await startCluster();
    onTestFinished(() => cluster.stop());
    await cluster.ready();
    const registers = registersOf(cluster);
    await fill(registers, NAMES, textOf);
    for (let from = 0; from < BALLAST.registers; from += 20) {
      const names = Array.from({ length: 20 }, (_, at) => `ballast.${from + at}`);
      await fill(registers, names, () => BALLAST.value.toString());
    }
    await stopAll(cluster, NAMES.length + BALLAST.registers);
    for (const id of MEMBERS) damageText(cluster.dataDir(id), textOf(LOST[id] ?? ''));
    for (const id of MEMBERS) cluster.start(id);
    const status = async () => (await steleOn(cluster, 'status')).stdout.replaceAll(/\s+/g, ' ');
    await expect.poll(status).toMatch(/(replace nothing, and keep every directory.*){3}/);
    for (const id of MEMBERS) await cluster.kill(id);
    const { to, rewrite } = await copiesOf(cluster, MEMBERS);
    expect((await run([...rewrite, '--salvage'])).stdout).toMatch(/with 2280 registers.*\nNothing is lost/s);
    await readBack(cluster, to);
  },
  600_000,
);

longTest(
  'a salvage tells the truth about real members, after races, kills, retirement and a change',
  async () => {
    const cluster = await startCluster();
    onTestFinished(() => cluster.stop());
    const truth = { written: new Map<string, string[]>(), chosen: new Map<string, string>(), retired: ['s0'] };
    const race = async (name: string) => {
      const values = ['a', 'b'].map((writer) => `<${name.replace('.', ' ')} by ${writer}>`);
      truth.written.set(name, values);
      const writes = values.map((value) => registersOf(cluster).write(name, Buffer.from(value)));
      for (const { bytes } of await Promise.all(writes)) truth.chosen.set(name, Buffer.from(bytes).toString());
    };
    const raceIn = async (scope: string) => {
      for (let at = 0; at < 40; at += 4) await Promise.all([0, 1, 2, 3].map((more) => race(`${scope}.${at + more}x`)));
    };
    await cluster.ready();
    await raceIn('s0');
    await Promise.all([raceIn('s1'), cluster.kill('n1')]);
    cluster.start('n1');
    await cluster.ready();
    expect(await steleOn(cluster, 'retire', 's0', '--yes')).toMatchObject({ code: 0 });
    await Promise.all([raceIn('s2'), steleOn(cluster, 'members', 'home', 'n2')]);
    await cluster.ready();
    await cluster.kill('n3');
    await raceIn('s3');
    for (const id of ['n1', 'n2']) cluster.process(id).signal('SIGTERM');
    for (const id of ['n1', 'n2']) await exitOf(cluster.process(id));
    const stopped = { directory: dirname(cluster.dataDir('n1')), truth };
    for (let seed = 1; seed <= 100; seed += 1) {
      expect((await trial(stopped, seed, salvageMembers)).violations, `seed ${seed}`).toEqual([]);
    }
  },
  600_000,
);
