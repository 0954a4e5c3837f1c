import { getEventListeners } from 'node:events';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { createRegisters, type Registers } from '../../src/index.ts';
import { PATIENT } from '../support/patient.ts';
import { type ServiceWorld, startServiceWorld } from '../support/service-world.ts';

let world: ServiceWorld;
let registers: Registers;
let controller: AbortController;
beforeEach(async () => {
  world = await startServiceWorld();
  registers = createRegisters(world.client, PATIENT);
  controller = new AbortController();
});
afterEach(() => world.close());

const reason = new Error('enough');
const never = () => new Promise<never>(() => undefined);
const caught = (promise: Promise<unknown>) =>
  promise.then(
    () => undefined,
    (error: unknown) => error,
  );
const listeners = () => getEventListeners(controller.signal, 'abort').length;

describe('a signal that is aborted', () => {
  test('before anything was sent ends a write and a read with its reason, and nothing is sent', async () => {
    const { signal } = controller;
    controller.abort(reason);
    expect(await caught(registers.write('a', 1, { signal }))).toBe(reason);
    expect(await caught(registers.read('a', { signal }))).toBe(reason);
    expect(await caught(registers.readBytes('a', { signal }))).toBe(reason);
    await world.client.flush();
    expect([world.member.writes, world.member.reads]).toEqual([[], []]);
  });

  test('after a write was sent leaves it unknown, with the reason as cause, and its id settles it', async () => {
    world.member.carriesOut = true;
    world.member.nextWrites.push(never);
    const write = caught(registers.write('a', 1, { signal: controller.signal }));
    await expect.poll(() => world.member.writes.length).toBe(1);
    controller.abort(reason);
    const error = await write;
    expect(error).toMatchObject({ code: 'STELE_UNKNOWN', cause: reason, opId: world.member.writes[0]?.opId });
    const { opId } = error as { opId: string };
    expect(await registers.write('a', 1, { opId })).toMatchObject({ outcome: 'won' });
  });

  test('after a read was sent ends it with the reason', async () => {
    world.member.nextReads.push(never);
    const read = caught(registers.read('a', { signal: controller.signal }));
    await expect.poll(() => world.member.reads.length).toBe(1);
    controller.abort(reason);
    expect(await read).toBe(reason);
  });

  test('ends the loop of a watch, which throws the reason', async () => {
    const watch = registers.watch('>', { signal: controller.signal });
    controller.abort(reason);
    const loop = async () => {
      for await (const _ of watch);
    };
    expect(await caught(loop())).toBe(reason);
    expect(() => registers.watch('>', { signal: controller.signal })).toThrow(reason);
  });
});

test('10,000 calls on one signal leave no listener on it', async () => {
  const { signal } = controller;
  // Not all of them have left within a second, where each is a request of its own.
  const patient = createRegisters(world.client, { timeoutMs: 60_000, tryTimeoutMs: 60_000 });
  const calls = Array.from({ length: 5_000 }, (_, index) => [
    patient.write(`orders.${index}`, index, { signal }),
    patient.read(`orders.${index}`, { signal }),
  ]);
  await Promise.all(calls.flat());
  for await (const _ of registers.writeMany([{ name: 'a', value: 1 }], { signal }));
  registers.watch('a', { signal }).stop();
  await registers.waitFor('a', { signal });
  expect(listeners()).toBe(0);
});

test('a call has the time that it is given, in place of that of all', async () => {
  world.member.nextWrites.push(...Array(100).fill(() => ({ outcome: 'unknown' })));
  const request = vi.spyOn(world.client, 'request');
  expect(await caught(registers.write('a', 1, { timeoutMs: 200 }))).toMatchObject({ code: 'STELE_UNKNOWN' });
  world.member.nextReads.push(...Array(100).fill(never));
  expect(await caught(registers.read('a', { timeoutMs: 200 }))).toMatchObject({ code: 'STELE_UNAVAILABLE' });
  expect(Math.max(...request.mock.calls.map(([, , options]) => Number(options?.timeout)))).toBeLessThanOrEqual(200);
  for (const timeoutMs of [0, 1.5, 1e12]) {
    const wrong = { code: 'STELE_BAD_INPUT', message: expect.stringMatching(/timeoutMs/) };
    expect(await caught(registers.write('a', 1, { timeoutMs }))).toMatchObject(wrong);
    expect(await caught(registers.read('a', { timeoutMs }))).toMatchObject(wrong);
  }
});
