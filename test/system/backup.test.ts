import { readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createRegisters } from '../../src/client/index.ts';
import { run } from '../cli/support.ts';
import { type Cluster, exitOf, startCluster } from '../support/cluster.ts';
import { fill } from '../support/fill.ts';
import { temporaryDirectory } from '../support/host.ts';

let cluster: Cluster;
let directory: string;
beforeAll(async () => {
  directory = await temporaryDirectory();
  cluster = await startCluster();
  await cluster.ready();
});
afterAll(() => cluster?.stop());

const NAMES = Array.from({ length: 2_000 }, (_, at) => `old.${at}`);

test('a new cluster comes out of backups with every register, and the old one does not take it for its own', async () => {
  const registers = createRegisters(cluster.connection, { timeoutMs: 60_000 });
  await fill(registers, NAMES.slice(0, 1_000), (name) => ({ of: name }));
  await cluster.kill('n3');
  await fill(registers, NAMES.slice(1_000), (name) => ({ of: name }));

  const filledMs = Date.now();
  const files = ['n1', 'n2'].map((member) => join(directory, `${member}.backup`));
  for (const [at, member] of ['n1', 'n2'].entries()) {
    const file = files[at] as string;
    const made = await run(['backup', file, '--member', member, '--nats', cluster.url, '--json']);
    expect([made.code, made.stderr]).toEqual([0, '']);
    expect(JSON.parse(made.stdout)).toMatchObject({ member, cluster: 'stele' });
    expect((await run(['verify', file])).stdout).toContain(`of ${member} (cluster stele)`);
  }
  const again = await run(['backup', files[0] as string, '--member', 'n1', '--nats', cluster.url]);
  expect(again.code).toBe(2);
  expect(again.stderr).toContain('was left unchanged');

  const members = ['a1', 'a2', 'a3'];
  const clusters = new Set<string>();
  for (const [at, id] of members.entries()) {
    // The order of the backups does not matter.
    const given = at === 0 ? files : [...files].reverse();
    const flags = ['--id', id, '--members', members.join(), '--data', join(directory, id), '--json'];
    const made = await run(['restore', ...given, ...flags]);
    expect([made.code, made.stderr]).toEqual([0, '']);
    expect(JSON.parse(made.stdout)).toMatchObject({ registers: 2_000 });
    expect(Date.parse(JSON.parse(made.stdout).coveredUpTo)).toBeGreaterThanOrEqual(filledMs);
    clusters.add(JSON.parse(made.stdout).cluster);
  }
  expect([...clusters]).toEqual([expect.stringMatching(/^restored-[0-9a-f]{12}$/)]);
  const verified = await run(['verify', join(directory, 'a1'), '--json']);
  expect(JSON.parse(verified.stdout)).toMatchObject({ member: 'a1', registers: 2_000 });

  // The old cluster still has the prefix.
  expect(await exitOf(cluster.start('a1', join(directory, 'a1')))).toBe(4);
  await cluster.kill('n1');
  await cluster.kill('n2');
  for (const id of members) cluster.start(id, join(directory, id));
  await cluster.ready(members);
  for await (const { name, outcome, ...read } of registers.readMany(NAMES)) {
    expect([outcome, 'value' in read && read.value]).toEqual(['decided', { of: name }]);
  }
  expect((await registers.write('old.1999', 'another')).outcome).toBe('lost');
  expect((await registers.write('new', 1)).outcome).toBe('won');
});

test('a backup that is cut short or changed is refused, and nothing is made of it', async () => {
  const whole = await readFile(join(directory, 'n1.backup'));
  const file = join(directory, 'broken.backup');
  const outcomeOf = async () => {
    const { code, stderr } = await run(['verify', file]);
    return [code, /incomplete|damaged|is not a backup|this release of stele does not support/.exec(stderr)?.[0]];
  };
  await writeFile(file, whole);
  for (const bytes of [whole.length - 500, Math.floor(whole.length / 2)]) {
    await truncate(file, bytes);
    expect(await outcomeOf()).toEqual([2, 'incomplete']);
  }
  const changed = Buffer.from(whole);
  changed[Math.floor(whole.length / 2)] = (changed[Math.floor(whole.length / 2)] ?? 0) ^ 1;
  await writeFile(file, changed);
  expect(await outcomeOf()).toEqual([2, 'damaged']);
  const data = join(directory, 'b1');
  const restored = await run(['restore', file, '--id', 'b1', '--members', 'b1', '--data', data]);
  expect(restored.code).toBe(2);
  expect((await run(['verify', data])).code).not.toBe(0);
  expect((await run(['verify', join(directory, 'nowhere')])).code).toBe(2);
  await writeFile(file, 'something else');
  expect(await outcomeOf()).toEqual([2, 'is not a backup']);
  await writeFile(file, whole.toString('latin1').replace('stele backup 1', 'stele backup 3'), 'latin1');
  expect(await outcomeOf()).toEqual([2, 'this release of stele does not support']);
});
