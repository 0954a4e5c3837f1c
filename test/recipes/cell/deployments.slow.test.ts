import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createRegisters, type RegisterClient } from '../../../src/index.ts';
import { createNode, initStore } from '../../../src/node/index.ts';
import { Cell, UniqueKeys } from '../../../src/recipes/index.ts';
import { startGroups } from '../../support/groups.ts';
import { temporaryDirectory } from '../../support/host.ts';
import { longTest } from '../../support/long.ts';
import { PATIENT } from '../../support/patient.ts';
import { SecuredNats } from '../../support/secured-nats.ts';
import { undo } from '../../support/undo.ts';

/** Makes every call but `trim`, on more versions than there are between two turns. */
async function useBoth(registers: RegisterClient, name: string): Promise<void> {
  const open = () => new Cell<number>(registers, name);
  const states = open().follow();
  onTestFinished(async () => void (await states.return?.()));
  expect((await states.next()).value).toEqual({ version: 0, value: undefined });
  const [changed, isSet] = await Promise.all([states.next(), open().compareAndSet(0, 0)]);
  expect([changed.value, isSet]).toEqual([{ version: 1, value: 0 }, true]);
  const cell = open();
  for (let count = 1; count <= 33; count += 1) expect(await cell.update((last = 0) => last + 1)).toBe(count);
  await open().delete();
  expect(await open().get()).toEqual({ version: 35, value: undefined });

  const users = new UniqueKeys(registers, name, { secret: 'pepper' });
  const outcomes = await Promise.all(['ann', 'bob'].map((owner) => users.set(owner, ['x', 'y'])));
  expect(outcomes.filter(({ isOurs }) => isOurs)).toHaveLength(1);
  await users.release(String(await users.ownerOf('x')));
  expect(await users.ownerOf('y')).toBeUndefined();
}

test('the shipped role writer may do all but trim, and the role reader may read', async () => {
  const nats = await SecuredNats.start();
  undo.add(() => nats.stop());
  const dataDir = join(await temporaryDirectory(), 'n1');
  await initStore({ dataDir, member: 'n1', members: ['n1'] });
  const node = await createNode({ nats: await nats.connect('n1'), dataDir });
  undo.add(() => node.drain());
  const as = async (user: string) => createRegisters(await nats.connect(user), PATIENT);
  const [writer, reader] = await Promise.all([as('writer'), as('reader')]);
  await useBoth(writer, 'orders');
  await expect(new Cell(writer, 'orders').trim()).rejects.toMatchObject({ status: 403 });
  await new Cell(await as('operator'), 'orders').trim();
  expect((await new Cell(reader, 'orders').follow().next()).value).toEqual({ version: 35, value: undefined });
  expect(await new UniqueKeys(reader, 'orders', { secret: 'pepper' }).ownerOf('x')).toBeUndefined();
});

longTest('both recipes work with groups, and stay in one', async () => {
  const groups = await startGroups();
  undo.add(() => groups.stop());
  const registers = createRegisters(groups.connection, PATIENT);
  await useBoth(registers, 'orders');
  const deciders = new Set<number>();
  for await (const { name } of registers.list('orders.>'))
    for (const group of groups.decidersOf(name)) deciders.add(group);
  expect(deciders.size).toBe(1);
  await new Cell(registers, 'orders').trim();
  expect((await new Cell(registers, 'orders').get()).version).toBe(35);
});
