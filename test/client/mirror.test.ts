import { beforeEach, expect, test } from 'vitest';
import { createRegisters, type Registers } from '../../src/index.ts';
import { createDecisionsStream, isInStream, jetStreamConfig, publishDecisions } from '../support/decisions-stream.ts';
import { PATIENT } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';
import { undo } from '../support/undo.ts';

let world: ServiceWorld;
let registers: Registers;
beforeEach(async () => {
  const { config, remove } = await jetStreamConfig();
  undo.add(remove);
  world = await startServiceWorld({ config });
  undo.add(() => world.close());
  registers = createRegisters(world.client, PATIENT);
  await createDecisionsStream(world.client);
});

/** Decides registers, publishes that as a member does, and waits until the stream has it. */
async function decide(...names: string[]): Promise<void> {
  for (const name of names) world.member.hold(name, '"alice"', 'op-1');
  await publishDecisions(world.client, names);
  for (const name of names) await expect.poll(() => isInStream(world.client, name)).toBe(true);
}

test('a mirror answers what is decided with no request, and asks for the rest', async () => {
  await decide('orders.1', 'orders.2', 'users.ada');
  const orders = await registers.mirror('orders.>');
  expect(await orders.read('orders.1')).toBe('alice');
  expect(await orders.find('orders.2')).toMatchObject({ value: 'alice', winner: 'op-1', ballot: '2/n3/5' });
  expect(world.member.reads).toEqual([]);
  expect(await orders.read('orders.3')).toBeUndefined();
  expect(await orders.read('users.ada')).toBe('alice');
  expect(world.member.reads).toEqual(['orders.3', 'users.ada']);
});

test('a mirror finds at once what was decided a moment ago, and hears of it', async () => {
  const mirror = await registers.mirror();
  expect(await mirror.read('a')).toBeUndefined();
  world.member.hold('a', '1');
  expect(await mirror.read('a')).toBe(1);
  // The service knows nothing of this one, so the value can only come from the stream.
  await publishDecisions(world.client, ['b']);
  await expect.poll(() => mirror.read('b')).toBe('alice');
});

test('a mirror with little room forgets, and asks again', async () => {
  await decide('a', 'b', 'c');
  const mirror = await registers.mirror('>', { bytesMax: 700 });
  for (const name of ['c', 'b', 'a']) expect(await mirror.read(name)).toBe('alice');
  expect(world.member.reads).toEqual(['a']);
});

test('a mirror whose stream is missing is refused, and so is one of no size', async () => {
  const other = createRegisters(world.client, { prefix: 'other' });
  await expect(other.mirror()).rejects.toMatchObject({
    status: 404,
    message: expect.stringMatching(/stele stream create/),
  });
  await expect(registers.mirror('>', { bytesMax: 0 })).rejects.toMatchObject({ code: 'STELE_BAD_INPUT' });
});

test('a mirror that was disposed of still reads, and copies nothing more', async () => {
  const [mirror, other] = [await registers.mirror(), await registers.mirror()];
  await mirror[Symbol.asyncDispose]();
  await publishDecisions(world.client, ['a']);
  await expect.poll(() => other.read('a')).toBe('alice');
  expect(await mirror.read('a')).toBeUndefined();
});
