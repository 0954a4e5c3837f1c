import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from 'nats';
import { expect, test } from 'vitest';
import { groupOf } from '../../src/common/contract/group.ts';
import { createRegisters } from '../../src/index.ts';
import { createNode, initStore } from '../../src/node/index.ts';
import { run } from '../cli/support.ts';
import { temporaryDirectory } from '../support/host.ts';
import { startNatsServer } from '../support/nats-server.ts';
import { PATIENT } from '../support/patient.ts';
import { snapshotOf } from '../support/snapshot.ts';
import { undo } from '../support/undo.ts';

const MAPPINGS = new URL('../../deploy/groups/mappings.conf', import.meta.url);
const NAMES = Array.from({ length: 24 }, (_, at) => `Tenant_${at}=/-.orders.${at}`);
const MISPLACED = { code: 'STELE_BAD_INPUT', runbook: 'docs/RUNBOOK.md#a-member-is-on-the-wrong-prefix' };

type Placement = { prefix: string; group?: string };

async function serverWith(partitions?: number) {
  const shipped = await readFile(MAPPINGS, 'utf8');
  const config = partitions === undefined ? '' : shipped.replaceAll('partition(3,', `partition(${partitions},`);
  const server = await startNatsServer({ config });
  undo.add(() => server.stop());
  const nats = await connect({ servers: server.url });
  undo.add(() => nats.close());
  const start = async (dataDir: string, placement: Placement) => {
    const node = await createNode({ nats, dataDir, ...placement });
    undo.add(() => node.drain());
    return node;
  };
  const serve = async (dataDir: string, placement: Placement) => {
    const node = await start(dataDir, placement);
    await expect.poll(() => node.status().takesWrites).toBe(true);
    return node;
  };
  return { nats, start, serve, registers: createRegisters(nats, PATIENT) };
}

async function newStore(members = ['n1']): Promise<string> {
  const dataDir = await temporaryDirectory();
  await initStore({ dataDir, member: 'n1', members });
  return dataDir;
}

const asGroup = (index: number) => ({ prefix: `stele.${index}`, group: `${index}/3` });

/** Returns the stopped stores of three groups, which have all the names. */
async function usedGroups(placementOf: (index: number) => Placement = asGroup) {
  const world = await serverWith(3);
  const stores = [await newStore(), await newStore(), await newStore()] as const;
  const nodes = await Promise.all(stores.map((dataDir, index) => world.serve(dataDir, placementOf(index))));
  for (const name of NAMES) expect((await world.registers.write(name, 'first')).outcome).toBe('won');
  await Promise.all(nodes.map((node) => node.drain()));
  return { ...world, stores };
}

test('a store refuses the prefix of another group, and stays as it is', async () => {
  const { start, stores } = await usedGroups((index) => ({ prefix: `stele.${index}` }));
  const before = await snapshotOf(stores[0]);
  await expect(start(stores[0], { prefix: 'stele.1' })).rejects.toMatchObject({
    ...MISPLACED,
    message: expect.stringMatching(/served with --prefix stele.0, and now has --prefix stele.1.*stele assign/),
  });
  expect(await snapshotOf(stores[0])).toEqual(before);
});

test('with another number of partitions in NATS, no register is won again, reads as empty or is retired', async () => {
  const { stores } = await usedGroups();
  const { start, serve, registers, nats } = await serverWith(4);
  await expect(start(stores[0], { prefix: 'stele.0', group: '0/4' })).rejects.toMatchObject(MISPLACED);
  // The store knows its group without the option.
  await Promise.all(stores.map((dataDir, index) => serve(dataDir, { prefix: `stele.${index}` })));
  const served = NAMES.filter((name) => groupOf(name, 4) < 3);
  const moved = served.filter((name) => groupOf(name, 4) !== groupOf(name, 3));
  expect(Math.min(moved.length, served.length - moved.length)).toBeGreaterThan(0);
  const refusal = { status: 403, message: expect.stringMatching(/belongs to group \d\/3, but the request reached/) };
  for (const name of served.filter((one) => !moved.includes(one))) {
    expect(await registers.write(name, 'second')).toMatchObject({ outcome: 'lost', value: 'first' });
  }
  for (const name of moved) {
    await expect(registers.write(name, 'second')).rejects.toMatchObject(refusal);
    await expect(registers.read(name)).rejects.toMatchObject(refusal);
    await expect(
      registers
        .list(`${name.split('.')[0]}.>`)
        [Symbol.asyncIterator]()
        .next(),
    ).rejects.toMatchObject(refusal);
    expect((await nats.request(`$RETIRE.register.@.${name}`, '{}', { timeout: 60_000 })).json()).toMatchObject({
      code: 403,
    });
  }
});

test('a store without a record, as after a restore, refuses a group that has none of its names', async () => {
  const { start, serve, stores } = await usedGroups();
  await rm(join(stores[0], 'stele-prefix.json'));
  await expect(start(stores[0], asGroup(1))).rejects.toThrow('belong to 0/3, and none to 1/3');
  await serve(stores[0], asGroup(0));
});

test('a store is bound neither by a prefix on which it found no member, nor while it is empty', async () => {
  const { start, serve } = await serverWith();
  const [lone, empty] = [await newStore(['n1', 'n2', 'n3']), await newStore()];
  await (await start(lone, { prefix: 'mistyped' })).drain();
  await expect(readFile(join(lone, 'stele-prefix.json'))).rejects.toThrow('ENOENT');
  await (await serve(empty, { prefix: 'mistyped' })).drain();
  await serve(empty, { prefix: 'register' });
});

test('`stele assign` moves a stopped store, but only with --accept-loss', async () => {
  const { start, serve, registers, nats } = await serverWith();
  const dataDir = await newStore();
  const assign = (...flags: string[]) => run(['assign', dataDir, '--prefix', 'orders', ...flags]);
  const node = await serve(dataDir, { prefix: 'register' });
  await registers.write('a', 'first');
  expect((await assign('--accept-loss')).code).toBe(4);
  await node.drain();
  expect(await assign()).toMatchObject({ code: 2, stderr: expect.stringContaining('--accept-loss') });
  await expect(start(dataDir, { prefix: 'orders' })).rejects.toMatchObject(MISPLACED);
  await writeFile(join(dataDir, 'stele-prefix.json'), '{"sto');
  await expect(start(dataDir, { prefix: 'register' })).rejects.toThrow('stele-prefix.json is damaged');
  expect((await assign('--accept-loss')).code).toBe(0);
  await serve(dataDir, { prefix: 'orders' });
  expect(await createRegisters(nats, { ...PATIENT, prefix: 'orders' }).read('a')).toBe('first');
});

test.each(['3/3', '2', '-1/3', '1/0', '', 2])('the group %j is refused', async (group) => {
  const nats = undefined as never;
  await expect(createNode({ nats, dataDir: 'none', group: group as string })).rejects.toThrow('such as 2/3');
});
